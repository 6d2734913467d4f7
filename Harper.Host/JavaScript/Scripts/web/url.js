// URL. As in Node.js, a part keeps its value when it is given one that it cannot have.
const { hostOf } = require('web/hosts');
const { URLSearchParams, tie } = require('web/search-params');

const PORTS = { 'http:': '80', 'https:': '443', 'ws:': '80', 'wss:': '443', 'ftp:': '21', 'file:': '' };
const escape = (text, unsafe) => String(text).toWellFormed().replace(/[^!-~]+/g, encodeURIComponent).replace(unsafe, (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`);
const NOT_IN_CREDENTIALS = /["#/:;<=>?@[\\\]^`{|}]/g;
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
	#username;
	#password;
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
		if (!protocol && base.#isOpaque && (path !== '' || search || !hash)) throw invalid();
		this.#protocol = (protocol ?? base.protocol).toLowerCase();
		const needsHost = Boolean(PORTS[this.#protocol]);
		if (this.#isSpecial) path = path.replaceAll('\\', '/');
		[this.#username, this.#password, this.#hostname, this.#port] = ['', '', this.#protocol === 'file:' ? '' : undefined, ''];
		if (!path.startsWith('//') && (!protocol || (needsHost && this.#protocol === base?.protocol))) {
			[this.#username, this.#password, this.#hostname, this.#port] = [base.username, base.password, base.#hostname, base.#port];
			if (path === '') [path, search] = [base.pathname, search ?? base.search];
			else if (!path.startsWith('/')) path = base.pathname.slice(0, base.pathname.lastIndexOf('/') + 1) + path;
		} else if (needsHost || path.startsWith('//')) {
			const [, credentials = '', authority, rest] = /^(?:([^/]*)@)?([^/]*)(.*)$/s.exec(path.replace(needsHost ? /^\/*/ : '//', ''));
			const [, name, port = ''] = /^(\[.*\]|[^:]*)(?::(.*))?$/s.exec(authority);
			if (!this.#takeHost(name) || !/^\d*$/.test(port) || port > 65535) throw invalid();
			[this.username, this.password] = /^([^:]*):?(.*)$/s.exec(credentials).slice(1);
			[this.port, path] = [port, rest];
		}
		if (this.#hostname === undefined && !path.startsWith('/')) this.#pathname = path.toWellFormed().replace(/[^ -~]+/g, encodeURIComponent);
		else this.#takePath(path);
		[this.search, this.hash] = [search ?? '', hash ?? ''];
	}

	get #isSpecial() { return this.#protocol in PORTS; }
	get #isOpaque() { return this.#hostname === undefined && !this.#pathname.startsWith('/'); }
	get #hasAuthority() { return Boolean(this.#hostname) && this.#protocol !== 'file:'; }

	#takeHost(text) {
		const name = hostOf(text, this.#isSpecial);
		if (name === undefined || (name === '' && PORTS[this.#protocol])) return false;
		this.#hostname = this.#protocol === 'file:' && name === 'localhost' ? '' : name;
		return true;
	}

	#takePath(text) {
		this.#pathname = text === '' && !this.#isSpecial ? text : withoutDots(escape(this.#isSpecial ? text.replaceAll('\\', '/') : text, /["#<>?`{}]/g));
	}

	get protocol() { return this.#protocol; }
	set protocol(text) {
		const protocol = `${String(text).split(':')[0].toLowerCase()}:`;
		if (/^[a-z][a-z\d+.-]*:$/.test(protocol) && protocol in PORTS === this.#isSpecial) [this.#port, this.#protocol] = [this.port, protocol];
	}

	get username() { return this.#username; }
	set username(text) { if (this.#hasAuthority) this.#username = escape(text, NOT_IN_CREDENTIALS); }

	get password() { return this.#password; }
	set password(text) { if (this.#hasAuthority) this.#password = escape(text, NOT_IN_CREDENTIALS); }

	get hostname() { return this.#hostname ?? ''; }
	set hostname(text) { if (!this.#isOpaque) this.#takeHost(String(text).split(/[/?#\\]/)[0]); }

	get port() { return this.#port === PORTS[this.#protocol] ? '' : this.#port; }
	set port(text) {
		const port = text === '' ? '' : Number(/^\d+/.exec(text)?.[0]);
		if (this.#hasAuthority && port <= 65535) this.#port = String(port);
	}

	get host() { return this.hostname + (this.port && `:${this.port}`); }
	set host(text) {
		const [, name, port] = /^(\[.*\]|[^:/?#\\]*)(?::(\d+))?/s.exec(text);
		if (!this.#isOpaque && this.#takeHost(name) && port) this.port = port;
	}

	get pathname() { return this.#pathname; }
	set pathname(text) { if (!this.#isOpaque) this.#takePath(String(text)); }

	get search() { return this.#search === '?' ? '' : this.#search; }
	set search(text) { this.#replaceParameters((this.#search = escape(text, this.#isSpecial ? /["#<>']/g : /["#<>]/g).replace(/^(?=[^?])/, '?'))); }

	get hash() { return this.#hash === '#' ? '' : this.#hash; }
	set hash(text) { this.#hash = escape(text, /["<>`]/g).replace(/^(?=[^#])/, '#'); }

	get href() {
		const credentials = this.username + (this.password && `:${this.password}`);
		return this.#protocol + (this.#hostname === undefined ? '' : `//${credentials && `${credentials}@`}${this.host}`) + this.#pathname + this.#search + this.#hash;
	}
	set href(url) { this.#read(url); }

	get origin() {
		if (this.#protocol === 'blob:') return (/^https?:/.test(this.#pathname) && URL.parse(this.#pathname)?.origin) || 'null';
		return PORTS[this.#protocol] ? `${this.#protocol}//${this.host}` : 'null';
	}

	get searchParams() { return this.#parameters; }
	toString() { return this.href; }
	toJSON() { return this.href; }
}

module.exports = { URL };
