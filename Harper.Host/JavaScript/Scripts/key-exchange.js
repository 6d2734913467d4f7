// createECDH of node:crypto: see CurveCalls.cs.
const check = require('checks');
const { Buffer } = require('node/buffer');

const CURVES = ['prime256v1', 'secp256k1', 'secp384r1', 'secp521r1'];
const shown = (bytes, encoding) => (encoding ? Buffer.from(bytes).toString(encoding) : Buffer.from(bytes));

function createECDH(curve) {
	if (!CURVES.includes(curve)) throw check.failure(TypeError, 'ERR_CRYPTO_INVALID_CURVE', `Invalid EC curve name: the curves here are ${CURVES.join(', ')}`);
	let secret;
	const known = () => {
		if (!secret) throw check.failure(Error, 'ERR_CRYPTO_OPERATION_FAILED', 'There is no key yet: call generateKeys or setPrivateKey first');
		return secret;
	};
	return {
		generateKeys(encoding, format) {
			secret = host.curveSecret(curve);
			return this.getPublicKey(encoding, format);
		},
		setPrivateKey(key, encoding) {
			const given = Buffer.from(key, encoding);
			host.curvePoint(curve, given, false);
			secret = given;
			return this;
		},
		getPrivateKey: (encoding) => shown(known(), encoding),
		getPublicKey: (encoding, format) => shown(host.curvePoint(curve, known(), format === 'compressed'), encoding),
		computeSecret: (key, keyEncoding, encoding) => shown(host.curveShared(curve, known(), Buffer.from(key, keyEncoding ?? undefined)), encoding),
	};
}

module.exports = { createECDH };
