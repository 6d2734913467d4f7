// URLSearchParams. A text is split when it is first asked about, since every request has one and few look at it.
const escape = (text) => encodeURIComponent(text.toWellFormed()).replace(/[!'()~]/g, (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`).replaceAll('%20', '+');

function unescape(text) {
	try {
		return decodeURIComponent(text);
	} catch {
		return text.replace(/(%[\da-f]{2})+/gi, (run) => host.fromUtf8(Uint8Array.fromHex(run.replaceAll('%', ''))));
	}
}

function pairOf(given) {
	const pair = typeof given === 'object' ? [...given] : [];
	if (pair.length !== 2) throw new TypeError('Each query pair must be an iterable [name, value] tuple');
	return pair.map(String);
}

/** Ties the parameters of a URL to its query. Returns a function that replaces them. */
let tie;

class URLSearchParams {
	#content;
	#changed;

	static {
		tie = (parameters, changed) => {
			parameters.#changed = changed;
			return (text) => (parameters.#content = text);
		};
	}

	constructor(given = '') {
		this.#content = typeof given !== 'object' || given === null ? String(given ?? '')
			: Array.from(given[Symbol.iterator] ? given : Object.entries(given), pairOf);
	}

	get #pairs() {
		if (typeof this.#content !== 'string') return this.#content;
		const parts = this.#content.replace(/^\?/, '').replaceAll('+', ' ').split('&').filter(Boolean);
		return (this.#content = parts.map((part) => /^([^=]*)=?(.*)$/s.exec(part).slice(1).map(unescape)));
	}

	set #pairs(pairs) {
		this.#content = pairs;
		this.#changed?.(this.toString());
	}

	set(name, value) {
		const first = this.#pairs.findIndex(([known]) => known === String(name));
		this.#pairs = this.#pairs.filter(([known]) => known !== String(name)).toSpliced(first < 0 ? Infinity : first, 0, [String(name), String(value)]);
	}

	get size() { return this.#pairs.length; }
	get(name) { return this.getAll(name)[0] ?? null; }
	getAll(name) { return this.#pairs.filter(([known]) => known === String(name)).map(([, value]) => value); }
	has(name, value) { return this.getAll(name).some((known) => value === undefined || known === String(value)); }
	append(name, value) { this.#pairs = [...this.#pairs, [String(name), String(value)]]; }
	delete(name, value) { this.#pairs = this.#pairs.filter((pair) => pair[0] !== String(name) || (value !== undefined && pair[1] !== String(value))); }
	sort() { this.#pairs = this.#pairs.toSorted(([one], [other]) => (one > other) - (one < other)); }
	entries() { return this.#pairs.values().map((pair) => [...pair]); }
	keys() { return this.entries().map(([name]) => name); }
	values() { return this.entries().map(([, value]) => value); }
	forEach(action, self) { for (const [name, value] of this) action.call(self, value, name, this); }
	[Symbol.iterator]() { return this.entries(); }
	get [Symbol.toStringTag]() { return 'URLSearchParams'; }
	toString() { return this.#pairs.map((pair) => pair.map(escape).join('=')).join('&'); }
}

module.exports = { URLSearchParams, tie, unescape };
