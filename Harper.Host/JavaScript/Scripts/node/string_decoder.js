// node:string_decoder: holds back the bytes of a letter until all of them have come. It is a function, because older packages call it without `new`.
const check = require('checks');
const { Buffer } = require('node/buffer');

const NAMES = { 'utf-8': 'utf8', 'ucs2': 'utf16le', 'ucs-2': 'utf16le', 'utf-16le': 'utf16le', 'binary': 'latin1' };
const HELD = Symbol('held');

/** How many bytes at the end begin something that is not whole. */
function unfinished(bytes, encoding) {
	if (encoding.startsWith('base64')) return bytes.length % 3;
	if (encoding === 'utf16le') return (bytes.length % 2) + (bytes[bytes.length - (bytes.length % 2) - 1] >> 2 === 0b110110 ? 2 : 0);
	for (let count = 1; encoding === 'utf8' && count <= Math.min(3, bytes.length); count++) {
		const ones = Math.clz32(~bytes[bytes.length - count] << 24);
		if (ones !== 1) return ones > count && ones <= 4 ? count : 0;
	}
	return 0;
}

function StringDecoder(encoding) {
	const name = String(encoding ?? 'utf8').toLowerCase();
	if (!Buffer.isEncoding(name)) throw check.failure(TypeError, 'ERR_UNKNOWN_ENCODING', `Unknown encoding: ${encoding}`);
	Object.assign(this, { encoding: NAMES[name] ?? name, [HELD]: Buffer.alloc(0) });
}

Object.assign(StringDecoder.prototype, {
	encoding: 'utf8',
	write(piece) {
		if (typeof piece === 'string') return piece;
		const bytes = Buffer.concat([this[HELD], new Uint8Array(piece.buffer, piece.byteOffset, piece.byteLength)]);
		const whole = bytes.length - unfinished(bytes, this.encoding);
		this[HELD] = bytes.subarray(whole);
		return Buffer.prototype.toString.call(bytes.subarray(0, whole), this.encoding);
	},
	end(piece) {
		const text = (piece === undefined ? '' : this.write(piece)) + this[HELD].toString(this.encoding);
		this[HELD] = Buffer.alloc(0);
		return text;
	},
});

module.exports = { StringDecoder };
