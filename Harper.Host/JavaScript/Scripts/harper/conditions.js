// If-Match and its kin hold for all writes of their request, whichever class or transaction makes them. The host judges them in the commit.
const { ADMITTED } = require('harper/resource');
const { currentScope } = require('harper/turns');
const { encode } = require('harper/values');

const CONDITION = /^if-(match|none-match|unmodified-since)$/i;

/**
 * The requests that have conditions, by their work.
 * @type {WeakMap<object, { id: number, context: any, store: any, isJudgedByCode: boolean }>}
 */
const requests = new WeakMap();

/**
 * Notes a request that writes under conditions.
 * @param {object} work
 * @param {number} id the number of its call
 * @param {string[]} head its method, URL and headers
 * @param {any} context
 * @param {any} store the table of its class, if that has one
 */
function noteConditions(work, id, head, context, store) {
	if (context.method === 'GET' || context.method === 'CONNECT' || !head.some((line) => CONDITION.test(line))) return;
	const request = { id, context, store, isJudgedByCode: false };
	const { headers } = context;
	const get = headers.get.bind(headers);
	// Code that asks for such a header has tags of its own, which the table's would never match.
	Object.defineProperty(headers, 'get', {
		value(/** @type {string} */ name) {
			request.isJudgedByCode ||= CONDITION.test(name);
			return get(name);
		},
	});
	requests.set(work, request);
}

/**
 * Called before each write. The conditions speak of the record that the URL names. For a class without a table that is the first one written under its key.
 * @param {{ id: number }} transaction
 * @param {any} store the table that is written
 * @param {unknown} key the key that is written
 * @param {boolean} isInherited the write is that of the class's own table, by `super`
 */
function guard(transaction, store, key, isInherited) {
	const request = requests.get(currentScope()?.work);
	const admitted = request?.context[ADMITTED];
	if (!request || admitted?.target.id == null || admitted.target.isCollection || (request.isJudgedByCode && !isInherited)) return;
	if (!request.store && String(key) !== String(admitted.target.id)) return;
	const { database, name } = request.store ?? store;
	host.guard(transaction.id, database, name, admitted.reader, encode(request.store ? admitted.target.id : key), request.id);
}

module.exports = { noteConditions, guard };
