// node:crypto: digests, chance and keys from passwords. See ByteCalls.cs.
const check = require('checks');
const { Buffer } = require('node/buffer');
const { callbackify } = require('node/util');
const { crypto } = require('web/crypto');
const { bytesOf, joinBytes } = require('web/text');

const bufferOf = (bytes) => Buffer.from(bytes.buffer);

/** A missing secret must fail, not become the text 'undefined'. */
const given = (data, encoding) => (ArrayBuffer.isView(data) || data instanceof ArrayBuffer ? bytesOf(data).slice() : Buffer.from(check.typed(data, 'data', 'string'), encoding));

function digester(compute, earlier = []) {
	let pieces = [...earlier];
	const open = () => {
		if (!pieces) throw check.failure(Error, 'ERR_CRYPTO_HASH_FINALIZED', 'Digest already called');
		return pieces;
	};
	return {
		copy: () => digester(compute, open()),
		update(data, encoding) {
			open().push(given(data, encoding));
			return this;
		},
		digest(encoding) {
			const digest = bufferOf(compute(joinBytes(open())));
			pieces = undefined;
			return Buffer.isEncoding(encoding) ? digest.toString(encoding) : digest;
		},
	};
}

function known(algorithm) {
	if (!/^(md5|sha-?(1|256|384|512)|sha3-(256|384|512))$/i.test(check.typed(algorithm, 'algorithm', 'string'))) throw new Error(`Digest method not supported: ${algorithm}`);
	return algorithm;
}

const createHash = (algorithm) => digester(host.digest.bind(null, known(algorithm)));
const createHmac = (algorithm, key, options) => digester(host.hmac.bind(null, known(algorithm), given(key, options?.encoding)));
const randomBytes = (length, callback) => (callback ? callbackify(randomBytes)(length, callback) : bufferOf(host.random(Math.trunc(check.number(length, 'size', 0, 2 ** 31 - 1)))));

function pbkdf2Sync(password, salt, iterations, length, algorithm) {
	const [rounds, size] = [check.integer(iterations, 'iterations', 1), check.integer(length, 'keylen')];
	return bufferOf(host.pbkdf2(given(password), given(salt), rounds, size, known(algorithm)));
}

function randomInt(...values) {
	if (typeof values.at(-1) === 'function') return callbackify(randomInt)(...values);
	const [least, beyond] = values[1] === undefined ? [0, values[0]] : values;
	if (![least, beyond].every(Number.isSafeInteger)) throw check.wrongType('min" and "max', 'a safe integer');
	// Of 128 random bits, the remainder favours no number measurably.
	return least + Number(BigInt(`0x${host.random(16).toHex()}`) % BigInt(check.integer(beyond - least, 'max - min', 1, 2 ** 48 - 1)));
}

function timingSafeEqual(...both) {
	if (both.some((bytes) => typeof bytes === 'string')) throw check.wrongType('buf1" and "buf2', 'bytes');
	const [one, other] = [given(both[0]), given(both[1])];
	if (one.length !== other.length) throw check.failure(RangeError, 'ERR_CRYPTO_TIMING_SAFE_EQUAL_LENGTH', 'Input buffers must have the same byte length');
	return host.sameBytes(one, other);
}

module.exports = {
	...crypto, createHash, createHmac, pbkdf2Sync, randomBytes, randomInt, timingSafeEqual,
	webcrypto: crypto,
	createECDH: (curve) => require('key-exchange').createECDH(curve),
	pbkdf2: callbackify(pbkdf2Sync),
	hash: (algorithm, data, encoding = 'hex') => createHash(algorithm).update(data).digest(encoding),
};
