// node:zlib, for whole contents: see ByteCalls.cs.
const { Buffer } = require('node/buffer');
const { callbackify } = require('node/util');
const { bytesOf } = require('web/text');

for (const [packs, unpacks] of [['gzip', 'gunzip'], ['deflate', 'inflate'], ['deflateRaw', 'inflateRaw'], ['brotliCompress', 'brotliDecompress']]) {
	for (const [name, convert] of [[packs, host.pack], [unpacks, host.unpack]]) {
		const call = (module.exports[`${name}Sync`] = (data) => Buffer.from(convert(packs, bytesOf(data)).buffer));
		module.exports[name] = callbackify(call);
	}
}
