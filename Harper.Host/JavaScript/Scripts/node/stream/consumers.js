// node:stream/consumers.
const { Buffer } = require('node/buffer');
const { Blob, readAll } = require('web/blob');
const { TextDecoder } = require('web/text');

const buffer = async (stream) => Buffer.from(await readAll(stream));
const text = async (stream) => new TextDecoder().decode(await buffer(stream));

module.exports = {
	buffer, text,
	json: async (stream) => JSON.parse(await text(stream)),
	arrayBuffer: async (stream) => Uint8Array.from(await buffer(stream)).buffer,
	blob: async (stream) => new Blob([await buffer(stream)]),
};
