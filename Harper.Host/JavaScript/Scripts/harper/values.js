// Values as they cross to the host and back: see ScriptValues.cs.
const { Blob, contentOf, storedBlob } = require('web/blob');
const { Buffer } = require('node/buffer');
const { bytesOf } = require('web/text');

const MAX_DEPTH = 200;
const { mark } = host.facts;
const { parse, stringify } = JSON;

/** The value with marked texts for what JSON lacks. Only the objects on the way to such a value are copied. */
function marked(value, depth) {
	if (typeof value !== 'object' || value === null) {
		if (typeof value === 'bigint') return `${mark}I${value}`;
		return typeof value === 'number' && !Number.isFinite(value) ? `${mark}N${value}` : value;
	}
	if (depth > MAX_DEPTH) throw new TypeError(`A value contains itself, or is nested deeper than ${MAX_DEPTH} levels`);
	if (Array.isArray(value)) return value.map((element) => marked(element, depth + 1));
	if (value.constructor !== Object) {
		if (value instanceof Date) return Number.isNaN(value.getTime()) ? null : `${mark}D${value.getTime()}`;
		if (value instanceof Uint8Array || value instanceof ArrayBuffer) return `${mark}B${bytesOf(value).toBase64()}`;
		if (value instanceof Blob) return `${mark}L${encodeURIComponent(value.type)} ${contentOf(value).toBase64()}`;
		if (value instanceof Error) return { error: value.name, message: value.message };
		if (value instanceof Promise) throw new TypeError('A value contains a promise: await it first');
		if (!value.toJSON && value[Symbol.iterator]) return marked([...value], depth + 1);
	}
	if (typeof value.toJSON === 'function') return marked(value.toJSON(), depth + 1);
	let copy;
	for (const name of Object.keys(value)) {
		const inner = value[name];
		const crossing = marked(inner, depth + 1);
		if (crossing !== inner) (copy ??= { ...value })[name] = crossing;
	}
	return copy ?? value;
}

function unmarked(value) {
	if (typeof value === 'object' && value !== null) for (const name of Object.keys(value)) value[name] = unmarked(value[name]);
	if (typeof value !== 'string' || !value.startsWith(mark)) return value;
	const [first, second, third] = value.slice(mark.length + 1).split(' ');
	switch (value[mark.length]) {
		case 'D': return new Date(Number(first));
		case 'N': return Number(first);
		case 'I': return BigInt(first);
		case 'B': return Buffer.from(first, 'base64');
		case 'L': return new Blob([Uint8Array.fromBase64(second)], { type: decodeURIComponent(first) });
		case 'F': return storedBlob(decodeURIComponent(first), Number(third), () => host.blob(decodeURIComponent(second)));
		default: return undefined;
	}
}

module.exports = {
	encode: (value) => stringify(marked(value, 0)) ?? 'null',
	decode: (text) => (text.includes(mark) ? unmarked(parse(text)) : parse(text)),
};
