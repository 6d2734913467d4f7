// `server`.
const { contentTypes, warn } = require('harper/declarations');
const { HarperError, absent } = require('harper/errors');
const { checkedTransaction, contextOf, wishesOf } = require('harper/transactions');
const { decode, encodeOperation } = require('harper/values');

const WRITES = ['insert', 'update', 'upsert', 'delete', 'transaction', 'sql'];

const handlers = [];
const textOf = (value) => (value == null ? undefined : String(value));
const userNamed = (name) => JSON.parse(host.user(String(name)) ?? 'null') ?? undefined;

async function authenticateUser(name, password) {
	if (!(await host.verify(String(name), String(password ?? '')))) throw new HarperError(401, 'Login failed');
	return userNamed(name);
}

const hasWritten = (answer) => ['inserted_hashes', 'update_hashes', 'upserted_hashes', 'deleted_hashes', 'published_hashes']
	.some((name) => answer?.[name]?.length > 0) || Boolean(answer?.results?.some(hasWritten));

/** An operation commits by itself, so transaction.checked must know that it cannot take it back. */
function noteWrites(body, running) {
	// A failure of the node leaves open whether it has written.
	const isInDoubt = (status) => status >= 500 && (body.operation !== 'sql' || /\b(insert|update|delete)\b/i.test(body.sql));
	checkedTransaction()?.operations.push(
		running.then(([status, answer]) => hasWritten(answer) || isInDoubt(status), (error) => isInDoubt(error.statusCode ?? 500)));
}

const server = {
	hostname: host.facts.hostname,
	workerIndex: host.facts.isolate,
	workerCount: host.facts.isolates,
	resources: require('harper/paths').resources,

	get nodes() {
		const records = require('harper/databases').databases.system.hdb_nodes.search({ select: ['name', 'url', 'shard'] });
		return [...records].filter(({ name }) => name !== server.hostname);
	},

	get shards() {
		const records = require('harper/databases').databases.system.hdb_nodes.search({ select: ['name', 'url', 'shard'] });
		return Map.groupBy(records.filter(({ shard }) => shard != null), ({ shard }) => shard);
	},

	async operation(body, given, authorize) {
		const context = contextOf(given);
		const wished = WRITES.includes(body?.operation) && wishesOf(context) ? { ...wishesOf(context), ...body } : body;
		const user = authorize ? require('harper/resource').nameOf(context.user) : undefined;
		const running = Promise.resolve(host.operation(encodeOperation(wished), user)).then(decode);
		if (WRITES.includes(body?.operation)) noteWrites(body, running);
		const [status, answer] = await running;
		context.transaction?.resetReadSnapshot();
		if (status >= 400) throw new HarperError(status, String(answer.error));
		return answer;
	},

	authenticateUser,

	async getUser(name, ...password) {
		return password.length > 0 ? authenticateUser(name, password[0]) : userNamed(name);
	},

	recordAnalytics(value, metric, path, method, type) {
		host.record(typeof value === 'boolean' ? value : Number(value), String(metric), textOf(path), textOf(method), textOf(type));
	},

	/** Adds a handler for the paths that nothing else serves. One that must run first may guard something, so it is refused and not run later. */
	http(handler, options) {
		if (options?.runFirst || options?.port || options?.securePort) absent('server.http with runFirst or a port')();
		handlers.push(handler);
	},

	ws: absent('server.ws'),
	socket: absent('server.socket'),
	upgrade: absent('server.upgrade'),
	contentTypes,
};

// One application shall not decide who logs in to all others, so the node never asks a replacement.
for (const name of ['getUser', 'authenticateUser']) {
	let current = server[name];
	const set = (replacement) => {
		warn(`the replacement of server.${name} serves this application's own calls only: a log-in is checked against the node's users`);
		current = replacement;
	};
	Object.defineProperty(server, name, { get: () => current, set });
}

function handle(request, at = 0) {
	return at < handlers.length ? handlers[at](request, (passed = request) => handle(passed, at + 1)) : { status: 404, headers: new Headers(), body: 'Not found\n' };
}

module.exports = { server, userNamed, handlers, handle };
