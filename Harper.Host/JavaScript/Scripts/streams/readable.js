// Readable of node:stream.
const check = require('checks');
const { Buffer } = require('node/buffer');
const { Stream, LIFE, soon, failure, highWaterMark, define, begin, lifeMembers, closeIfDone, finished } = require('streams/base');

function Readable(options) {
	if (!(this instanceof Readable)) return Reflect.construct(Readable, [options]);
	options ??= {};
	const objectMode = Boolean(options.objectMode || options.readableObjectMode);
	const state = {
		objectMode, highWaterMark: highWaterMark(options, 'readable', objectMode), buffer: [], length: 0, flowing: null, reading: false, ended: false,
		endEmitted: false, isWanted: false, isDue: false, hasNews: false, decoder: null, pipes: new Map(),
	};
	Object.assign(this, { _readableState: state });
	begin(this, options, ['read'], () => schedule(this));
	if (options.encoding) Readable.prototype.setEncoding.call(this, options.encoding);
}

const sizeOf = (state, piece) => (state.objectMode ? 1 : piece.length);

function schedule(stream) {
	const state = stream._readableState;
	if (state.isDue) return;
	state.isDue = true;
	soon(() => {
		state.isDue = false;
		advance(stream, state);
	});
}

/** Asks the source for more, until the buffer holds what is wanted or the source takes its time. */
function fill(stream, state, wanted) {
	while (stream[LIFE].isReady && !stream.destroyed && !state.reading && !state.ended && state.length < wanted) {
		const before = state.length;
		state.reading = true;
		try {
			stream._read(state.highWaterMark);
		} catch (error) {
			stream.destroy(error);
		}
		if (state.length === before) return;
	}
}

function advance(stream, state) {
	while (state.flowing && stream.read() !== null);
	if (state.isWanted) fill(stream, state, state.highWaterMark);
	if (stream.destroyed) return;
	if (state.hasNews && !state.flowing && (state.length > 0 || state.ended) && !state.endEmitted) {
		state.hasNews = false;
		stream.emit('readable');
	}
	if (!state.isDrained || state.length > 0 || state.endEmitted || stream.destroyed) return;
	state.endEmitted = true;
	stream.emit('end');
	if (stream.allowHalfOpen === false && stream.writable) stream.end();
	closeIfDone(stream);
}

function take(state, size) {
	if (state.objectMode || (size === undefined && state.flowing)) return state.buffer.shift();
	const all = state.buffer.length === 1 ? state.buffer[0] : state.decoder ? state.buffer.join('') : Buffer.concat(state.buffer);
	const part = (from, to) => (state.decoder ? all.slice(from, to) : all.subarray(from, to));
	state.buffer = size < all.length ? [part(size)] : [];
	return part(0, size);
}

/** A piece as the buffer holds it. */
function kept(state, piece, encoding) {
	if (state.objectMode) return piece;
	if (typeof piece !== 'string' && !(piece instanceof Uint8Array)) throw check.wrongType('chunk', 'a text or bytes');
	const bytes = Buffer.isBuffer(piece) ? piece : Buffer.from(piece, encoding);
	return state.decoder ? state.decoder.write(bytes) : bytes;
}

function add(state, piece, method) {
	if (sizeOf(state, piece) === 0) return;
	state.buffer[method](piece);
	state.length += sizeOf(state, piece);
}

