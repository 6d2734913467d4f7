// URL. It leaves IP addresses as they are spelled; the host decides by the address itself where fetch may go.
const { URLSearchParams, tie, unescape } = require('web/search-params');

const PORTS = { 'http:': '80', 'https:': '443', 'ws:': '80', 'wss:': '443', 'ftp:': '21', 'file:': '' };
const escape = (text, unsafe) => String(text).toWellFormed().replace(/[^!-~]+/g, encodeURIComponent).replace(unsafe, (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`);
const invalid = () => Object.assign(new TypeError('Invalid URL'), { code: 'ERR_INVALID_URL' });

function withoutDots(path) {
	const kept = [];
	path.replace(/^\//, '').split('/').forEach((part, at, parts) => {
		const dots = part.replace(/%2e/gi, '.');
		if (dots === '..') kept.pop();
		if (dots !== '.' && dots !== '..') kept.push(part);
		else if (at === parts.length - 1) kept.push('');
	});
	return `/${kept.join('/')}`;
}

class URL {
	#protocol;
	/** Undefined for a URL without two slashes, such as mailto:. */
	#hostname;
	#port;
	#pathname;
	#search;
	#hash;
	#parameters = new URLSearchParams();
	#replaceParameters = tie(this.#parameters, (text) => (this.#search = text && `?${text}`));

	constructor(url, base) {
		this.#read(url, base === undefined ? undefined : new URL(base));
	}

	static parse(url, base) {
		try {
			return new URL(url, base);
		} catch {
			return null;
		}
	}

	static canParse(url, base) { return URL.parse(url, base) !== null; }

	#read(url, base) {
		let [, protocol, path, search, hash] = /^([a-z][a-z\d+.-]*:)?([^?#]*)(\?[^#]*)?(#.*)?$/is.exec(String(url).replace(/^[\0- ]+|[\t\r\n]/g, '').trimEnd());
		if (!protocol && !base) throw invalid();
		this.protocol = protocol ?? base.protocol;
		const needsHost = Boolean(PORTS[this.#protocol]);
		if (this.#protocol in PORTS) path = path.replaceAll('\\', '/');
		[this.username, this.password, this.#hostname, this.#port] = ['', '', this.#protocol === 'file:' ? '' : undefined, ''];
		if (!path.startsWith('//') && (!protocol || (needsHost && this.#protocol === base?.protocol))) {
			[this.username, this.password, this.#hostname, this.#port] = [base.username, base.password, base.#hostname, base.#port];
			if (path === '') [path, search] = [base.pathname, search ?? base.search];
			else if (!path.startsWith('/')) path = base.pathname.slice(0, base.pathname.lastIndexOf('/') + 1) + path;
		} else if (needsHost || path.startsWith('//')) {
			const [, credentials = '', authority, rest] = /^(?:([^/]*)@)?([^/]*)(.*)$/s.exec(path.replace(needsHost ? /^\/*/ : '//', ''));
			[this.username, this.password] = /^([^:]*):?(.*)$/s.exec(credentials).slice(1).map((part) => escape(part, /["<>`{}:;=@[\]^|]/g));
			[this.host, path] = [authority, rest];
		}
		[this.pathname, this.search, this.hash] = [path, search ?? '', hash ?? ''];
	}

	get protocol() { return this.#protocol; }
	set protocol(text) { this.#protocol = `${text.split(':')[0].toLowerCase()}:`; }

	get hostname() { return this.#hostname ?? ''; }
	set hostname(text) {
		const name = unescape(text).toLowerCase();
		if (!/^(\[[\da-f:.]+\]|[^\0- #%/:<>?@[\\\]^|]*)$/.test(name) || (name === '' && PORTS[this.#protocol])) throw invalid();
		this.#hostname = /[^!-~]/.test(name) ? host.asciiHost(name) : name;
	}

	get port() { return this.#port === PORTS[this.#protocol] ? '' : this.#port; }
	set port(text) {
		if (!/^\d*$/.test(text) || text > 65535) throw invalid();
		this.#port = text === '' ? '' : String(Number(text));
	}

	get host() { return this.hostname + (this.port && `:${this.port}`); }
	set host(text) { [, this.hostname, this.port = this.#port] = /^(\[.*\]|[^:]*)(?::(.*))?$/s.exec(text); }

	get pathname() { return this.#pathname; }
	set pathname(text) {
		this.#pathname = this.#hostname === undefined || (text === '' && !(this.#protocol in PORTS)) ? text : withoutDots(escape(text, /["#<>?`{}]/g));
	}

	get search() { return this.#search === '?' ? '' : this.#search; }
	set search(text) { this.#replaceParameters((this.#search = escape(text, /["#<>']/g).replace(/^(?=[^?])/, '?'))); }

	get hash() { return this.#hash === '#' ? '' : this.#hash; }
	set hash(text) { this.#hash = escape(text, /["<>`]/g).replace(/^(?=[^#])/, '#'); }

	get href() {
		const credentials = this.username + (this.password && `:${this.password}`);
		return this.#protocol + (this.#hostname === undefined ? '' : `//${credentials && `${credentials}@`}${this.host}`) + this.#pathname + this.#search + this.#hash;
	}
	set href(url) { this.#read(url); }

	get origin() { return PORTS[this.#protocol] ? `${this.#protocol}//${this.host}` : 'null'; }
	get searchParams() { return this.#parameters; }
	toString() { return this.href; }
	toJSON() { return this.href; }
}

module.exports = { URL };
