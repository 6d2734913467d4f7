// node:module.
module.exports.createRequire = (from) => require('modules').createRequire(String(from).startsWith('file:') ? require('node/url').fileURLToPath(from) : from);
