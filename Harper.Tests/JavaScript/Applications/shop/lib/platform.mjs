// Expressions that must give the same here as in Node.js. platform.json holds what Node.js 20 answers.
import crypto from 'node:crypto';
import { EventEmitter } from 'node:events';
import path from 'node:path';
import querystring from 'node:querystring';
import { setTimeout as sleep } from 'node:timers/promises';
import { format, promisify } from 'node:util';
import zlib from 'node:zlib';

const urls = [
	'HTTP://User:p%40@Example.COM:80/a/./b/../c d?x=1 2&y=é#h i', '//other:8080', '../up?', '?only', '#only', '', '/a/%2e%2e/b/..', 'https:\\\\x\\y', 'mailto:a@b.example',
	'http://[::1]:81/', 'http://bücher.example/', 'file:///a/b', 'http://', 'http://a:99999/', 'http://a b/', 'redis://h:1',
];

function parts(text) {
	if (!URL.canParse(text, 'https://base.example/p/q?r')) return null;
	const url = new URL(text, 'https://base.example/p/q?r');
	return [url.href, url.origin, url.host, url.pathname, url.search, url.hash, [...url.searchParams]];
}

export const cases = {
	urls: () => urls.map(parts),
	parameters() {
		const url = new URL('http://h/?b=1&a=%zz+%C3%A9&b=2&c');
		url.searchParams.set('b', "x&y'");
		url.searchParams.append('d', 4);
		url.searchParams.sort();
		return url.href;
	},
	querystring: () => [querystring.parse('a=1&a=2&b=x+y=z&c'), querystring.stringify({ a: [1, 2], b: 'x y', c: null })],
	encodings: () => ['utf8', 'hex', 'base64', 'base64url', 'latin1', 'utf16le'].map((name) => [Buffer.from('añb?>~€!').toString(name), [...Buffer.from('6162_w', name)]]),
	buffers() {
		const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from('abc'), Buffer.from('')]);
		bytes.writeUInt32BE(0xdeadbeef);
		return [bytes.readInt16LE(1), bytes.indexOf('bc'), bytes.slice(4).equals(Buffer.from('abc')), Buffer.byteLength('€'), JSON.stringify(bytes), btoa('ÿa'), atob('/2E')];
	},
	decoder() {
		const decoder = new TextDecoder();
		return [...new TextEncoder().encode('a€😀')].map((byte) => decoder.decode(Uint8Array.of(byte), { stream: true }));
	},
	paths: () => [path.join('a', '..', '..', 'b/'), path.resolve('/a', 'b', '../c/'), path.relative('/a/b', '/a/c/d'), path.parse('/a/b.tar.gz'), path.dirname('a'), path.extname('.env')],
	digests: async () => [
		crypto.createHash('md5').update('a').update('62', 'hex').digest('hex'), crypto.createHmac('sha256', 'k').update('').digest('base64'),
		crypto.pbkdf2Sync('p', 's', 3, 8, 'sha512').toString('hex'), Buffer.from(await crypto.subtle.digest('SHA-1', Uint8Array.of(1))).toString('hex'),
		crypto.randomBytes(5).length, crypto.randomUUID().length, crypto.randomInt(7, 8),
	],
	zlib: async () => [String(await promisify(zlib.gunzip)(zlib.gzipSync('text'))), String(zlib.inflateSync(Buffer.from('eJxLTEoGAAJNASc=', 'base64')))],
	format: () => format('%s is %d%%', 'it', '5', { a: [1, 'b'], c: null }),
	clone: () => [...structuredClone(new Map([['a', { at: new Date(5) }]]))],
	intl: () => new Intl.NumberFormat('de-DE').format(1234.5),
	events() {
		const heard = [];
		const emitter = new EventEmitter().once('a', (n) => heard.push(-n)).on('a', (n) => heard.push(n));
		return [emitter.emit('a', 1), emitter.emit('a', 2), emitter.emit('b'), heard];
	},
	async responses() {
		const stream = new ReadableStream({ start: (to) => to.enqueue(Buffer.from('ab')), pull: (to) => to.close() });
		const json = Response.json({ a: 1 }, { status: 201, headers: [['X-A', '1'], ['x-a', '2']] });
		return [await new Response(stream).text(), [...json.headers], await json.clone().json(), json.ok, await new Blob(['ab', Uint8Array.of(99)]).slice(1).text()];
	},
	async timers() {
		const order = [];
		for (const n of [1, 2]) setTimeout(() => order.push(n), 1);
		clearTimeout(setTimeout(() => order.push('cleared'), 1));
		queueMicrotask(() => order.push(0));
		await sleep(2);
		await new Promise((resolve) => {
			const timer = setInterval(() => order.push('again') === 5 && resolve(clearInterval(timer)), 1);
		});
		return order;
	},
};
