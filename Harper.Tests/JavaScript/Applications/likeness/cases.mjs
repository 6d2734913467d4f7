// Expressions that must give the same here as in Node.js: the same value, or an error of the same class.
import crypto from 'node:crypto';
import events, { EventEmitter } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import querystring from 'node:querystring';
import timers from 'node:timers/promises';
import url from 'node:url';
import util from 'node:util';
import { text as textOf } from 'node:stream/consumers';
import zlib from 'node:zlib';

const here = path.dirname(url.fileURLToPath(import.meta.url));
const abc = () => Buffer.from('a,b,c');
const text = Array.from({ length: 60 }, (_, n) => n * n).join();
const PACKINGS = [['gzip', 'gunzip'], ['deflate', 'inflate'], ['deflateRaw', 'inflateRaw'], ['brotliCompress', 'brotliDecompress']];

function attempt(action) {
	try {
		return action();
	} catch (error) {
		return `throws ${error.name}`;
	}
}

/** What a function makes of each list of arguments. */
const each = (call, ...lists) => lists.map((list) => attempt(() => call(...[list].flat())));
const after = (subject, change) => [change(subject), subject];
const setting = (name, href = 'http://u:p@h:81/a?b#c') => (value) => Object.assign(new URL(href), { [name]: value }).href;

function heard(act) {
	const [emitter, log] = [new EventEmitter(), []];
	return [act(emitter, (mark) => (...values) => log.push([mark, ...values.filter((value) => typeof value !== 'function')])), log];
}

async function* refilled() {
	const piece = Buffer.alloc(1);
	for (const byte of [0xef, 0xbb, 0xbf, 97, 98]) yield piece.fill(byte);
}

