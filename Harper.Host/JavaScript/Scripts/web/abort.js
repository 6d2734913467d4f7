// AbortController and its signal.
const { setTimeout } = require('web/timers');

class DOMException extends Error {
	constructor(message, name = 'Error') {
		super(message);
		this.name = name;
	}
}

let abort;

class AbortSignal {
	#listeners = new Set();
	aborted = false;

	static {
		abort = (signal, reason = new DOMException('This operation was aborted', 'AbortError')) => {
			if (signal.aborted) return signal;
			Object.assign(signal, { aborted: true, reason });
			for (const listener of [signal.onabort, ...signal.#listeners]) listener?.call(signal, { type: 'abort', target: signal });
			return signal;
		};
	}

	addEventListener(type, listener) { if (type === 'abort') this.#listeners.add(listener); }
	removeEventListener(type, listener) { this.#listeners.delete(listener); }
	throwIfAborted() { if (this.aborted) throw this.reason; }

	static abort(reason) { return abort(new AbortSignal(), reason); }

	static timeout(delay) {
		const signal = new AbortSignal();
		setTimeout(() => abort(signal, new DOMException('The operation was aborted due to timeout', 'TimeoutError')), delay);
		return signal;
	}

	static any(signals) {
		const signal = new AbortSignal();
		for (const other of signals) {
			if (other.aborted) return abort(signal, other.reason);
			other.addEventListener('abort', () => abort(signal, other.reason));
		}
		return signal;
	}
}

class AbortController {
	signal = new AbortSignal();

	abort(reason) { abort(this.signal, reason); }
}

module.exports = { AbortController, AbortSignal, DOMException };
