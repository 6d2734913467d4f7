// The global `crypto`: chance and digests.
const { bytesOf, onlyBytes } = require('web/text');

module.exports.crypto = {
	randomUUID: () => host.uuid(),
	getRandomValues(array) {
		if (!/^(Big)?(Int|Uint)/.test(array?.[Symbol.toStringTag])) throw new DOMException('The array must hold integers', 'TypeMismatchError');
		bytesOf(array).set(host.random(array.byteLength));
		return array;
	},
	subtle: { digest: async (algorithm, data) => host.digest(algorithm.name ?? algorithm, onlyBytes(data)).buffer },
};
