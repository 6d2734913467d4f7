// The classes of other applications. Each runs in its own application's isolates, so here a stand-in passes calls of its static methods on: see NeighbourCalls.cs.
const { noteDigits } = require('harper/digits');
const { databases } = require('harper/databases');
const { HarperError } = require('harper/errors');
const { logger } = require('harper/logger');
const { classes } = require('harper/paths');
const { Results } = require('harper/results');
const { RequestTarget } = require('harper/target');
const { contextOf, openTransaction, transact, wishesOf } = require('harper/transactions');
const { beginCall, currentAsker } = require('harper/turns');
const { encode, encodeAnswer, decode } = require('harper/values');
const { unreadBlobs } = require('web/blob');
const { Headers } = require('web/headers');

const isContext = (value) => typeof (value?.getContext ?? value?.transaction?.getContext) === 'function';

async function ask(path, method, given) {
	const context = contextOf(given.length > 1 && isContext(given.at(-1)) ? given.pop() : undefined);
	const url = given[0] instanceof RequestTarget ? given[0].url : undefined;
	const values = url === undefined ? given : given.with(0, { ...given[0], parseError: undefined });
	await Promise.all([values, ...values].map(unreadBlobs));
	const { result } = decode(await host.askNeighbour(path, encode({ method, url, values, user: context.user, wishes: wishesOf(context) }), currentAsker()));
	openTransaction(context)?.resetReadSnapshot();
	return result;
}

function standIn({ path, name, database, table }) {
	const Class = Object.defineProperty(class {}, 'name', { value: name });
	const { tableName, databaseName, primaryKey, attributes } = (table && databases[database]?.[table]) ?? {};
	for (const method of ['get', 'post', 'put', 'patch', 'create', 'delete', 'invalidate']) Class[method] = (...given) => ask(path, method, given);
	Class.search = (...given) => Results.of(function* (now) {
		if (now) throw new TypeError(`${name} belongs to another application: read its search with "for await"`);
		yield ask(path, 'search', [...given]);
	});
	return [path, Object.assign(Class, { tableName, databaseName, primaryKey, attributes })];
}

/** What the calling code has removed from its client's query must not come back from the URL. */
function targetWith(url, fields) {
	const target = new RequestTarget(url);
	for (const name of Object.keys(target)) if (name !== 'parseError') delete target[name];
	return Object.assign(target, fields);
}

async function answer(id, path, question, asker) {
	const call = beginCall(id, `Another application's call of /${path}`, undefined, asker);
	try {
		const { method, url, values, user, wishes } = decode(question);
		noteDigits(call.work, question);
		if (url !== undefined) values[0] = targetWith(url, values[0]);
		call.reply(200, 0, await transact({ user, ...wishes, headers: new Headers(), responseHeaders: new Headers() }, async () => {
			const returned = await classes.get(path)[method](...values);
			const result = returned?.[Symbol.asyncIterator] ? await Array.fromAsync(returned) : returned;
			await Promise.all([[result], result].map(unreadBlobs));
			return encodeAnswer({ result });
		}));
	} catch (error) {
		const status = Number.isInteger(error?.statusCode) && error.statusCode >= 400 && error.statusCode <= 599 ? error.statusCode : 500;
		logger[status >= 500 ? 'error' : 'debug'](`${call.work.name}:`, error);
		call.refuse(new HarperError(status, String(error?.message ?? error)));
	}
}

module.exports = { standIns: () => JSON.parse(host.neighbours()).map(standIn), answer };
