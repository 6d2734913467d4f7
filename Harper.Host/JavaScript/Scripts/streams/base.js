// What all streams of node:stream share: their beginning, their end, and waiting for it. They are functions, because older packages call them without `new`.
const check = require('checks');
const EventEmitter = require('node/events');
const { queueMicrotask: soon } = require('web/timers');

const LIFE = Symbol('life');
const BYTES = 65536;
const OBJECTS = 16;

const failure = (code, text) => check.failure(Error, code, text);
const cutOff = () => failure('ERR_STREAM_PREMATURE_CLOSE', 'Premature close');
const highWaterMark = (options, side, objectMode) => options.highWaterMark ?? options[`${side}HighWaterMark`] ?? (objectMode ? OBJECTS : BYTES);

function Stream() {}
Object.setPrototypeOf(Stream.prototype, EventEmitter.prototype);

/** Gives a prototype methods, and getters as they are. */
function define(Kind, Base, members) {
	Object.setPrototypeOf(Kind.prototype, Base.prototype);
	Object.defineProperties(Kind.prototype, Object.getOwnPropertyDescriptors(members));
}

/** Begins the life that both sides of a stream share. `goOn` is called once `_construct` has ended. */
function begin(stream, options, methods, goOn) {
	for (const name of ['construct', 'destroy', ...methods]) if (typeof options[name] === 'function') stream[`_${name}`] = options[name];
	if (stream[LIFE]) return void stream[LIFE].waiting.push(goOn);
	const life = (stream[LIFE] = {
		isReady: !stream._construct, waiting: [goOn], destroyed: false, closed: false, errored: null,
		emitClose: options.emitClose !== false, autoDestroy: options.autoDestroy !== false,
	});
	const { signal } = options;
	if (signal?.aborted) soon(() => stream.destroy(check.aborted(signal)));
	else signal?.addEventListener('abort', () => stream.destroy(check.aborted(signal)));
	if (life.isReady) return;
	soon(() => stream._construct((error) => {
		life.isReady = true;
		if (error) stream.destroy(error);
		for (const each of life.waiting) each();
	}));
}

const lifeMembers = {
	get destroyed() { return this[LIFE]?.destroyed ?? false; },
	set destroyed(value) { if (this[LIFE]) this[LIFE].destroyed = value; },
	get closed() { return this[LIFE].closed; },
	get errored() { return this[LIFE].errored; },
	_destroy(error, done) { done(error); },

	destroy(error) {
		const life = this[LIFE];
		if (life.destroyed) return this;
		Object.assign(life, { destroyed: true, errored: error ?? null });
		this._writableState?.dropWaiting();
		const close = () => this._destroy(life.errored, (final) => soon(() => {
			Object.assign(life, { closed: true, errored: life.errored ?? final ?? null });
			if (final) this.emit('error', final);
			if (life.emitClose) this.emit('close');
		}));
		if (life.isReady) close();
		else life.waiting.push(close);
		return this;
	},
};

/** A stream that has ended on all its sides closes by itself. */
function closeIfDone(stream) {
	if (stream[LIFE].autoDestroy && stream._readableState?.endEmitted !== false && stream._writableState?.finished !== false) stream.destroy();
}

/** Calls back once: when the stream has ended, has failed, or was closed before its end. Returns a function that stops the watch. */
function finished(stream, options, callback) {
	if (typeof options === 'function') [options, callback] = [{}, options];
	let reads = (options?.readable ?? typeof stream.read === 'function') && !stream.readableEnded;
	let writes = (options?.writable ?? typeof stream.write === 'function') && !stream.writableFinished;
	let isOver = false;
	const end = (error) => {
		if (isOver) return;
		isOver = true;
		callback(error);
	};
	const listeners = Object.entries({
		end() {
			reads = false;
			if (!writes) end();
		},
		finish() {
			writes = false;
			if (!reads) end();
		},
		error: end,
		close: () => end(stream.errored ?? (reads || writes ? cutOff() : undefined)),
	});
	for (const [name, listener] of listeners) stream.on(name, listener);
	if (stream.closed || !(reads || writes)) soon(() => end(stream.errored ?? (reads || writes ? cutOff() : undefined)));
	options?.signal?.addEventListener('abort', () => end(check.aborted(options.signal)));
	return () => listeners.forEach(([name, listener]) => stream.off(name, listener));
}

module.exports = { Stream, LIFE, soon, failure, highWaterMark, define, begin, lifeMembers, closeIfDone, finished };
