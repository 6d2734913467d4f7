// node:timers.
const { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate } = require('web/timers');

module.exports = { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate };
