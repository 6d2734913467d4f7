// node:stream/web.
module.exports = { ...require('web/readable-stream'), ...require('web/writable-stream') };