const cases = [
	() => each((...values) => new Buffer(...values), 'abc', '12', ['YQ==', 'base64'], 2, [[1, 2]], [abc()]),
	() => [Buffer('a'), Object.keys(Buffer).includes('concat'), abc().constructor === Buffer, Buffer.isBuffer(abc().subarray(1)), Buffer.of(1)],
	() => textOf(refilled()),
	async () => {
		const [bytes, response] = ((given) => [given, new Response(given)])(abc());
		const copy = response.clone();
		bytes.fill(0);
		(await response.body.getReader().read()).value.fill(1);
		return copy.text();
	},
	() => new Headers([['cookie', 'a=1'], ['cookie', 'b=2']]).get('cookie'),
	() => [new URL('a:b'), new URLSearchParams(), new Headers(), new Blob([]), new Response()].map((value) => Object.prototype.toString.call(value)),
	async () => {
		let runs = 0;
		setInterval(function () {
			runs++;
			clearInterval(this);
		}, 1);
		const cleared = setTimeout(() => (runs += 100), 1);
		clearTimeout(cleared);
		cleared.refresh();
		await timers.setTimeout(20);
		return runs;
	},
	() => ['Hello', ''].map((given) => zlib.deflateRawSync(given, { finishFlush: zlib.constants.Z_SYNC_FLUSH }).subarray(-4)),
	() => each((...values) => abc().lastIndexOf(...values), ',', [',', 2], [',', -3], [',', -9], 44, 300, '', ['2c', 'hex'],
		['2c', 2, 'hex'], ['x'], [',', null], [{}]),
	() => each((...values) => abc().indexOf(...values), ['2c', 0, 'hex'], ['2c', 'hex'], [',', -2], [',', -9], 300, 44.5, ['', 9], [',', {}],
		[undefined], [Uint8Array.of(98)]),
	() => each((...values) => abc().includes(...values), ['Yg==', 0, 'base64'], ['Yg==', 'base64'], ['b', 3]),
	() => each(Buffer.alloc, [4, 'ab', 'hex'], [3, 'é'], [2, ''], [2, 257], [2, true], -1, '2', 1.5, Number.NaN, [2, 'zz', 'hex'], [2, 'a', 'klingon']),
	() => each((...values) => abc().fill(...values), ['ab', 'hex'], ['ab', 1, 'hex'], ['ab', 1, 3, 'hex'], [1, 1, 9], [1, -1], ['x', 3, 1],
		[new Uint8Array()], [null], ['']),
	() => each((...values) => abc().compare(Buffer.from('b,c'), ...values), [], [0, 3, 2], [0, 1, 2, 3], [1, 1], [0, 0, 0, 0], [0, 9], [-1], [5]),
	() => [each(Buffer.compare, [abc(), 'a'], [abc(), abc().subarray(1)]), each((other) => abc().equals(other), 'a,b,c', [[abc()]].flat())],
	() => each((value) => after(Buffer.alloc(1), (to) => to.writeUInt8(value)), 255, 256, -1, 1.5, '7', Number.NaN),
	() => each((name, value) => after(Buffer.alloc(8), (to) => to[`write${name}`](value)), ['Int8', 128], ['Int16BE', -32769], ['UInt32LE', 2 ** 32],
		['Int32BE', -(2 ** 31)], ['BigInt64BE', 2n ** 63n], ['BigUInt64LE', -1n], ['BigUInt64LE', 1], ['FloatBE', 1e99], ['Uint16BE', 258]),
	() => each((at) => abc().readUInt16BE(at), 3, 4, -1, 0.5, '1', [null]),
	() => [each((...values) => Buffer.of(255, 254, 3).readIntBE(...values), [0, 3], [1, 2], [0, 7], [2, 2]), Buffer.of(1, 2, 3).readUIntLE(0, 3)],
	() => each((...values) => after(Buffer.alloc(3), (to) => to.writeIntLE(...values)), [-2, 0, 3], [2 ** 23, 0, 3]),
	() => each((...values) => after(Buffer.alloc(4), (to) => to.write(...values)), 'a€€', ['€€', 2], ['abc', 1, 1], ['abc', 1, 'utf16le'],
		['a', 5], ['a', -1], 5, ['a', 1, 9]),
	() => each((...values) => abc().toString(...values), ['utf8', -2], ['utf8', 1, -1], ['hex', 3, 99], ['UTF-8', 2, 1], [null], [undefined, 4]),
	() => each((...values) => after(Buffer.alloc(3), (to) => abc().copy(to, ...values)), [], 1, 5, [0, 3], [0, 1, 2], [0, 2, 1], -1, [0, 9], [0, -1]),
	() => [{}, { length: 2 }, new String('ab'), Uint16Array.of(258), new Date(0), [1.5, '2', -1],
		new Set([1])].map((value) => attempt(() => Buffer.from(value))),
	() => [[['a']], [[abc()], 2], [[abc()], 7], [[], 3], ['a'], [[[1]]]].map((values) => attempt(() => Buffer.concat(...values))),
	() => each(Buffer.byteLength, ['6162', 'hex'], 5, ['€', 'utf16le']),
	() => [`${abc()}`, abc().toLocaleString(), Buffer.from('a\ud800'), Buffer.from('€', 'ascii'), Buffer.from('a', ''), Buffer.isEncoding('utf-16le')],

	() => each(crypto.randomInt, [5, 1], [1, 1], 0, [1.5, 3], [0, 2 ** 49], ['1', 2], [-3, -2], 1),
	() => Promise.all([util.promisify(crypto.randomInt)(1), util.promisify(crypto.randomInt)(4, 5)]),
	() => each((length) => crypto.randomBytes(length).length, -1, '4', 0, 2.5),
	() => each((name) => crypto.createHash(name) && 'made', 'nothing', 'SHA256', 'sha-256'),
	() => each((data) => crypto.createHash('md5').update(data).digest('hex'), 5, [undefined], [{ length: 1 }]),
	() => ['digest', 'update'].map((again) => attempt(() => after(crypto.createHash('md5'), (hash) => hash.digest())[1][again]('hex') && 'again')),
	() => each((encoding) => crypto.createHash('md5').update('a').digest(encoding), 'buffer', 'base64url', 'latin1'),
	() => after(crypto.createHash('md5').update('a'), (hash) => hash.copy().update('b').digest('hex'))[0],
	() => each((...values) => crypto.createHmac(...values).digest('hex'), ['md5', '6b', { encoding: 'hex' }], ['md5'], ['md5', 5]),
	() => each(crypto.timingSafeEqual, [abc(), abc()], [abc(), Buffer.alloc(5)], [abc(), Buffer.alloc(1)], ['a', 'a']),
	() => each(crypto.pbkdf2Sync, ['p', 's', 0, 4, 'sha1'], ['p', 's', 1.5, 4, 'sha1'], ['p', 's', 1, 4], ['p', 's', 1, -1, 'sha1']),
	() => attempt(() => crypto.getRandomValues(new Float64Array(1))),
	() => crypto.subtle.digest('SHA-1', 'text'),

	...PACKINGS.flatMap(([pack, unpack]) => {
		const [packSync, unpackSync] = [zlib[`${pack}Sync`], zlib[`${unpack}Sync`]];
		const packed = packSync(text);
		return [
			() => [...new Set(Array.from(packed, (_, length) => attempt(() => unpackSync(packed.subarray(0, length)).length)))],
			() => [packSync('').length > 0, unpackSync(packSync('')).length, attempt(() => packSync(5)), attempt(() => packSync())],
			() => each((maxOutputLength) => unpackSync(packed, { maxOutputLength }).length, text.length, text.length - 1),
			() => each((tail) => unpackSync(Buffer.concat([packed, Buffer.from(tail)])).length, '\0\0\0', 'garbage'),
			() => util.promisify(zlib[unpack])(packed.subarray(0, -1), {}),
		];
	}),
	() => String(zlib.gunzipSync(Buffer.concat([zlib.gzipSync('a'), zlib.gzipSync('b')]))),
	() => attempt(() => zlib.gunzipSync(after(zlib.gzipSync(text), (packed) => packed[packed.length - 6]++)[1])),
	() => String(zlib.gunzipSync(zlib.gzipSync(text).subarray(0, -4), { finishFlush: zlib.constants.Z_SYNC_FLUSH })) === text,
	() => each((level) => zlib.deflateSync(text, { level }).length > text.length, 0, 9, 10),
	() => [zlib.gzipSync('a'), zlib.deflateSync('b')].map((packed) => String(zlib.unzipSync(packed))),

	() => each(setting('password'), 'p@/#', 'é ?:%41', ''),
	() => each(setting('username'), 'a:b\\', ''),
	() => each(setting('port'), '8080abc', 'abc', 99999, 80, ''),
	() => each(setting('host'), 'x', 'x:9/y', 'a b', '', 'x:'),
	() => each(setting('hostname'), 'X.example', 'a b', 'x:9', 'x/y', ''),
	() => each(setting('protocol'), 'https', 'redis:', '1', 'WS://x'),
	() => each(setting('pathname'), 'x y?#', '\\a\\..\\b', '', 5),
	() => [each(setting('search'), 'a#b', '', '??'), each(setting('hash'), 'a b', '', '#'), each(setting('href'), 'nothing')],
	() => ['username', 'port', 'pathname', 'host'].map((name) => setting(name, 'mailto:a@b')('1')),
	() => each((host) => new URL(`http://${host}/`).host, '0x7f.1', '2130706433', '010.0.0.1', '1.2.3.256', '1.2.3.4.', 'a.1', '[0:0:0:0:0:0:0:1]',
		'[::FFFF:1.2.3.4]', '[1:0:0:2:0:0:0:3]', '[1::2::3]', '[1:2]', '%41.b'),
	() => each((...values) => new URL(...values).href, 'redis://Host/a?\'', ['x', 'mailto:a'],
		['#x', 'mailto:a'], 'data:a b é', 'file://localhost/a', 'http://a@/'),
	() => new URL('blob:https://a.example/1').origin,
	() => each(url.fileURLToPath, 'file:///a%20b', 'http://h/a', 'file:///a%2Fb', 'file://h/a'),
	() => each((name) => url.pathToFileURL(name).href, '/a b/', '/a?b#c%', '/a\\b'),
	() => [attempt(() => new URLSearchParams([['a']])), after([], (log) => new URLSearchParams('a=1').forEach(function (value) { this.push(value); }, log))],

	() => after(new EventEmitter(), (emitter) => queueMicrotask(() => emitter.emit('error', new RangeError('x'))) ?? events.once(emitter, 'done'))[0],
	() => events.once(new EventEmitter(), 'done', { signal: AbortSignal.abort() }),
	() => after(new AbortController(), (abort) => queueMicrotask(() => abort.abort()) ?? events.once(new EventEmitter(), 'done', { signal: abort.signal }))[0],
	async () => {
		const emitter = new EventEmitter();
		const waiting = events.once(emitter, 'done');
		emitter.emit('done', 1, 2);
		return [await waiting, emitter.eventNames()];
	},
	() => [each((value) => new EventEmitter().emit('error', value), 'text', [undefined]), attempt(() => new EventEmitter().on('a'))],
	() => heard((emitter, log) => emitter.on('a', log(1)).prependListener('a', log(2)).prependOnceListener('a', log(3)).emit('a') && emitter.emit('a')),
	() => heard((emitter, log) => emitter.on('removeListener', log('gone')).on('newListener', log('new')).once('a', log(1)).emit('a')),
	() => heard((emitter, log) => emitter.once('a', () => emitter.emit('a')).once('a', log(1)).emit('a')),
	() => heard((emitter) => [emitter.once('a', abc).listeners('a')[0] === abc, emitter.listeners('a').pop() && emitter.listenerCount('a')]),
	() => heard((emitter) => [emitter.on('a', abc).on('a', each).listenerCount('a', abc), attempt(() => emitter.off('a')), emitter.on(1, abc).emit('1')]),

	() => each(path.extname, '..', 'a.', '.a.b', 'a/.b', '...', 'a.b/'),
	() => each(path.dirname, 'a//b', '//a', '/a//b//c/', '', '/', 'a/'),
	() => each(path.basename, ['a.js', '.js'], ['/x/.js', '.js'], ['.js', '.js'], ['a/b/'], 5),
	() => each(path.parse, 'a/', '/', './a', '/a', '..', 'a//b.c'),
	() => [each(path.join, ['a', undefined], ['a', 5], [], ['', '']), each(path.resolve, ['/a', undefined], ['/a', '']),
		each(path.normalize, '', './', '//a/..//')],
	() => each(path.format, [{ dir: '/a', name: 'b', ext: 'c' }], [{ root: '/', base: 'b' }]),

	() => each(querystring.parse, ['a=1&b=2&c=3', null, null, { maxKeys: 2 }], ['a=%41', '', '', { decodeURIComponent: (part) => `<${part}>` }], 5, 'a=%zz&=b'),
	() => querystring.stringify({ a: Number.NaN, b: [[1, 2]], c: 5n, d: abc, e: [], f: 1e21, g: undefined }),
	() => querystring.stringify({ a: 'b c' }, null, null, { encodeURIComponent: (part) => part.toUpperCase() }),

	() => each(util.format, [undefined], [], ['%d %i %d', 5n, '7.9px', -0], ['%c%s', 'css', 5n], ['%s', null], ['%j', undefined], ['%%'],
		['%d', Symbol.iterator]),
	() => [util.format('%s', new (class Named { toString() { return 'own'; } })()), util.format('%s', { a: { b: 1 } })],
	() => [new Map([['a', 1]]), new Set([1]), abc(), Uint8Array.of(1), 5n, -0, "it's", 'a\nb', { 'a-b': 1 }, new (class Dog { age = 1; })(),
		() => {}, class Cat {},
		Object.create(null), { a: { b: { c: { d: 1 } } } }, [[[[1]]]], { [util.inspect.custom]: () => 'mine' }, new Map()].map((value) => util.inspect(value)),
	() => [0, null].map((depth) => util.inspect({ a: { b: { c: {} } } }, { depth })),
	() => util.promisify(Object.assign(() => {}, { [util.promisify.custom]: async () => 'custom' }))(),
	() => Promise.all([util.promisify(setImmediate)('value'), attempt(() => util.promisify(5))]),
	() => new Promise((resolve) => util.callbackify(() => Promise.reject(null))((error) => resolve(error instanceof Error))),
	() => new Promise((resolve) => util.callbackify(async function () { return this; }).call('self', (_, self) => resolve(self))),
	() => timers.setTimeout(1, 'late', { signal: AbortSignal.abort('reason') }),
	() => timers.setImmediate('late', { signal: AbortSignal.abort() }),

	() => [new TypeError('a', { cause: 1 }), abc(), new DataView(new ArrayBuffer(2)), Object(1), Object.assign([], { length: 3 }), new WeakMap(), Promise.resolve()]
		.map((value) => attempt(() => [structuredClone(value)].map((copy) => [copy.constructor.name, copy.cause, copy.length, copy.byteLength]))),
	() => [attempt(() => new TextDecoder().decode('text')), attempt(() => atob('*'))],
	() => after(new TextDecoder(), (decoder) => [0xef, 0xbb, 0xbf, 97].map((byte) => decoder.decode(Uint8Array.of(byte), { stream: true })))[0],
	() => [fs.statSync(`${here}/none`, { throwIfNoEntry: false }), fs.readdirSync(here, { recursive: true }).sort(), attempt(() => fs.readFileSync(here))],
];

function shown(_, value) {
	if (value?.type === 'Buffer') return `bytes ${value.data}`;
	return value === undefined || typeof value === 'bigint' ? String(value) : value;
}

/** A line for each case: its source, and what came of it. */
export async function run() {
	const lines = [];
	for (const action of cases) {
		let timer;
		const never = new Promise((resolve) => {
			timer = setTimeout(resolve, 3000, 'never ends');
		});
		const outcome = await Promise.race([(async () => action())(), never]).catch((error) => `throws ${error?.name}`);
		clearTimeout(timer);
		lines.push(`${String(action).replace(/\s+/g, ' ').slice(0, 110)} GIVES ${JSON.stringify(outcome, shown)}`);
	}
	return lines.join('\n');
}
