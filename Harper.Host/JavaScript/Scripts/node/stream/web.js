// node:stream/web.
module.exports = { ...require('packages/web-streams'), ...require('web/text-streams') };
