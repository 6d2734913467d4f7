// Texts as bytes and back.
function bytesOf(value) {
	if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
	return value instanceof ArrayBuffer ? new Uint8Array(value) : host.toUtf8(String(value));
}

function onlyBytes(value) {
	if (!ArrayBuffer.isView(value) && !(value instanceof ArrayBuffer)) throw new TypeError('Bytes are needed here: an ArrayBuffer, a typed array or a DataView');
	return bytesOf(value);
}

function joinBytes(pieces) {
	const whole = new Uint8Array(pieces.reduce((length, piece) => length + piece.length, 0));
	pieces.reduce((at, piece) => (whole.set(piece, at), at + piece.length), 0);
	return whole;
}

function fromCodes(codes) {
	let text = '';
	for (let at = 0; at < codes.length; at += 8192) text += String.fromCharCode(...codes.subarray(at, at + 8192));
	return text;
}

const toCodes = (text, Codes = Uint8Array) => new Codes(text.length).map((zero, at) => text.charCodeAt(at));

/** Where the last whole letter of UTF-8 ends. */
function wholeLength(bytes) {
	for (let back = 1; back <= 3; back++) {
		const byte = bytes[bytes.length - back];
		if (byte >= 0xc0) return back < Math.clz32(~byte << 24) ? bytes.length - back : bytes.length;
		if (!(byte >= 0x80)) break;
	}
	return bytes.length;
}

class TextEncoder {
	encoding = 'utf-8';

	encode(text = '') {
		return host.toUtf8(String(text));
	}

	encodeInto(text, into) {
		const fitting = this.encode(text).subarray(0, into.length);
		const whole = fitting.subarray(0, wholeLength(fitting));
		into.set(whole);
		return { read: host.fromUtf8(whole).length, written: whole.length };
	}
}

class TextDecoder {
	#rest;
	#hasBegun = false;
	encoding = 'utf-8';

	constructor(label = 'utf-8', { fatal = false, ignoreBOM = false } = {}) {
		if (!/^utf-?8$/i.test(label)) throw new RangeError(`TextDecoder reads UTF-8 only, not ${label}`);
		Object.assign(this, { fatal, ignoreBOM });
	}

	decode(input = new Uint8Array(), { stream = false } = {}) {
		const isFirst = !this.#hasBegun;
		const bytes = this.#rest ? joinBytes([this.#rest, onlyBytes(input)]) : onlyBytes(input);
		const whole = stream ? bytes.subarray(0, wholeLength(bytes)) : bytes;
		this.#rest = stream ? bytes.slice(whole.length) : undefined;
		this.#hasBegun = stream && (!isFirst || whole.length > 0);
		const text = host.fromUtf8(whole);
		if (this.fatal && !host.sameBytes(host.toUtf8(text), whole)) throw new TypeError('The bytes are not UTF-8');
		return isFirst && !this.ignoreBOM ? text.replace(/^\ufeff/, '') : text;
	}
}

function btoa(text) {
	if (/[^\0-\xff]/.test(text)) throw new DOMException('Invalid character', 'InvalidCharacterError');
	return toCodes(String(text)).toBase64();
}

function atob(text) {
	try {
		return fromCodes(Uint8Array.fromBase64(String(text)));
	} catch {
		throw new DOMException('Invalid character', 'InvalidCharacterError');
	}
}

module.exports = { bytesOf, onlyBytes, joinBytes, fromCodes, toCodes, TextEncoder, TextDecoder, btoa, atob };
