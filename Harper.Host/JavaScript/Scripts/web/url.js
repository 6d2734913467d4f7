// URL, over the parser of the package whatwg-url. The class is our own, so that its parameters are the URLSearchParams of all other code.
const parser = require('packages/url');
const { URLSearchParams, tie } = require('web/search-params');

const textOf = (value) => String(value).toWellFormed();

function parse(url, base) {
	const baseURL = base === undefined ? undefined : parser.basicURLParse(textOf(base));
	const parts = baseURL === null ? null : parser.basicURLParse(textOf(url), { baseURL });
	if (parts === null) throw Object.assign(new TypeError('Invalid URL'), { code: 'ERR_INVALID_URL' });
	return parts;
}

class URL {
	#parts;
	#parameters = new URLSearchParams();
	#replaceParameters = tie(this.#parameters, (text) => (this.#parts.query = text || null));

	constructor(url, base) {
		this.#parts = parse(url, base);
		this.#replaceParameters(this.search);
	}

	static parse(url, base) {
		try {
			return new URL(url, base);
		} catch {
			return null;
		}
	}

	static canParse(url, base) { return URL.parse(url, base) !== null; }

	/** Reads one part anew. It keeps its value when it is given one that it cannot have. */
	#read(text, stateOverride) { parser.basicURLParse(textOf(text), { url: this.#parts, stateOverride }); }

	get #isOpaque() { return parser.hasAnOpaquePath(this.#parts); }
	get #hasAuthority() { return !parser.cannotHaveAUsernamePasswordPort(this.#parts); }

	get protocol() { return `${this.#parts.scheme}:`; }
	set protocol(text) { this.#read(`${text}:`, 'scheme start'); }

	get username() { return this.#parts.username; }
	set username(text) { if (this.#hasAuthority) parser.setTheUsername(this.#parts, textOf(text)); }

	get password() { return this.#parts.password; }
	set password(text) { if (this.#hasAuthority) parser.setThePassword(this.#parts, textOf(text)); }

	get hostname() { return this.#parts.host === null ? '' : parser.serializeHost(this.#parts.host); }
	set hostname(text) { if (!this.#isOpaque) this.#read(text, 'hostname'); }

	get port() { return String(this.#parts.port ?? ''); }
	set port(text) {
		if (text === '') this.#parts.port = null;
		else if (this.#hasAuthority) this.#read(text, 'port');
	}

	get host() { return this.hostname + (this.port && `:${this.port}`); }
	set host(text) { if (!this.#isOpaque) this.#read(text, 'host'); }

	get pathname() { return parser.serializePath(this.#parts); }
	set pathname(text) {
		if (this.#isOpaque) return;
		this.#parts.path = [];
		this.#read(text, 'path start');
	}

	get search() { return this.#parts.query ? `?${this.#parts.query}` : ''; }
	set search(text) {
		this.#parts.query = text === '' ? null : '';
		if (text !== '') this.#read(String(text).replace(/^\?/, ''), 'query');
		this.#replaceParameters(this.search);
	}

	get hash() { return this.#parts.fragment ? `#${this.#parts.fragment}` : ''; }
	set hash(text) {
		this.#parts.fragment = text === '' ? null : '';
		if (text !== '') this.#read(String(text).replace(/^#/, ''), 'fragment');
	}

	get href() { return parser.serializeURL(this.#parts); }
	set href(url) {
		this.#parts = parse(url);
		this.#replaceParameters(this.search);
	}

	get origin() { return parser.serializeURLOrigin(this.#parts); }
	get searchParams() { return this.#parameters; }
	get [Symbol.toStringTag]() { return 'URL'; }
	toString() { return this.href; }
	toJSON() { return this.href; }
}

module.exports = { URL };
