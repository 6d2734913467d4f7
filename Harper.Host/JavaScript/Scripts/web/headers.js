// Headers.
const keyOf = (name) => String(name).toLowerCase();

class Headers {
	#values = new Map();

	constructor(given) {
		if (!given) return;
		for (const [name, values] of given[Symbol.iterator] ? given : Object.entries(given)) for (const value of [values ?? []].flat()) this.append(name, value);
	}

	append(name, value) {
		const [key, text] = [keyOf(name), String(value).trim()];
		if (!/^[\w!#$%&'*+.^`|~-]+$/.test(key) || /[\0\r\n]/.test(text)) throw new TypeError(`The header ${JSON.stringify(key)} has a name or a value that HTTP does not allow`);
		this.#values.set(key, [...(this.#values.get(key) ?? []), text]);
	}

	set(name, value) {
		this.delete(name);
		this.append(name, value);
	}

	get(name) { return this.#values.get(keyOf(name))?.join(keyOf(name) === 'cookie' ? '; ' : ', ') ?? null; }
	has(name) { return this.#values.has(keyOf(name)); }
	delete(name) { this.#values.delete(keyOf(name)); }
	getSetCookie() { return [...(this.#values.get('set-cookie') ?? [])]; }
	keys() { return this.entries().map(([name]) => name); }
	values() { return this.entries().map(([, value]) => value); }
	forEach(action, self) { for (const [name, value] of this) action.call(self, value, name, this); }
	get [Symbol.toStringTag]() { return 'Headers'; }
	[Symbol.iterator]() { return this.entries(); }

	*entries() {
		for (const name of [...this.#values.keys()].sort()) for (const value of name === 'set-cookie' ? this.getSetCookie() : [this.get(name)]) yield [name, value];
	}

	/** The original's headers of a request have this. */
	get asObject() {
		return Object.fromEntries(this);
	}
}

module.exports = { Headers };
