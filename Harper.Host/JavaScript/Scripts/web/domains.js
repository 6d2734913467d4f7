// Turns the host of a URL into ASCII. The tables of Unicode are large, and most hosts do not need them.
const toASCII = (name, options) => (/[^ -~]|xn--/i.test(name) ? require('packages/domains').toASCII(name, options) : name.toLowerCase());

module.exports = { toASCII };
