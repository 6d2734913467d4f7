// node:buffer.
const { bytesOf, joinBytes, fromCodes, toCodes, atob, btoa } = require('web/text');

function fromBase64(text) {
	const letters = text.split('=')[0].replaceAll('-', '+').replaceAll('_', '/').replace(/[^A-Za-z\d+/]/g, '');
	return Uint8Array.fromBase64(letters.length % 4 === 1 ? letters.slice(0, -1) : letters);
}

const latin1 = [toCodes, fromCodes];
const utf16le = [(text) => bytesOf(toCodes(text, Uint16Array)), (bytes) => fromCodes(new Uint16Array(new Uint8Array(bytes).buffer, 0, bytes.length >> 1))];

/** For each encoding: from a text to bytes, and back. */
const ENCODINGS = new Map(Object.entries({
	utf8: [host.toUtf8, host.fromUtf8],
	hex: [(text) => Uint8Array.fromHex(text.slice(0, /^[\da-f]*/i.exec(text)[0].length & ~1)), (bytes) => bytes.toHex()],
	base64: [fromBase64, (bytes) => bytes.toBase64()],
	base64url: [fromBase64, (bytes) => bytes.toBase64({ alphabet: 'base64url', omitPadding: true })],
	ascii: [toCodes, (bytes) => fromCodes(bytes.map((byte) => byte & 0x7f))],
	latin1, binary: latin1, utf16le, ucs2: utf16le,
}));

const findEncoding = (name) => ENCODINGS.get(String(name).toLowerCase().replace('-', ''));

function encodingOf(name) {
	const encoding = findEncoding(name ?? 'utf8');
	if (!encoding) throw new TypeError(`Unknown encoding: ${name}`);
	return encoding;
}

class Buffer extends Uint8Array {
	static from(value, encodingOrOffset, length) {
		if (typeof value === 'string') return new Buffer(encodingOf(encodingOrOffset)[0](value).buffer);
		if (typeof value !== 'object' || value === null) throw new TypeError('Buffer.from needs a text, bytes or a list of numbers');
		return value instanceof ArrayBuffer ? new Buffer(value, encodingOrOffset, length) : new Buffer(value.type === 'Buffer' ? value.data : value);
	}

	static alloc(length, filling = 0) { return new Buffer(length).fill(filling); }
	static allocUnsafe(length) { return new Buffer(length); }
	static allocUnsafeSlow(length) { return new Buffer(length); }
	static isBuffer(value) { return value instanceof Buffer; }
	static isEncoding(name) { return findEncoding(name) !== undefined; }
	static byteLength(value, encoding) { return value.byteLength ?? Buffer.from(value, encoding).length; }
	static concat(pieces, length) { return new Buffer(joinBytes(pieces).buffer.transfer(length)); }

	static compare(one, other) {
		const at = one.findIndex((byte, index) => byte !== other[index]);
		return Math.sign(at < 0 || at >= other.length ? one.length - other.length : one[at] - other[at]);
	}

	toString(encoding, start, end) { return encodingOf(encoding)[1](this.subarray(start, end)); }
	toJSON() { return { type: 'Buffer', data: [...this] }; }
	slice(start, end) { return this.subarray(start, end); }
	compare(other) { return Buffer.compare(this, other); }
	equals(other) { return this.compare(other) === 0; }
	includes(value, from) { return this.indexOf(value, from) >= 0; }
	indexOf(value, from = 0) { return typeof value === 'number' ? super.indexOf(value, from) : fromCodes(this).indexOf(fromCodes(bytesOf(value)), from < 0 ? this.length + from : from); }

	fill(value, start = 0, end = this.length) {
		if (typeof value === 'number') return super.fill(value, start, end);
		const pattern = bytesOf(value);
		for (let at = start; at < end; at++) this[at] = pattern[(at - start) % pattern.length];
		return this;
	}

	copy(target, at = 0, start = 0, end = this.length) {
		const piece = this.subarray(start, Math.min(end, start + target.length - at));
		target.set(piece, at);
		return piece.length;
	}

	write(text, ...rest) {
		const encoding = typeof rest.at(-1) === 'string' ? rest.pop() : undefined;
		return Buffer.from(text, encoding).copy(this, rest[0], 0, rest[1]);
	}
}

const NUMBERS = { Int8: 1, UInt8: 1, Int16: 2, UInt16: 2, Int32: 4, UInt32: 4, BigInt64: 8, BigUInt64: 8, Float: 4, Double: 8 };
const viewOf = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

for (const [name, size] of Object.entries(NUMBERS)) {
	const type = name.includes('Int') ? name.replace('UInt', 'Uint') : `Float${size * 8}`;
	for (const order of size === 1 ? [''] : ['LE', 'BE']) {
		Buffer.prototype[`read${name}${order}`] = function (at = 0) {
			return viewOf(this)[`get${type}`](at, order === 'LE');
		};
		Buffer.prototype[`write${name}${order}`] = function (value, at = 0) {
			viewOf(this)[`set${type}`](at, value, order === 'LE');
			return at + size;
		};
	}
}

module.exports = { Buffer, Blob: require('web/blob').Blob, atob, btoa };
