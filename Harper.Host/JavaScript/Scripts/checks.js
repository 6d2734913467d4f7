// Checks of arguments, which fail as those of Node.js do.
/** @type {(Kind: ErrorConstructor, code: string, message: string) => Error} */
const failure = (Kind, code, message) => Object.assign(new Kind(message), { code });

/** @type {(name: string, wanted: string) => Error} */
const wrongType = (name, wanted) => failure(TypeError, 'ERR_INVALID_ARG_TYPE', `The "${name}" argument must be ${wanted}`);

/** @type {(name: string, wanted: string, value: unknown) => Error} */
const outOfRange = (name, wanted, value) =>
	failure(RangeError, 'ERR_OUT_OF_RANGE', `The value of "${name}" is out of range. It must be ${wanted}. Received ${value}`);

/** @type {<Value>(value: Value, name: string, type: string) => Value} */
function typed(value, name, type) {
	const actual = typeof value;
	if (actual !== type) throw wrongType(name, `of type ${type}`);
	return value;
}

/** @type {(value: number, name: string, least: number, most: number) => number} */
function number(value, name, least, most) {
	if (!(typed(value, name, 'number') >= least && value <= most)) throw outOfRange(name, `>= ${least} and <= ${most}`, value);
	return value;
}

/** @type {(value: number, name: string, least?: number, most?: number) => number} */
function integer(value, name, least = 0, most = Number.MAX_SAFE_INTEGER) {
	if (!Number.isInteger(number(value, name, least, most))) throw outOfRange(name, 'an integer', value);
	return value;
}

/** @type {(value: unknown, name: string) => Uint8Array} */
function bytes(value, name) {
	if (!(value instanceof Uint8Array)) throw wrongType(name, 'an instance of Buffer or Uint8Array');
	return value;
}

/** @type {(signal: { reason: unknown }) => Error} */
const aborted = (signal) => Object.assign(new Error('The operation was aborted', { cause: signal.reason }), { name: 'AbortError', code: 'ABORT_ERR' });

module.exports = { failure, wrongType, outOfRange, typed, number, integer, bytes, aborted };
