// The streams of the web.
module.exports = require('packages/web-streams');
