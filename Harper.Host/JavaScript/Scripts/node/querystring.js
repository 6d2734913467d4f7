// node:querystring.
const { unescape } = require('web/search-params');

function parse(text, separator, equals) {
	const values = Object.create(null);
	for (const part of (text ?? '').split(separator ?? '&').filter(Boolean)) {
		const [first, ...rest] = part.replaceAll('+', ' ').split(equals ?? '=');
		const [name, value] = [first, rest.join(equals ?? '=')].map(unescape);
		values[name] = name in values ? [values[name], value].flat() : value;
	}
	return values;
}

function stringify(values, separator, equals) {
	const pair = (name, value) => [name, typeof value === 'object' ? '' : (value ?? '')].map(encodeURIComponent).join(equals ?? '=');
	return Object.entries(values ?? {}).flatMap(([name, some]) => [some].flat().map((value) => pair(name, value))).join(separator ?? '&');
}

module.exports = { parse, stringify, decode: parse, encode: stringify, escape: encodeURIComponent, unescape };