define(Readable, Stream, lifeMembers);
define(Readable, Stream, {
	get readable() { return !this.destroyed && !this._readableState.endEmitted; },
	set readable(_) {},
	get readableEnded() { return this._readableState.endEmitted; },
	get readableFlowing() { return this._readableState.flowing; },
	get readableLength() { return this._readableState.length; },
	get readableObjectMode() { return this._readableState.objectMode; },
	get readableHighWaterMark() { return this._readableState.highWaterMark; },
	get readableEncoding() { return this._readableState.decoder?.encoding ?? null; },
	_read() { throw failure('ERR_METHOD_NOT_IMPLEMENTED', 'The _read() method is not implemented'); },

	push(piece, encoding) {
		const state = this._readableState;
		Object.assign(state, { reading: false, hasNews: true });
		try {
			if (piece === null && state.decoder && !state.ended) add(state, state.decoder.end(), 'push');
			if (piece === null) state.ended = true;
			else if (state.ended) throw failure('ERR_STREAM_PUSH_AFTER_EOF', 'stream.push() after EOF');
			else if (piece !== undefined || state.objectMode) add(state, kept(state, piece, encoding), 'push');
		} catch (error) {
			this.destroy(error);
		}
		schedule(this);
		return !state.ended && (state.length < state.highWaterMark || state.length === 0);
	},

	unshift(piece, encoding) {
		const state = this._readableState;
		if (piece === null) return void this.push(null);
		add(state, state.decoder && typeof piece === 'string' ? piece : kept(state, piece, encoding), 'unshift');
		state.hasNews = true;
		schedule(this);
	},

	read(size) {
		const state = this._readableState;
		if (state.objectMode && size !== 0) size = undefined;
		state.isWanted = true;
		fill(this, state, Math.max(size ?? 0, 1));
		const piece = this.destroyed || size === 0 || state.length === 0 || (size > state.length && !state.ended) ? null : take(state, size);
		if (piece !== null) state.length -= sizeOf(state, piece);
		const isDrained = state.ended && state.length === 0;
		if (piece !== null || (isDrained && !state.isDrained)) schedule(this);
		state.isDrained = isDrained;
		if (piece !== null) this.emit('data', piece);
		return piece;
	},

	setEncoding(encoding) {
		const state = this._readableState;
		const [{ StringDecoder }, held] = [require('node/string_decoder'), state.buffer];
		if (state.objectMode) return this;
		Object.assign(state, { decoder: new StringDecoder(encoding), buffer: [], length: 0 });
		add(state, held.map((piece) => state.decoder.write(piece)).join(''), 'push');
		return this;
	},

	on(name, listener) {
		Stream.prototype['on'].call(this, name, listener);
		const state = this._readableState;
		if (name === 'data' && state.flowing !== false) this.resume();
		if (name !== 'readable') return this;
		Object.assign(state, { flowing: false, isWanted: true, hasNews: true });
		schedule(this);
		return this;
	},

	off(name, listener) {
		Stream.prototype['off'].call(this, name, listener);
		if (name !== 'readable' || this.listenerCount('readable') > 0) return this;
		this._readableState.flowing = null;
		return this.listenerCount('data') > 0 ? this.resume() : this;
	},

	resume() {
		const state = this._readableState;
		if (state.flowing || this.listenerCount('readable') > 0) return this;
		state.flowing = true;
		soon(() => this.emit('resume'));
		schedule(this);
		return this;
	},

	pause() {
		if (this._readableState.flowing === false) return this;
		this._readableState.flowing = false;
		this.emit('pause');
		return this;
	},

	isPaused() { return this._readableState.flowing === false; },

	pipe(target, { end = true } = {}) {
		const { pipes } = this._readableState;
		const pipe = { isFull: false, listeners: [] };
		const flow = () => (pipes.values().some(({ isFull }) => isFull) ? this.pause() : this.resume());
		const unpipe = () => this.unpipe(target);
		const setFull = (isFull) => {
			pipe.isFull = isFull;
			if (pipes.has(target)) flow();
		};
		pipe.listeners = [
			[this, 'data', (piece) => target.write(piece) === false && setFull(true)], [this, 'end', () => (end ? target.end() : unpipe())],
			[target, 'drain', () => setFull(false)], [target, 'close', unpipe], [target, 'finish', unpipe],
		];
		pipes.set(target, pipe);
		for (const [emitter, name, listener] of pipe.listeners) emitter.on(name, listener);
		if (this.readableEnded && end) soon(() => target.end());
		target.emit('pipe', this);
		flow();
		return target;
	},

	unpipe(target) {
		const { pipes } = this._readableState;
		const gone = [...pipes].filter(([other]) => target === undefined || other === target);
		for (const [other, { listeners }] of gone) {
			pipes.delete(other);
			for (const [emitter, name, listener] of listeners) emitter.removeListener(name, listener);
			other.emit('unpipe', this);
		}
		if (gone.length === 0) return this;
		return pipes.size === 0 || pipes.values().some(({ isFull }) => isFull) ? this.pause() : this.resume();
	},

	async *iterator({ destroyOnReturn = true } = {}) {
		let ending, wake = () => {};
		const onReadable = () => wake();
		const unwatch = finished(this, { writable: false }, (error) => {
			ending = { error };
			wake();
		});
		this.on('readable', onReadable);
		try {
			for (let piece; (piece = this.read()) !== null || !ending;) {
				if (piece !== null) yield piece;
				else await new Promise((resolve) => (wake = () => resolve(undefined)));
			}
			if (ending.error) throw ending.error;
		} finally {
			this.off('readable', onReadable);
			if (!ending && destroyOnReturn) this.destroy();
			else if (!ending) unwatch();
		}
	},

	[Symbol.asyncIterator]() { return this.iterator(); },
	toArray() { return Array.fromAsync(this); },
	async forEach(action) { for await (const piece of this) await action(piece); },
	map(change) { return through(this, async (piece) => [await change(piece)]); },
	filter(test) { return through(this, async (piece) => ((await test(piece)) ? [piece] : [])); },
	flatMap(change) { return through(this, change); },
});

const through = (source, change) => from((async function* () {
	for await (const piece of source) yield* await change(piece);
})());

function from(source, options) {
	if (typeof source === 'string' || source instanceof Uint8Array) source = [source];
	const pieces = (source?.[Symbol.asyncIterator] ?? source?.[Symbol.iterator])?.call(source);
	if (!pieces) throw check.wrongType('iterable', 'iterable');
	const next = async (stream) => {
		const { done, value } = await pieces.next();
		const piece = await value;
		if (piece === null && !done) throw check.failure(TypeError, 'ERR_STREAM_NULL_VALUES', 'May not write null values to stream');
		stream.push(done ? null : piece);
	};
	return Readable({
		objectMode: true, highWaterMark: 1, ...options,
		read() { next(this).catch((error) => this.destroy(error)); },
		destroy(error, done) {
			// A source that waits for its next piece would hold the failure back for as long.
			const closing = Promise.try(() => pieces.return?.());
			if (error) closing.catch(() => {});
			if (error) done(error);
			else closing.then(() => done(null), done);
		},
	});
}

module.exports = { Readable: Object.assign(Readable, { from }) };
