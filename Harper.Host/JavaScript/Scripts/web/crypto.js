// The global `crypto`: chance and digests.
const { bytesOf } = require('web/text');

module.exports.crypto = {
	randomUUID: () => host.uuid(),
	getRandomValues(array) {
		bytesOf(array).set(host.random(array.byteLength));
		return array;
	},
	subtle: { digest: async (algorithm, data) => host.digest(algorithm.name ?? algorithm, bytesOf(data)).buffer },
};
