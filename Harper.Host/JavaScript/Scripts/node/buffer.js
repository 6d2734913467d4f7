// node:buffer.
const { bytesOf, joinBytes, fromCodes, toCodes, atob, btoa } = require('web/text');
const check = require('checks');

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

function encodingOf(name = 'utf8') {
	const encoding = findEncoding(name);
	if (!encoding) throw check.failure(TypeError, 'ERR_UNKNOWN_ENCODING', `Unknown encoding: ${name}`);
	return encoding;
}

const encode = (text, encoding) => encodingOf(typeof encoding === 'string' && encoding ? encoding : undefined)[0](text);
const isMemory = (value) => value instanceof ArrayBuffer || Object.prototype.toString.call(value) === '[object SharedArrayBuffer]';
const sized = (length) => new Buffer(Math.trunc(check.number(length, 'size', 0, 2 ** 32)));

/** Takes the encoding from wherever it stands among the places that may come before it. */
function withEncoding(values) {
	const at = values.findIndex((value) => typeof value === 'string');
	return at < 0 ? [undefined, ...values] : [values[at], ...values.slice(0, at)];
}

function search(bytes, method, value, from, encoding) {
	if (typeof from === 'string') [from, encoding] = [undefined, from];
	let start = Math.trunc(Number(from));
	if (Number.isNaN(start)) start = method === 'indexOf' ? 0 : bytes.length;
	if (typeof value === 'number') return Uint8Array.prototype[method].call(bytes, value & 255, start);
	const wanted = typeof value === 'string' ? encode(value, encoding) : check.bytes(value, 'value');
	if (start < 0) start += bytes.length;
	if (wanted.length === 0) return Math.max(0, Math.min(start, bytes.length));
	// A walk through a long buffer searches many times, so each search begins at its place and copies nothing.
	const step = method === 'indexOf' ? 1 : -1;
	for (let at = step > 0 ? Math.max(start, 0) : start; at >= 0; at += step) {
		at = Uint8Array.prototype[method].call(bytes, wanted[0], at);
		if (at < 0 || wanted.every((byte, index) => byte === bytes[at + index])) return at;
	}
	return -1;
}

class Buffer extends Uint8Array {
	static from(value, encodingOrOffset, length) {
		if (typeof value === 'string') return new Buffer(encode(value, encodingOrOffset).buffer);
		if (typeof value === 'object' && value !== null) {
			if (isMemory(value)) return new Buffer(value, encodingOrOffset, length);
			if (typeof value.valueOf?.() === 'string') return Buffer.from(value.valueOf(), encodingOrOffset);
			if (typeof value.length === 'number') return new Buffer(value);
			if (value.type === 'Buffer' && Array.isArray(value.data)) return new Buffer(value.data);
			if (typeof value[Symbol.toPrimitive]?.('string') === 'string') return Buffer.from(value[Symbol.toPrimitive]('string'), encodingOrOffset);
		}
		throw new TypeError('Buffer.from needs a text, bytes or a list of numbers');
	}

	static alloc(length, filling, encoding) { return filling ? sized(length).fill(filling, encoding) : sized(length); }
	static allocUnsafe(length) { return sized(length); }
	static allocUnsafeSlow(length) { return sized(length); }
	static isBuffer(value) { return value instanceof Buffer; }
	static isEncoding(name) { return findEncoding(name) !== undefined; }
	static byteLength(value, encoding) { return value?.byteLength ?? encode(check.typed(value, 'string', 'string'), encoding).length; }

	static concat(pieces, length) {
		if (!Array.isArray(pieces)) throw check.wrongType('list', 'an instance of Array');
		return new Buffer(joinBytes(pieces.map((piece) => check.bytes(piece, 'list'))).buffer.transfer(pieces.length === 0 ? 0 : length));
	}

	static compare(one, other) {
		check.bytes(other, 'buf2');
		const at = check.bytes(one, 'buf1').findIndex((byte, index) => byte !== other[index]);
		return Math.sign(at < 0 || at >= other.length ? one.length - other.length : one[at] - other[at]);
	}

	toString(encoding, start = 0, end = this.length) { return encodingOf(encoding)[1](this.subarray(Math.max(start, 0), Math.max(end, 0))); }
	toLocaleString(...values) { return this.toString(...values); }
	toJSON() { return { type: 'Buffer', data: [...this] }; }
	slice(start, end) { return this.subarray(start, end); }
	equals(other) { return Buffer.compare(this, other) === 0; }
	includes(value, from, encoding) { return this.indexOf(value, from, encoding) >= 0; }
	indexOf(value, from, encoding) { return search(this, 'indexOf', value, from, encoding); }
	lastIndexOf(value, from, encoding) { return search(this, 'lastIndexOf', value, from, encoding); }

	[Symbol.for('nodejs.util.inspect.custom')]() {
		return `<Buffer ${this.toString('hex', 0, 50).replace(/..(?!$)/g, '$& ')}${this.length > 50 ? ` ... ${this.length - 50} more bytes` : ''}>`;
	}

	compare(other, otherStart, otherEnd, start, end) {
		const part = (bytes, from = 0, to = bytes.length) => bytes.subarray(check.integer(from, 'start'), check.integer(to, 'end', 0, bytes.length));
		return Buffer.compare(part(this, start, end), part(check.bytes(other, 'target'), otherStart, otherEnd));
	}

