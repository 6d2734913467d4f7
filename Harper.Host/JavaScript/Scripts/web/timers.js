// Timers. The host wakes the isolate for the earliest, and each runs in a turn of its own.
const { Work, beginTurn, currentScope } = require('harper/turns');

const MAX_DELAY = 2 ** 31 - 1;
/** The earliest is the first. */
const waiting = [];
const byNumber = new Map();
let lastNumber = 0;

/** The place after all timers that are due by then. */
function placeAfter(due) {
	let [low, high] = [0, waiting.length];
	while (low < high) {
		const middle = (low + high) >> 1;
		if (waiting[middle].due <= due) low = middle + 1;
		else high = middle;
	}
	return low;
}

function wake() {
	if (waiting.length > 0) host.wakeIn(Math.max(0, Math.ceil(waiting[0].due - host.now())));
}

class Timeout {
	#number = ++lastNumber;
	#scope = currentScope();
	#run;
	#delay;
	#repeats;
	#isCleared = false;

	constructor(callback, values, delay, repeats) {
		if (typeof callback !== 'function') throw new TypeError('A timer needs a function');
		[this.#run, this.#delay, this.#repeats] = [() => callback.apply(this, values), delay, repeats];
		this.refresh();
	}

	refresh() {
		if (this.#isCleared) return this;
		this.#leave();
		this.due = host.now() + this.#delay;
		waiting.splice(placeAfter(this.due), 0, this);
		byNumber.set(this.#number, this);
		if (waiting[0] === this) wake();
		return this;
	}

	close() {
		this.#isCleared = true;
		this.#leave();
	}

	#leave() {
		if (byNumber.delete(this.#number)) waiting.splice(waiting.lastIndexOf(this, placeAfter(this.due) - 1), 1);
	}

	ref() { return this; }
	unref() { return this; }
	[Symbol.toPrimitive]() { return this.#number; }

	static fire() {
		const timer = waiting[0]?.due <= host.now() ? waiting[0] : undefined;
		if (timer?.#repeats) timer.refresh();
		else timer?.#leave();
		wake();
		if (!timer) return;
		// A timer belongs to its request while that runs. Code that has slept may be waiting for another's write, so it gets a new snapshot.
		const transaction = timer.#scope?.context?.transaction;
		transaction?.resetReadSnapshot();
		beginTurn(transaction?.open ? timer.#scope : { work: new Work('A timer'), asker: timer.#scope?.asker });
		try {
			timer.#run();
		} catch (error) {
			require('harper/logger').logger.error('A timer has failed:', error);
		}
	}
}

const delayOf = (given) => (given >= 1 ? Math.min(Number(given), MAX_DELAY) : 1);
const clear = (timer) => (timer instanceof Timeout ? timer : byNumber.get(Number(timer)))?.close();

module.exports = {
	fire: Timeout.fire,
	setTimeout: (callback, delay, ...values) => new Timeout(callback, values, delayOf(delay), false),
	setInterval: (callback, delay, ...values) => new Timeout(callback, values, delayOf(delay), true),
	setImmediate: (callback, ...values) => new Timeout(callback, values, 0, false),
	clearTimeout: clear,
	clearInterval: clear,
	clearImmediate: clear,
	queueMicrotask: (callback) => void Promise.resolve().then(() => callback()),
};
