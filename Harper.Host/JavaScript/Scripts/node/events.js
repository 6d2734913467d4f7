// node:events. EventEmitter is a function, because older packages call it without `new`.
const LISTENERS = Symbol('listeners');
const all = (emitter) => (emitter[LISTENERS] ??= new Map());

function EventEmitter() {}

Object.assign(EventEmitter.prototype, {
	listeners(name) { return all(this).get(name) ?? []; },
	listenerCount(name) { return this.listeners(name).length; },
	addListener(name, listener) { return this.on(name, listener); },
	removeListener(name, listener) { return this.off(name, listener); },
	setMaxListeners() { return this; },

	on(name, listener) {
		all(this).set(name, [...this.listeners(name), listener]);
		return this;
	},

	once(name, listener) {
		const once = (...values) => listener.apply(this.off(name, once), values);
		return this.on(name, Object.assign(once, { listener }));
	},

	off(name, listener) {
		const at = this.listeners(name).findLastIndex((known) => known === listener || known.listener === listener);
		if (at >= 0) all(this).set(name, this.listeners(name).toSpliced(at, 1));
		return this.listenerCount(name) === 0 ? this.removeAllListeners(name) : this;
	},

	removeAllListeners(name) {
		if (name === undefined) all(this).clear();
		else all(this).delete(name);
		return this;
	},

	emit(name, ...values) {
		const listeners = this.listeners(name);
		if (name === 'error' && listeners.length === 0) throw values[0];
		for (const listener of listeners) listener.apply(this, values);
		return listeners.length > 0;
	},
});

module.exports = Object.assign(EventEmitter, { EventEmitter, once: (emitter, name) => new Promise((resolve) => emitter.once(name, (...values) => resolve(values))) });
