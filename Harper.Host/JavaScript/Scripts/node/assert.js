// node:assert. It passes and throws as in Node.js; the messages that it makes up are its own.
const { isDeepEqual, isLooselyEqual } = require('equality');
const { inspect } = require('inspect');

class AssertionError extends Error {
	constructor({ message, actual, expected, operator }) {
		super(message ?? `Expected ${inspect(actual)} ${operator} ${inspect(expected)}`);
		Object.assign(this, { name: 'AssertionError', code: 'ERR_ASSERTION', generatedMessage: message === undefined, actual, expected, operator });
	}
}

function failure(message, actual, expected, operator) {
	return message instanceof Error ? message : new AssertionError({ message, actual, expected, operator });
}

const comparing = (operator, holds) => (actual, expected, message) => {
	if (!holds(actual, expected)) throw failure(message, actual, expected, operator);
};

function ok(value, message) {
	if (!value) throw failure(message, value, true, '==');
}

function fits(error, expected) {
	if (expected instanceof RegExp) return expected.test(String(error));
	if (typeof expected === 'function') {
		if (expected.prototype && error instanceof expected) return true;
		return expected !== Error && !(expected.prototype instanceof Error) && expected.call({}, error) === true;
	}
	const names = [...Object.keys(expected), ...(expected instanceof Error ? ['name', 'message'] : [])];
	return names.every((name) => name in Object(error)
		&& (expected[name] instanceof RegExp && typeof error[name] === 'string' ? expected[name].test(error[name]) : isDeepEqual(error[name], expected[name], true)));
}

/** @param {unknown[]} caught what was thrown; empty if nothing was */
function judge(operator, caught, expected, message) {
	if (typeof expected === 'string') [expected, message] = [undefined, expected];
	const isWanted = operator === 'throws' || operator === 'rejects';
	const isExpected = caught.length > 0 && (expected === undefined || fits(caught[0], expected));
	if (isWanted === isExpected && (isWanted || caught.length === 0)) return;
	throw isWanted || isExpected ? failure(message, caught[0], expected, operator) : caught[0];
}

const ofCall = (operator) => (call, expected, message) => {
	require('checks').typed(call, 'fn', 'function');
	const caught = [];
	try {
		call();
	} catch (error) {
		caught.push(error);
	}
	judge(operator, caught, expected, message);
};

const ofPromise = (operator) => async (work, expected, message) =>
	judge(operator, await (typeof work === 'function' ? work() : work).then(() => [], (error) => [error]), expected, message);

const common = {
	AssertionError, ok,
	strictEqual: comparing('strictEqual', Object.is),
	notStrictEqual: comparing('notStrictEqual', (one, other) => !Object.is(one, other)),
	deepStrictEqual: comparing('deepStrictEqual', (one, other) => isDeepEqual(one, other, true)),
	notDeepStrictEqual: comparing('notDeepStrictEqual', (one, other) => !isDeepEqual(one, other, true)),
	match: comparing('match', (text, pattern) => typeof text === 'string' && pattern.test(text)),
	doesNotMatch: comparing('doesNotMatch', (text, pattern) => typeof text === 'string' && !pattern.test(text)),
	throws: ofCall('throws'),
	doesNotThrow: ofCall('doesNotThrow'),
	rejects: ofPromise('rejects'),
	doesNotReject: ofPromise('doesNotReject'),
	ifError: (value) => comparing('ifError', () => value === undefined || value === null)(value, null),
	fail(message = 'Failed') { throw failure(message, undefined, undefined, 'fail'); },
};

const strict = Object.assign((value, message) => ok(value, message), common, {
	equal: common.strictEqual, notEqual: common.notStrictEqual, deepEqual: common.deepStrictEqual, notDeepEqual: common.notDeepStrictEqual,
});

module.exports = Object.assign((value, message) => ok(value, message), common, {
	strict: Object.assign(strict, { strict }),
	equal: comparing('==', isLooselyEqual),
	notEqual: comparing('!=', (one, other) => !isLooselyEqual(one, other)),
	deepEqual: comparing('deepEqual', (one, other) => isDeepEqual(one, other, false)),
	notDeepEqual: comparing('notDeepEqual', (one, other) => !isDeepEqual(one, other, false)),
});
