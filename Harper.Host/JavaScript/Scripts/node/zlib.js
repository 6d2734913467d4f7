// node:zlib, for whole contents: see ByteCalls.cs.
const check = require('checks');
const { Buffer } = require('node/buffer');
const { callbackify } = require('node/util');
const { bytesOf, onlyBytes } = require('web/text');

const constants = {
	Z_NO_COMPRESSION: 0, Z_BEST_SPEED: 1, Z_BEST_COMPRESSION: 9, Z_DEFAULT_COMPRESSION: -1, Z_SYNC_FLUSH: 2, Z_FINISH: 4, BROTLI_OPERATION_FLUSH: 1,
};
const contentOf = (data) => (typeof data === 'string' ? bytesOf(data) : onlyBytes(data));
const staysOpen = (packing, finishFlush) => finishFlush === (packing === 'Brotli' ? constants.BROTLI_OPERATION_FLUSH : constants.Z_SYNC_FLUSH);

function pack(packing, bytes, { level = -1, finishFlush }) {
	return host.pack(packing, bytes, Math.trunc(check.number(level, 'options.level', -1, 9)), staysOpen(packing, finishFlush));
}

function unpack(packing, bytes, { maxOutputLength = Number.MAX_SAFE_INTEGER, finishFlush }) {
	try {
		return host.unpack(packing ?? (bytes[0] === 0x1f ? 'Gzip' : 'Zlib'), bytes, Math.trunc(maxOutputLength), staysOpen(packing, finishFlush));
	} catch (error) {
		throw Object.assign(error, { code: error.message.includes('is cut') ? 'Z_BUF_ERROR' : 'Z_DATA_ERROR' });
	}
}

function define(name, convert, packing) {
	const call = (data, options) => {
		const unserved = ['dictionary', 'info'].find((option) => options?.[option]);
		if (unserved) require('harper/errors').absent(`The option '${unserved}' of zlib`)();
		const result = convert(packing, contentOf(data), options ?? {});
		if (result && !(result.length > options?.maxOutputLength)) return Buffer.from(result.buffer);
		throw check.failure(RangeError, 'ERR_BUFFER_TOO_LARGE', `Cannot create a Buffer larger than ${options.maxOutputLength} bytes`);
	};
	Object.assign(module.exports, { [`${name}Sync`]: call, [name]: callbackify(call) });
}

module.exports = { constants };
for (const [packs, unpacks, packing] of [
	['gzip', 'gunzip', 'Gzip'], ['deflate', 'inflate', 'Zlib'], ['deflateRaw', 'inflateRaw', 'Deflate'], ['brotliCompress', 'brotliDecompress', 'Brotli'],
]) {
	define(packs, pack, packing);
	define(unpacks, unpack, packing);
}
define('unzip', unpack);