	fill(value, ...rest) {
		const [encoding, start = 0, end = this.length] = withEncoding(rest);
		check.integer(start, 'offset');
		check.integer(end, 'end', 0, this.length);
		if (!ArrayBuffer.isView(value) && (typeof value !== 'string' || value === '')) return super.fill(value, start, end);
		const pattern = typeof value === 'string' ? encode(value, encoding) : bytesOf(value);
		if (pattern.length === 0) throw check.failure(TypeError, 'ERR_INVALID_ARG_VALUE', "The argument 'value' holds no bytes");
		for (let at = start; at < end; at++) this[at] = pattern[(at - start) % pattern.length];
		return this;
	}

	copy(target, ...rest) {
		const [at, start, end] = [rest[0] ?? 0, rest[1] ?? 0, rest[2] ?? this.length].map((place) => check.number(Math.trunc(place) || 0, 'offset', 0, Infinity));
		if (at >= check.bytes(target, 'target').length) return 0;
		const piece = this.subarray(check.integer(start, 'sourceStart', 0, this.length), Math.min(end, start + target.length - at));
		target.set(piece, at);
		return piece.length;
	}

	/** A letter that does not fit is left out whole. */
	write(text, ...rest) {
		const [encoding, at = 0, length = this.length] = withEncoding(rest);
		const bytes = encode(check.typed(text, 'string', 'string'), encoding);
		let count = Math.min(bytes.length, this.length - check.integer(at, 'offset', 0, this.length), check.integer(length, 'length', 0, this.length));
		if (findEncoding(encoding) === utf16le) count &= ~1;
		if (encodingOf(encoding || undefined) === findEncoding('utf8')) while (count > 0 && (bytes[count] & 0xc0) === 0x80) count--;
		this.set(bytes.subarray(0, count), at);
		return count;
	}
}

const NUMBERS = { Int8: 1, UInt8: 1, Int16: 2, UInt16: 2, Int32: 4, UInt32: 4, BigInt64: 8, BigUInt64: 8, Float: 4, Double: 8 };
const viewOf = (bytes, at, size) => new DataView(bytes.buffer, bytes.byteOffset + check.integer(at, 'offset', 0, bytes.length - size), size);

function fitting(value, name, size) {
	if (!name.includes('Int')) return value;
	const [least, beyond] = name.includes('UInt') ? [0, 256 ** size] : [-(256 ** size) / 2, 256 ** size / 2];
	if (value < least || value >= beyond) throw check.outOfRange('value', `>= ${least} and < ${beyond}`, value);
	return value;
}

function define(name, read, write) {
	for (const spelling of [name, name.replace('UInt', 'Uint')]) Object.assign(Buffer.prototype, { [`read${spelling}`]: read, [`write${spelling}`]: write });
}

for (const [name, size] of Object.entries(NUMBERS)) {
	const type = name.includes('Int') ? name.replace('UInt', 'Uint') : `Float${size * 8}`;
	for (const order of size === 1 ? [''] : ['LE', 'BE']) {
		define(name + order, function (at = 0) {
			return viewOf(this, at, size)[`get${type}`](0, order === 'LE');
		}, function (value, at = 0) {
			viewOf(this, at, size)[`set${type}`](0, fitting(value, name, size), order === 'LE');
			return at + size;
		});
	}
}

// Numbers of one to six bytes.
for (const name of ['IntLE', 'IntBE', 'UIntLE', 'UIntBE']) {
	const placesOf = (bytes, at, size) => {
		check.integer(at, 'offset', 0, bytes.length - check.integer(size, 'byteLength', 1, 6));
		return Array.from({ length: size }, (_, power) => (name.endsWith('LE') ? at + power : at + size - 1 - power));
	};
	define(name, function (at, size) {
		const value = placesOf(this, at, size).reduce((sum, place, power) => sum + this[place] * 256 ** power, 0);
		return name.startsWith('Int') && value >= 256 ** size / 2 ? value - 256 ** size : value;
	}, function (value, at, size) {
		placesOf(this, at, size).forEach((place, power) => (this[place] = Math.floor(Math.trunc(fitting(value, name, size)) / 256 ** power)));
		return at + size;
	});
}

/** Older packages call Buffer as a function, and copy its members by `for … in`. */
function Callable(value, encodingOrOffset, length) {
	const bytes = typeof value === 'number' || value === undefined ? sized(value ?? 0) : Buffer.from(value, encodingOrOffset, length);
	return new.target ? Object.setPrototypeOf(bytes, new.target.prototype) : bytes;
}
for (const name of Object.getOwnPropertyNames(Buffer)) if (typeof Buffer[name] === 'function') Callable[name] = Buffer[name];
Object.setPrototypeOf(Callable, Uint8Array);
Object.defineProperties(Callable, { name: { value: 'Buffer' }, prototype: { value: Buffer.prototype }, [Symbol.species]: { value: Buffer } });
Buffer.prototype.constructor = Callable;

module.exports = { Buffer: Callable, Blob: require('web/blob').Blob, atob, btoa };
