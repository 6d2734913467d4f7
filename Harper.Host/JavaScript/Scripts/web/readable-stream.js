// ReadableStream, as far as bodies need it: made from a source or an iterable, read by a reader or by `for await`.
class ReadableStream {
	#pieces;

	constructor(source = {}) {
		const waiting = [];
		let ending, wake;
		const controller = {
			enqueue: (piece) => void (waiting.push(piece), wake?.()),
			close: () => void ((ending ??= {}), wake?.()),
			error: (error) => void ((ending ??= { error }), wake?.()),
			get desiredSize() { return 1 - waiting.length; },
		};
		const started = Promise.resolve(source.start?.(controller)).catch(controller.error);
		this.#pieces = (async function* () {
			try {
				while (waiting.length > 0 || !ending) {
					if (waiting.length === 0 && source.pull) await started.then(() => ending || source.pull(controller));
					if (waiting.length > 0) yield waiting.shift();
					else if (!ending) await new Promise((resolve) => (wake = resolve));
				}
				if ('error' in ending) throw ending.error;
			} finally {
				if (!ending) await source.cancel?.();
			}
		})();
	}

	static from(iterable) {
		const stream = new ReadableStream();
		stream.#pieces = (async function* () { yield* iterable; })();
		return stream;
	}

	[Symbol.asyncIterator]() { return this.#pieces; }
	async cancel() { await this.#pieces.return(); }
	getReader() { return { read: () => this.#pieces.next(), cancel: () => this.cancel(), releaseLock() {} }; }

	async pipeTo(target, { preventClose = false, preventAbort = false, signal = undefined } = {}) {
		const writer = target.getWriter();
		try {
			for await (const piece of this) {
				signal?.throwIfAborted();
				await writer.write(piece);
			}
			if (!preventClose) await writer.close();
		} catch (error) {
			if (!preventAbort) await writer.abort(error);
			throw error;
		} finally {
			writer.releaseLock();
		}
	}

	/** A failure reaches the reader of the other end. */
	pipeThrough({ readable, writable }, options) {
		this.pipeTo(writable, options).catch(() => {});
		return readable;
	}
}

module.exports = { ReadableStream };
