// fetch: see FetchCalls.cs.
const { Request, Response, withOwnBytes } = require('web/messages');
const { bytesOf } = require('web/text');
const { URL } = require('web/url');

const MAX_REDIRECTS = 20;
const LINE_END = 10;
const LONG_BODY = 1 << 20;
// The host keeps the body for a redirect, because the caller may have changed its bytes by then.
const SAME_BODY = Symbol();
let lastId = 0;

const addressOf = (url) => url.href.split('#', 1)[0];
const withEmptyBody = ({ method, headers, redirect, signal }) => ({ method, headers, redirect, signal, body: new Uint8Array() });

async function exchange(id, method, url, headers, body) {
	const answer = await host.fetch(id, method, addressOf(url), JSON.stringify([...headers]), body === SAME_BODY ? null : body, body === SAME_BODY);
	const head = answer.indexOf(LINE_END);
	return withOwnBytes(new Response(null, JSON.parse(host.fromUtf8(answer.subarray(0, head)))), answer.subarray(head + 1));
}

async function fetch(input, options) {
	// A request would copy a long body, for which the isolate may lack the memory. The host takes it before the caller can change it.
	const bytes = options?.body?.byteLength > LONG_BODY ? bytesOf(options.body) : undefined;
	const request = new Request(input, bytes ? withEmptyBody(options) : options);
	const body = bytes ?? (request.body && (await request.bytes()));
	const [id, { signal }] = [++lastId, request];
	const end = () => host.endFetch(id);
	signal?.addEventListener('abort', end);
	try {
		return await follow(id, request, body);
	} catch (error) {
		throw signal?.aborted ? signal.reason : error;
	} finally {
		end();
		signal?.removeEventListener('abort', end);
	}
}

async function follow(id, request, body) {
	const { headers, redirect, signal } = request;
	const drop = (...names) => names.forEach((name) => headers.delete(name));
	let [url, method] = [new URL(request.url), request.method];
	drop('host', 'content-length', 'transfer-encoding', 'connection', 'upgrade');
	for (const [name, value] of [['accept', '*/*'], ['user-agent', 'harper']]) if (!headers.has(name)) headers.set(name, value);
	for (let hops = 0; hops <= MAX_REDIRECTS; hops++) {
		signal?.throwIfAborted();
		const response = await exchange(id, method, url, headers, body);
		const location = [301, 302, 303, 307, 308].includes(response.status) && response.headers.get('location');
		if (!location || redirect === 'manual') return Object.assign(response, { url: addressOf(url), redirected: hops > 0 });
		if (redirect === 'error') break;
		const next = new URL(location, url);
		if (next.origin !== url.origin) drop('authorization', 'cookie', 'proxy-authorization');
		if (response.status === 303 ? method !== 'HEAD' : response.status < 303 && method === 'POST') {
			[method, body] = ['GET', null];
			drop('content-type', 'content-encoding', 'content-language', 'content-location');
		}
		[url, body] = [next, body && SAME_BODY];
	}
	throw new TypeError(`fetch failed: ${url.origin} redirects more often than is allowed`);
}

module.exports = { fetch };
