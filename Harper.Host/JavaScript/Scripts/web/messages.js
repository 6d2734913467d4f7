// Request and Response. A body is read whole and kept, so it can be read more than once.
const { Blob, readAll } = require('web/blob');
const { Headers } = require('web/headers');
const { URLSearchParams } = require('web/search-params');
const { TextDecoder } = require('web/text');

/** Whoever gave the bytes may change them later. */
const copyOf = (content) => (content instanceof Uint8Array ? new Uint8Array(content) : content);

/** Gives a message bytes that nobody else holds, and so needs no copy. */
let withOwnBytes;

class Message {
	#content;
	#stream;
	bodyUsed = false;

	static {
		withOwnBytes = (message, bytes) => ((message.#content = bytes), message);
	}

	constructor(body, headers) {
		this.headers = new Headers(headers);
		if (body == null) return;
		const isForm = body instanceof URLSearchParams;
		const type = isForm ? 'application/x-www-form-urlencoded;charset=UTF-8' : typeof body === 'string' ? 'text/plain;charset=UTF-8' : body.type;
		if (type && !this.headers.has('content-type')) this.headers.set('content-type', type);
		this.#content = isForm || typeof body !== 'object' ? readAll(String(body)) : copyOf(readAll(body));
	}

	get body() { return this.#content ? (this.#stream ??= require('web/readable-stream').ReadableStream.from([this.#content])) : null; }

	async bytes() {
		this.bodyUsed = true;
		return (await this.#content) ?? new Uint8Array();
	}

	async arrayBuffer() { return new Uint8Array(await this.bytes()).buffer; }
	async text() { return new TextDecoder().decode(await this.bytes()); }
	async json() { return JSON.parse(await this.text()); }
	async blob() { return new Blob([await this.bytes()], { type: this.headers.get('content-type') }); }

	clone() {
		const copy = Object.assign(new this.constructor(''), this, { headers: new Headers(this.headers) });
		copy.#content = this.#content instanceof Promise ? this.#content.then(copyOf) : copyOf(this.#content);
		return copy;
	}
}

class Request extends Message {
	constructor(input, options = {}) {
		const from = input instanceof Request ? input.clone() : { url: String(input), method: 'GET', redirect: 'follow' };
		super(options.body ?? from.body, options.headers ?? from.headers);
		Object.assign(this, { url: from.url, method: (options.method ?? from.method).toUpperCase(), redirect: options.redirect ?? from.redirect, signal: options.signal ?? from.signal });
	}

	get [Symbol.toStringTag]() { return 'Request'; }
}

class Response extends Message {
	constructor(body, { status = 200, statusText = '', headers } = {}) {
		super(body, headers);
		if (!(status >= 200 && status <= 599)) throw new RangeError(`${status} is no status of a response`);
		Object.assign(this, { status: Number(status), statusText, ok: status < 300, url: '', redirected: false });
	}

	get [Symbol.toStringTag]() { return 'Response'; }
	static json(value, options) { return new Response(new Blob([JSON.stringify(value)], { type: 'application/json' }), options); }
	static redirect(url, status = 302) { return new Response(null, { status, headers: { location: String(url) } }); }
}

module.exports = { Request, Response, withOwnBytes };
