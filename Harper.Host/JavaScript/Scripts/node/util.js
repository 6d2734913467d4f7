// node:util.
const check = require('checks');
const { inspect } = require('inspect');
const { TextEncoder, TextDecoder } = require('web/text');

/** The log shows more levels than Node.js does, because its reader cannot ask for the rest. */
const LOG_DEPTH = 4;
const PROMISIFIED = Symbol.for('nodejs.util.promisify.custom');

const plain = (value, depth) => (typeof value === 'string' ? value : inspect(value, { depth }));
const numeric = (convert) => (value) => inspect(typeof value === 'bigint' ? value : typeof value === 'symbol' ? NaN : convert(value));
const hasOwnText = (value) => typeof value?.toString === 'function' && !Function.prototype.toString.call(value.toString).includes('[native code]');
const FORMS = {
	s: (value) => (hasOwnText(value) || typeof value === 'function' ? String(value) : plain(value, 0)),
	d: numeric(Number), i: numeric(parseInt), f: numeric(parseFloat), j: JSON.stringify, o: (value) => inspect(value, { depth: 4 }), O: inspect, c: () => '',
};

function formatTo(depth, values) {
	const rest = values.slice(1);
	const first = typeof values[0] === 'string' && rest.length > 0
		? [values[0].replace(/%([sdifjoOc%])/g, (whole, form) => (form === '%' ? form : rest.length > 0 ? FORMS[form](rest.shift()) : whole))]
		: values.slice(0, 1);
	return [...first, ...rest].map((value) => plain(value, depth)).join(' ');
}

function promisify(call) {
	if (check.typed(call, 'original', 'function')[PROMISIFIED]) return call[PROMISIFIED];
	const timer = ['setTimeout', 'setImmediate'].find((name) => call === require('web/timers')[name]);
	if (timer) return require('node/timers/promises')[timer];
	return function (...values) {
		return new Promise((resolve, reject) => call.call(this, ...values, (error, result) => (error ? reject(error) : resolve(result))));
	};
}

const callbackify = (call) => function (...values) {
	const callback = check.typed(values.pop(), 'callback', 'function');
	const falsy = (reason) => Object.assign(check.failure(Error, 'ERR_FALSY_VALUE_REJECTION', 'Promise was rejected with falsy value'), { reason });
	Promise.try(() => call.apply(this, values)).then((result) => callback(null, result), (error) => callback(error || falsy(error)));
};

module.exports = {
	inspect, callbackify, TextEncoder, TextDecoder,
	format: (...values) => formatTo(2, values),
	promisify: Object.assign(promisify, { custom: PROMISIFIED }),
	inherits: (Class, Base) => void Object.setPrototypeOf(Object.assign(Class, { super_: Base }).prototype, Base.prototype),
	isDeepStrictEqual: (one, other) => require('equality').isDeepEqual(one, other, true),
	deprecate: (call) => call,
	[Symbol.for('harper.logLine')]: (values) => formatTo(LOG_DEPTH, values),
};
