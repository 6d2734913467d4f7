// node:querystring.
const { unescape } = require('web/search-params');

function parse(text, separator, equals, { maxKeys = 1000, decodeURIComponent: decode = unescape } = {}) {
	const values = Object.create(null);
	for (const part of (typeof text === 'string' ? text : '').split(separator || '&', maxKeys > 0 ? Math.min(maxKeys, 2 ** 31) : undefined).filter(Boolean)) {
		const [first, ...rest] = part.replaceAll('+', decode === unescape ? ' ' : '%20').split(equals || '=');
		const [name, value] = [first, rest.join(equals || '=')].map((each) => decode(each));
		values[name] = name in values ? [values[name], value].flat() : value;
	}
	return values;
}

function stringify(values, separator, equals, { encodeURIComponent: encode = encodeURIComponent } = {}) {
	const textOf = (value) => (['string', 'bigint', 'boolean'].includes(typeof value) || Number.isFinite(value) ? String(value) : '');
	const pair = (name, value) => encode(name) + (equals || '=') + encode(textOf(value));
	return Object.entries(typeof values === 'object' ? (values ?? {}) : {}).flatMap(([name, some]) => [some].flat().map((value) => pair(name, value))).join(separator || '&');
}

module.exports = { parse, stringify, decode: parse, encode: stringify, escape: encodeURIComponent, unescape };
