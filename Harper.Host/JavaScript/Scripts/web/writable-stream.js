// WritableStream, TransformStream and the two for texts. A piece is written when the one before it is done; strategies are not read.
const { ReadableStream } = require('web/readable-stream');
const { TextEncoder, TextDecoder } = require('web/text');

const quiet = (promise) => (promise.catch(() => {}), promise);

class WritableStream {
	#sink;
	#controller;
	#last;
	#end = Promise.withResolvers();
	#ending;
	#waiting = 0;
	#isClosing = false;
	locked = false;

	constructor(sink = {}) {
		quiet(this.#end.promise);
		[this.#sink, this.#controller] = [sink, { error: (error) => this.#fail(error) }];
		this.#last = Promise.resolve(sink.start?.(this.#controller)).catch(this.#controller.error);
	}

	#fail(error) {
		this.#ending ??= { error };
		this.#end.reject(error);
	}

	#inTurn(step) {
		if (this.#isClosing) return Promise.reject(this.#ending ? this.#ending.error : new TypeError('The stream is closed'));
		this.#waiting++;
		const done = this.#last.then(() => (this.#ending ? Promise.reject(this.#ending.error) : step())).finally(() => this.#waiting--);
		this.#last = done.catch(this.#controller.error);
		return done.then(() => {});
	}

	close() {
		const done = this.#inTurn(async () => this.#end.resolve(void (await this.#sink.close?.())));
		this.#isClosing = true;
		return done;
	}

	async abort(reason) {
		if (this.#ending) return;
		this.#fail(reason);
		await this.#sink.abort?.(reason);
	}

	getWriter() {
		if (this.locked) throw new TypeError('The stream is locked');
		this.locked = true;
		const state = { ready: () => quiet(this.#last.then(() => this.#ending && Promise.reject(this.#ending.error))), room: () => 1 - this.#waiting };
		return {
			closed: this.#end.promise,
			get ready() { return state.ready(); },
			get desiredSize() { return state.room(); },
			write: (piece) => this.#inTurn(() => this.#sink.write?.(piece, this.#controller)),
			close: () => this.close(),
			abort: (reason) => this.abort(reason),
			releaseLock: () => void (this.locked = false),
		};
	}
}

class TransformStream {
	constructor(transformer = {}) {
		let reading, writing, wanted = Promise.withResolvers();
		const fail = (error) => {
			reading.error(error);
			writing.error(error);
			wanted.reject(error);
			quiet(wanted.promise);
		};
		const controller = {
			enqueue(piece) {
				reading.enqueue(piece);
				wanted = Promise.withResolvers();
			},
			error: fail,
			terminate() {
				reading.close();
				fail(new TypeError('The stream was terminated'));
			},
		};
		const guarded = (step) => Promise.try(step).catch((error) => (fail(error), Promise.reject(error)));
		this.readable = new ReadableStream({
			start: (given) => void (reading = given),
			pull: () => wanted.resolve(undefined),
			cancel: (reason) => fail(reason ?? new TypeError('The reader has cancelled the stream')),
		});
		this.writable = new WritableStream({
			start(given) {
				writing = given;
				return guarded(() => transformer.start?.(controller));
			},
			write: (piece) => wanted.promise.then(() => guarded(() => (transformer.transform ? transformer.transform(piece, controller) : controller.enqueue(piece)))),
			close: () => guarded(() => transformer.flush?.(controller)).then(reading.close),
			abort: fail,
		});
	}
}

const passOn = (piece, to) => void (piece.length > 0 && to.enqueue(piece));

class TextDecoderStream extends TransformStream {
	constructor(label, options) {
		const decoder = new TextDecoder(label, options);
		super({ transform: (bytes, to) => passOn(decoder.decode(bytes, { stream: true }), to), flush: (to) => passOn(decoder.decode(), to) });
	}
}

class TextEncoderStream extends TransformStream {
	constructor() {
		const encoder = new TextEncoder();
		let half = '';
		super({
			transform(piece, to) {
				const text = half + piece;
				half = /[\ud800-\udbff]$/.exec(text)?.[0] ?? '';
				passOn(encoder.encode(text.slice(0, text.length - half.length)), to);
			},
			flush: (to) => passOn(encoder.encode(half), to),
		});
	}
}

module.exports = { WritableStream, TransformStream, TextDecoderStream, TextEncoderStream };
