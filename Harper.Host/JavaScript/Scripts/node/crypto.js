// node:crypto: digests, chance and keys from passwords. See ByteCalls.cs.
const { Buffer } = require('node/buffer');
const { callbackify } = require('node/util');
const { crypto } = require('web/crypto');
const { bytesOf, joinBytes } = require('web/text');

const bufferOf = (bytes) => Buffer.from(bytes.buffer);

/** A missing secret must fail, not become the text 'undefined'. */
const given = (data, encoding) => (ArrayBuffer.isView(data) ? bytesOf(data).slice() : Buffer.from(data, encoding));

function digester(compute) {
	const pieces = [];
	return {
		update(data, encoding) {
			pieces.push(given(data, encoding));
			return this;
		},
		digest(encoding) {
			const digest = bufferOf(compute(joinBytes(pieces)));
			return encoding ? digest.toString(encoding) : digest;
		},
	};
}

const createHash = (algorithm) => digester((data) => host.digest(algorithm, data));
const pbkdf2Sync = (password, salt, iterations, length, algorithm) => bufferOf(host.pbkdf2(given(password), given(salt), iterations, length, algorithm));
const randomBytes = (length, callback) => (callback ? callbackify(randomBytes)(length, callback) : bufferOf(host.random(length)));

function randomInt(least, beyond) {
	if (beyond === undefined) [least, beyond] = [0, least];
	// Of 128 random bits, the remainder favours no number measurably.
	return least + Number(BigInt(`0x${host.random(16).toHex()}`) % BigInt(beyond - least));
}

module.exports = {
	...crypto, createHash, pbkdf2Sync, randomBytes, randomInt,
	webcrypto: crypto,
	pbkdf2: callbackify(pbkdf2Sync),
	hash: (algorithm, data, encoding = 'hex') => createHash(algorithm).update(data).digest(encoding),
	createHmac: (algorithm, key) => digester((data) => host.hmac(algorithm, given(key), data)),
	timingSafeEqual: (one, other) => host.sameBytes(given(one), given(other)),
};
