// Events for one reader, who takes them by `for await` or by on('data').
const { HarperError } = require('harper/errors');
const EventEmitter = require('node/events');

const MAX_WAITING = 10_000;

class EventQueue extends EventEmitter {
	#waiting = [];
	#changed;
	#failure;
	closed = false;
	hasReader = false;

	send(event) {
		if (this.closed || this.emit('data', event)) return;
		if (this.#waiting.push(event) > MAX_WAITING) this.end(new HarperError(503, `More than ${MAX_WAITING} events wait for their reader`));
		this.#tell();
	}

	push(event) {
		this.send(event);
	}

	on(name, listener) {
		super.on(name, listener);
		this.hasReader ||= name === 'data';
		if (name === 'data') for (const event of this.#waiting.splice(0)) listener(event);
		this.#tell();
		return this;
	}

	end(failure) {
		if (this.closed) return;
		[this.closed, this.#failure] = [true, failure];
		this.#tell();
		this.emit('close');
	}

	/** Waits until the reader has taken everything. */
	async drained() {
		while (this.#waiting.length > 0 && !this.closed) await this.#change();
	}

	[Symbol.asyncIterator]() {
		this.hasReader = true;
		return {
			next: async () => {
				while (this.#waiting.length === 0 && !this.closed) await this.#change();
				if (this.#failure) throw this.#failure;
				this.#tell();
				return { done: this.#waiting.length === 0, value: this.#waiting.shift() };
			},
			return: async () => ({ done: true, value: this.end() }),
		};
	}

	#change() {
		return (this.#changed ??= Promise.withResolvers()).promise;
	}

	#tell() {
		this.#changed?.resolve();
		this.#changed = undefined;
	}
}

module.exports = { EventQueue };
