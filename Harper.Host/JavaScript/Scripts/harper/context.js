// What getContext() returns in a request. The user and the headers are made when they are first asked for.
const { absent } = require('harper/errors');
const { hasParameters } = require('harper/patterns');
const { userNamed } = require('harper/server');
const { Headers } = require('web/headers');

const FIRST_HEADER = 3;

class RequestContext {
	#head;
	#username;
	#isSuperUser;
	#user = null;
	#headers;
	#responseHeaders;

	/** @param head the method, the URL below the resource, the client's address, and then names and values of headers */
	constructor(path, head, username, isSuperUser) {
		this.#head = head;
		this.#username = username;
		this.#isSuperUser = isSuperUser;
		this.method = head[0];
		this.url = path === '' || hasParameters(path) ? head[1] : `/${path}${head[1]}`;
		this.ip = head[2];
		this.handlerPath = path;
	}

	get user() {
		if (this.#user !== null) return this.#user;
		// A local caller can be a super_user without having a name.
		const local = this.#isSuperUser ? { role: { id: 'super_user', role: 'super_user', permission: { super_user: true } } } : undefined;
		return (this.#user = (this.#username === null ? undefined : userNamed(this.#username)) ?? local);
	}

	set user(user) {
		this.#user = user ?? undefined;
	}

	get headers() {
		if (this.#headers) return this.#headers;
		this.#headers = new Headers();
		for (let at = FIRST_HEADER; at < this.#head.length; at += 2) this.#headers.append(this.#head[at], this.#head[at + 1]);
		return this.#headers;
	}

	get responseHeaders() { return (this.#responseHeaders ??= new Headers()); }
	get pathname() { return this.url.split('?')[0]; }
	get host() { return this.headers.get('host'); }
	login() { absent('context.login')(); }

	static headersToSend(context) {
		return context.#responseHeaders;
	}
}

module.exports = { RequestContext };
