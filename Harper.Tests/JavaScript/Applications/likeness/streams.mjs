// Cases of assertions, streams and key exchange, whose outcomes must be the same here as in Node.js.
import assert from 'node:assert';
import strict from 'node:assert/strict';
import { createECDH } from 'node:crypto';
import { once } from 'node:events';
import { Duplex, PassThrough, Readable, Stream, Transform, Writable, finished, pipeline as withCallback } from 'node:stream';
import { json, text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { StringDecoder } from 'node:string_decoder';
import { inherits, isDeepStrictEqual } from 'node:util';

const later = () => new Promise((resolve) => setTimeout(resolve));
const outcome = async (work) => {
  try {
    return (await work()) ?? 'passed';
  } catch (error) {
    return `threw ${error.code ?? error.message}`;
  }
};
const fails = () => {
  throw Object.assign(new TypeError('bad'), { status: 1 });
};
const upper = () => new Transform({ transform: (piece, _, done) => done(null, String(piece).toUpperCase()), flush: (done) => done(null, '!') });
const sink = (seen, options) => new Writable({ write: (piece, _, done) => (seen.push(String(piece)), setTimeout(done)), ...options });

function watch(stream, names) {
  const seen = [];
  for (const name of names) stream.on(name, (value) => seen.push(value === undefined ? name : `${name} ${value.code ?? value}`));
  return new Promise((resolve) => stream.on('close', () => resolve(seen)));
}

function circle() {
  const list = [1];
  list.push(list);
  return list;
}

const pairs = [
  [1, '1'], [NaN, NaN], [0, -0], [null, undefined], [[1, [2]], [1, ['2']]], [{ a: 1 }, { a: 1, b: undefined }], [{ a: 1, b: 2 }, { b: 2, a: 1 }], [[], {}],
  [new Date(1), new Date(2)], [/a/g, /a/i], [new Set([{ a: 1 }, 2]), new Set([2, { a: 1 }])], [new Map([[1, 2]]), new Map([[1, 3]])], [Object(1), Object(2)],
  [new Error('a'), new Error('b')], [Buffer.from('a'), Buffer.from('b')], [Buffer.from('a'), Uint8Array.of(97)], [Object.create(null), {}], [circle(), circle()],
  [new URL('http://a/'), new URL('http://b/')], [new ArrayBuffer(1), new ArrayBuffer(2)],
];

const cases = {
  equality: () => Promise.all(pairs.map(async ([one, other]) => [
    isDeepStrictEqual(one, other), await outcome(() => assert.deepEqual(one, other)), await outcome(() => assert.equal(one, other)),
    await outcome(() => strict.equal(one, other)),
  ])),
  expectations: () => Promise.all([
    () => assert(0), () => assert.ok(0, new Error('own')), () => assert.match('a', /b/), () => assert.ifError(0), () => assert.throws(() => 1),
    ...[TypeError, RangeError, /bad/, /good/, { status: 1, message: /b/ }, { status: '1' }, () => 1].map((wanted) => () => assert.throws(fails, wanted)),
    () => assert.doesNotThrow(fails), () => assert.doesNotThrow(fails, RangeError), () => assert.rejects(async () => fails(), TypeError),
    () => assert.rejects(Promise.resolve()), () => assert.doesNotReject(Promise.resolve()),
  ].map(outcome)),
  decoding: () => ['utf8', 'utf16le', 'base64', 'hex'].map((encoding) => {
    const decoder = new StringDecoder(encoding);
    return [...Buffer.from('a€😀b', encoding === 'utf16le' ? encoding : 'utf8')].map((byte) => decoder.write(Buffer.of(byte))).join('') + decoder.end();
  }),
  flowing: () => watch(Readable.from(['a', 'b']), ['data', 'end']),
  failing: () => watch(new Readable({ read: fails }).resume(), ['error', 'end']),
  async sizes() {
    const stream = new Readable({ read() {} });
    for (const piece of ['abc', 'de', null]) stream.push(piece);
    const first = String(stream.read(2));
    stream.unshift('B');
    return [first, stream.readableLength, String(stream.read(3)), String(stream.read(5)), stream.read(), await once(stream, 'end'), stream.readable];
  },
  async letters() {
    const stream = new PassThrough().setEncoding('utf8');
    for (const byte of Buffer.from('€ü')) stream.write(Buffer.of(byte));
    return (await stream.end().toArray()).join('');
  },
  async pressure() {
    let [made, most] = [0, 0];
    const [seen, options] = [[], { objectMode: true, highWaterMark: 2 }];
    const source = new Readable({ ...options, read() { this.push(made < 40 ? made++ : null); most = Math.max(most, made - seen.length); } });
    await pipeline(source, new PassThrough(options), sink(seen, options));
    return [seen.join(), most < 15];
  },
  async writing() {
    const seen = [];
    const stream = sink(seen, { highWaterMark: 3, final: (done) => (seen.push('final'), done()) });
    const room = [stream.write('a'), stream.write('bc', () => seen.push('written'))];
    await once(stream, 'drain');
    return [room, await watch(stream.end('d'), ['finish']), seen, stream.writableFinished];
  },
  async corking() {
    const seen = [];
    const stream = new Writable({ writev: (pieces, done) => (seen.push(pieces.map(({ chunk }) => String(chunk))), done()) });
    stream.cork();
    for (const piece of 'ab') stream.write(piece);
    stream.uncork();
    const ending = watch(stream.end(), ['error']);
    stream.write('late');
    return [await ending, seen];
  },
  steps: () => pipeline(['a', 'b'], upper(), async function* (pieces) { for await (const piece of pieces) yield `<${piece}>`; }, (all) => text(all))
    .then((joined) => joined.replace(/[<>]/g, '')),
  async broken() {
    const streams = [Readable.from(['a']), new Transform({ transform: (_, __, done) => done(new Error('no')) }), sink([])];
    const error = await new Promise((resolve) => withCallback(...streams, resolve));
    await later();
    return [error.message, streams[1].destroyed, streams[2].destroyed];
  },
  aborted() {
    const stop = new AbortController();
    setTimeout(() => stop.abort());
    return pipeline(new Readable({ read() {} }), sink([]), { signal: stop.signal });
  },
  cut: () => new Promise((resolve) => finished(new PassThrough().destroy(), (error) => resolve(error.code))),
  async leaving() {
    const stream = Readable.from([1, 2, 3]);
    for await (const piece of stream) if (piece) break;
    return stream.destroyed;
  },
  helpers: () => Readable.from([1, 2, 3]).filter((number) => number > 1).map(async (number) => number * 2).toArray(),
  async inheriting() {
    function Old() { Transform.call(this); }
    inherits(Old, Transform);
    Old.prototype._transform = (piece, _, done) => done(null, `[${piece}]`);
    class Slow extends Readable {
      _construct(done) { setTimeout(() => ((this.word = '1'), done())); }
      _read() { this.push(this.word); this.push(null); }
    }
    const old = new Old();
    return [await json(new Slow().pipe(old)), [Stream, Readable, Writable, Duplex].map((Kind) => old instanceof Kind), Writable() instanceof Readable];
  },
  async web() {
    const seen = [];
    const twice = new TransformStream({ transform: (piece, to) => to.enqueue(piece + piece), flush: (to) => to.enqueue('.') });
    await ReadableStream.from(['é', 'b']).pipeThrough(twice).pipeThrough(new TextEncoderStream()).pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (piece) => void seen.push(piece), close: () => void seen.push('closed') }));
    return [seen, await text(Readable.fromWeb(Readable.toWeb(Readable.from([Buffer.from('x')]))))];
  },
  webFailure: () => ReadableStream.from([1]).pipeThrough(new TransformStream({ transform: fails })).pipeTo(new WritableStream()),
  exchange() {
    const [one, other] = [createECDH('prime256v1'), createECDH('prime256v1')];
    one.setPrivateKey('0102', 'hex');
    const key = other.generateKeys();
    return [one.getPublicKey('hex', 'compressed'), one.computeSecret(key).equals(other.computeSecret(one.getPublicKey()))];
  },
};

export async function run() {
  const lines = [];
  for (const [name, work] of Object.entries(cases)) lines.push(`${name}: ${JSON.stringify(await outcome(work))}`);
  return lines.join('\n');
}
