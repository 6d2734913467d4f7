// node:stream/consumers.
const { Buffer } = require('node/buffer');
const { Blob, readAll } = require('web/blob');

const buffer = async (stream) => Buffer.from(await readAll(stream));
const text = async (stream) => (await buffer(stream)).toString();

module.exports = {
	buffer, text,
	json: async (stream) => JSON.parse(await text(stream)),
	arrayBuffer: async (stream) => Uint8Array.from(await buffer(stream)).buffer,
	blob: async (stream) => new Blob([await buffer(stream)]),
};
