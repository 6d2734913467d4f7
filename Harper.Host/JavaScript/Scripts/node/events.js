// node:events. EventEmitter is a function, because older packages call it without `new`.
const check = require('checks');
const { currentScope, hasRowsOf, inContext } = require('harper/turns');

const LISTENERS = Symbol('listeners');
const all = (emitter) => (Object.hasOwn(emitter, LISTENERS) ? emitter[LISTENERS] : (emitter[LISTENERS] = new Map()));
const keyOf = (name) => (typeof name === 'symbol' ? name : String(name));
const listOf = (emitter, name) => all(emitter).get(keyOf(name)) ?? [];
const unwrapped = (listener) => listener.listener ?? listener;

/** A listener has the rules by row of the caller for whom it was added, whoever emits. */
function forAsker(listener) {
	const { context, asker } = currentScope() ?? {};
	if (!asker) return listener;
	function bound(...values) {
		return hasRowsOf(asker) ? listener.apply(this, values) : inContext(context, () => listener.apply(this, values), asker);
	}
	return Object.assign(bound, { listener: unwrapped(listener), added: listener });
}

function add(emitter, name, listener, at) {
	check.typed(listener, 'listener', 'function');
	if (all(emitter).has('newListener')) emitter.emit('newListener', name, unwrapped(listener));
	all(emitter).set(keyOf(name), listOf(emitter, name).toSpliced(at, 0, forAsker(listener)));
	return emitter;
}

function onlyOnce(emitter, name, listener) {
	let hasRun = false;
	const wrapper = (...values) => {
		if (hasRun) return undefined;
		hasRun = true;
		return listener.apply(emitter.removeListener(name, wrapper), values);
	};
	return Object.assign(wrapper, { listener: check.typed(listener, 'listener', 'function') });
}

function EventEmitter() {}

Object.assign(EventEmitter.prototype, {
	eventNames() { return [...all(this).keys()]; },
	rawListeners(name) { return [...listOf(this, name)]; },
	listeners(name) { return listOf(this, name).map(unwrapped); },
	listenerCount(name, listener) { return this.listeners(name).filter((known) => !listener || known === listener).length; },
	on(name, listener) { return add(this, name, listener, Infinity); },
	once(name, listener) { return this.on(name, onlyOnce(this, name, listener)); },
	prependListener(name, listener) { return add(this, name, listener, 0); },
	prependOnceListener(name, listener) { return this.prependListener(name, onlyOnce(this, name, listener)); },
	setMaxListeners() { return this; },

	off(name, listener) {
		check.typed(listener, 'listener', 'function');
		const listeners = listOf(this, name);
		const at = listeners.findLastIndex((known) => known === listener || known.listener === listener || known.added === listener);
		if (at < 0) return this;
		if (listeners.length === 1) all(this).delete(keyOf(name));
		else all(this).set(keyOf(name), listeners.toSpliced(at, 1));
		if (all(this).has('removeListener')) this.emit('removeListener', name, unwrapped(listener));
		return this;
	},

	removeAllListeners(name) {
		for (const each of name === undefined ? this.eventNames() : [name]) for (const listener of listOf(this, each).toReversed()) this.off(each, listener);
		return this;
	},

	emit(name, ...values) {
		const listeners = listOf(this, name);
		if (name === 'error' && listeners.length === 0) {
			if (values[0] instanceof Error) throw values[0];
			throw Object.assign(check.failure(Error, 'ERR_UNHANDLED_ERROR', `Unhandled error. (${require('inspect').inspect(values[0])})`), { context: values[0] });
		}
		for (const listener of listeners) listener.apply(this, values);
		return listeners.length > 0;
	},
});

// A class may override one name of each pair, and call the other one from there.
Object.assign(EventEmitter.prototype, { addListener: EventEmitter.prototype.on, removeListener: EventEmitter.prototype.off });

/** Waits for an event of an emitter or of a signal. An error event ends the wait too. */
function once(emitter, name, { signal } = {}) {
	const { promise, resolve, reject } = Promise.withResolvers();
	const ending = (settle) => (...values) => {
		for (const [source, event, listener] of waits) (source.off ?? source.removeEventListener).call(source, event, listener);
		settle(values);
	};
	const waits = [[emitter, name, ending(resolve)]];
	if (emitter.on && name !== 'error') waits.push([emitter, 'error', ending(([error]) => reject(error))]);
	if (signal) waits.push([signal, 'abort', ending(() => reject(check.aborted(signal)))]);
	if (signal?.aborted) reject(check.aborted(signal));
	else for (const [source, event, listener] of waits) (source.on ?? source.addEventListener).call(source, event, listener);
	return promise;
}

module.exports = Object.assign(EventEmitter, { EventEmitter, once });
