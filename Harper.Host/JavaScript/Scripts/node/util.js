// node:util.
const { withPlaces } = require('harper/errors');
const { TextEncoder, TextDecoder } = require('web/text');

const [MAX_DEPTH, MAX_PARTS] = [4, 100];

function show(value, depth) {
	if (typeof value === 'string') return `'${value}'`;
	if (typeof value === 'function') return `[Function: ${value.name}]`;
	if (typeof value !== 'object' || value === null || value instanceof RegExp) return String(value);
	if (value instanceof Error) return withPlaces(value);
	if (value instanceof Date) return value.toJSON() ?? 'Invalid Date';
	if (depth > MAX_DEPTH) return '[Object]';
	const isList = Array.isArray(value) || value instanceof Set || value instanceof Map || value instanceof Uint8Array;
	const parts = Iterator.from(isList ? value : Object.keys(value)).take(MAX_PARTS + 1)
		.map((part, at) => (at === MAX_PARTS ? '…' : isList ? show(part, depth + 1) : `${part}: ${show(value[part], depth + 1)}`)).toArray().join(', ');
	return (isList ? '[' : '{') + (parts && ` ${parts} `) + (isList ? ']' : '}');
}

const inspect = Object.assign((value) => show(value, 0), { custom: Symbol.for('nodejs.util.inspect.custom') });
const plain = (value) => (typeof value === 'string' ? value : inspect(value));
const FORMS = { s: plain, d: Number, i: parseInt, f: parseFloat, j: JSON.stringify, o: inspect, O: inspect };

function format(first = '', ...rest) {
	if (typeof first === 'string' && rest.length > 0) first = first.replace(/%([sdifjoO%])/g, (whole, form) => (form === '%' ? form : rest.length > 0 ? FORMS[form](rest.shift()) : whole));
	return [first, ...rest].map(plain).join(' ');
}

function promisify(call) {
	if (call === require('web/timers').setTimeout) return require('node/timers/promises').setTimeout;
	return function (...values) {
		return new Promise((resolve, reject) => call.call(this, ...values, (error, result) => (error ? reject(error) : resolve(result))));
	};
}

const callbackify = (call) => (...values) => {
	const callback = values.pop();
	Promise.try(call, ...values).then((result) => callback(null, result), callback);
};

module.exports = {
	format, inspect, promisify, callbackify, TextEncoder, TextDecoder,
	inherits: (Class, Base) => void Object.setPrototypeOf(Class.prototype, Base.prototype),
	deprecate: (call) => call,
};
