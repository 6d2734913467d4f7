// JavaScript rounds a whole number beyond 2^53. Code gets it so, because a BigInt would break its sums, and the digits come back when it passes the number on.
const { HarperError } = require('harper/errors');
const { currentScope } = require('harper/turns');

const { parse, rawJSON } = JSON;

/** A connection keeps the digits of its latest messages. */
const MOST_OF_CONNECTION = 10_000;

/** Notes the digits of the long numbers in a client's JSON. Null stands for a number to which several were rounded. */
function noteDigits(work, text) {
	if (!/(^|[[,:])\s*-?\d{16}/.test(text)) return;
	const digits = (work.digits ??= new Map());
	for (const oldest = digits.keys(); digits.size > MOST_OF_CONNECTION;) digits.delete(oldest.next().value);
	parse(text, (name, value, { source }) => {
		if (Math.abs(typeof value === 'number' && value) > Number.MAX_SAFE_INTEGER && /^-?\d+$/.test(source))
			digits.set(value, digits.has(value) && digits.get(value) !== source ? null : source);
		return value;
	});
}

/**
 * A number for JSON.stringify, with the digits that the client has sent for it.
 * @param isWritten the number is for a write or a query, which must not guess
 */
function asSent(number, isWritten) {
	const sent = Math.abs(number) > Number.MAX_SAFE_INTEGER ? currentScope()?.work?.digits?.get(number) : undefined;
	if (sent === null && isWritten) throw new HarperError(400, `Several numbers of the request are ${number} in JavaScript: send them as texts`);
	return sent ? rawJSON(sent) : number;
}

module.exports = { noteDigits, asSent };
