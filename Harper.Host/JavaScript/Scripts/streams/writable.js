// Writable of node:stream.
const check = require('checks');
const { Buffer } = require('node/buffer');
const { Stream, LIFE, soon, failure, highWaterMark, define, begin, lifeMembers, closeIfDone } = require('streams/base');

const destroyedError = (method) => failure('ERR_STREAM_DESTROYED', `Cannot call ${method} after a stream was destroyed`);

function Writable(options) {
	if (![Writable, require('streams/readable').Readable].some((Kind) => Object.prototype.isPrototypeOf.call(Kind.prototype, this))) return Reflect.construct(Writable, [options]);
	options ??= {};
	const objectMode = Boolean(options.objectMode || options.writableObjectMode);
	const state = {
		objectMode, highWaterMark: highWaterMark(options, 'writable', objectMode), decodeStrings: options.decodeStrings !== false, waiting: [], endings: [],
		defaultEncoding: options.defaultEncoding ?? 'utf8', length: 0, corked: 0, writing: false, needDrain: false, ended: false, isFinishing: false, finished: false,
		dropWaiting: () => {
			const callbacks = [...state.waiting.splice(0).map(({ callback }) => callback), ...state.endings.splice(0)];
			soon(() => callbacks.forEach((callback) => callback?.(this[LIFE].errored ?? destroyedError('write'))));
		},
	};
	Object.assign(this, { _writableState: state });
	begin(this, options, ['write', 'writev', 'final'], () => advance(this));
}

function advance(stream) {
	const state = stream._writableState;
	if (state.writing || state.corked > 0 || stream.destroyed || !stream[LIFE].isReady) return;
	if (state.waiting.length > 0) return writeNext(stream, state);
	if (!state.ended || state.isFinishing) return;
	state.isFinishing = true;
	const finish = (error) => soon(() => {
		if (error || stream.destroyed) return void stream.destroy(error);
		state.finished = true;
		for (const callback of state.endings.splice(0)) callback(null);
		stream.emit('finish');
		closeIfDone(stream);
	});
	try {
		if (stream._final) stream._final(finish);
		else finish();
	} catch (error) {
		finish(error);
	}
}

function writeNext(stream, state) {
	const batch = state.waiting.splice(0, stream._writev ? Infinity : 1);
	let isCalled = false;
	const done = (error) => {
		if (isCalled) return void stream.destroy(failure('ERR_MULTIPLE_CALLBACK', 'Callback called multiple times'));
		isCalled = true;
		for (const { size } of batch) state.length -= size;
		soon(() => {
			state.writing = false;
			for (const { callback } of batch) callback?.(error ?? null);
			if (error) return void stream.destroy(error);
			advance(stream);
			if (!state.needDrain || state.length > 0 || state.ended || stream.destroyed) return;
			state.needDrain = false;
			stream.emit('drain');
		});
	};
	state.writing = true;
	try {
		if (batch.length > 1) stream._writev(batch.map(({ chunk, encoding }) => ({ chunk, encoding })), done);
		else stream._write(batch[0].chunk, batch[0].encoding, done);
	} catch (error) {
		// The write may have waited, and then its caller is gone: the stream fails in its place.
		if (isCalled) stream.destroy(error);
		else done(error);
	}
}

const writableMembers = {
	get writable() { return !this.destroyed && !this._writableState.ended; },
	set writable(_) {},
	get writableEnded() { return this._writableState.ended; },
	get writableFinished() { return this._writableState.finished; },
	get writableLength() { return this._writableState.length; },
	get writableCorked() { return this._writableState.corked; },
	get writableNeedDrain() { return this._writableState.needDrain; },
	get writableObjectMode() { return this._writableState.objectMode; },
	get writableHighWaterMark() { return this._writableState.highWaterMark; },

	_write(chunk, encoding, done) {
		if (!this._writev) throw failure('ERR_METHOD_NOT_IMPLEMENTED', 'The _write() method is not implemented');
		this._writev([{ chunk, encoding }], done);
	},

	write(chunk, encoding, callback) {
		const state = this._writableState;
		if (typeof encoding === 'function') [encoding, callback] = [undefined, encoding];
		encoding ??= state.defaultEncoding;
		if (chunk === null) throw check.failure(TypeError, 'ERR_STREAM_NULL_VALUES', 'May not write null values to stream');
		if (!state.objectMode && (typeof chunk !== 'string' || state.decodeStrings)) {
			if (typeof chunk !== 'string' && !(chunk instanceof Uint8Array)) throw check.wrongType('chunk', 'a text or bytes');
			[chunk, encoding] = [Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk, encoding), 'buffer'];
		}
		const refusal = state.ended ? failure('ERR_STREAM_WRITE_AFTER_END', 'write after end') : this.destroyed && destroyedError('write');
		if (refusal) {
			soon(() => callback?.(refusal));
			this.destroy(refusal);
			return false;
		}
		const size = state.objectMode ? 1 : chunk.length;
		state.waiting.push({ chunk, encoding, callback, size });
		state.length += size;
		const hasRoom = state.length < state.highWaterMark || state.length === 0;
		state.needDrain ||= !hasRoom;
		advance(this);
		return hasRoom;
	},

	end(...values) {
		const [state, callback] = [this._writableState, typeof values.at(-1) === 'function' ? values.pop() : undefined];
		if (values[0] !== undefined && values[0] !== null) this.write(values[0], values[1]);
		if (state.finished) soon(() => callback?.(failure('ERR_STREAM_ALREADY_FINISHED', 'Cannot call end after a stream was finished')));
		else if (this.destroyed) soon(() => callback?.(this.errored ?? destroyedError('end')));
		else if (callback) state.endings.push(callback);
		Object.assign(state, { ended: true, corked: 0 });
		advance(this);
		return this;
	},

	cork() { this._writableState.corked++; },

	uncork() {
		if (this._writableState.corked > 0) this._writableState.corked--;
		advance(this);
	},

	setDefaultEncoding(encoding) {
		this._writableState.defaultEncoding = encoding;
		return this;
	},
};

define(Writable, Stream, lifeMembers);
define(Writable, Stream, writableMembers);

// A duplex stream has these members too, although its prototype leads to Readable.
Object.defineProperty(Writable, Symbol.hasInstance, {
	value(other) { return Function.prototype[Symbol.hasInstance].call(this, other) || (this === Writable && other?._writableState?.dropWaiting !== undefined); },
});

module.exports = { Writable, writableMembers };
