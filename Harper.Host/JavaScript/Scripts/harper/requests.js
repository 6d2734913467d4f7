// One request: finds its target, asks the class whether the caller may, calls the method in a transaction, and replies.
const { answerOf, send, sendFailure } = require('harper/answers');
const { noteConditions } = require('harper/conditions');
const { RequestContext } = require('harper/context');
const { noteDigits } = require('harper/digits');
const { HarperError } = require('harper/errors');
const { Resource, LOAD, ADMITTED, isNewForm, missingMethod } = require('harper/resource');
const { classes } = require('harper/paths');
const { hasParameters, parametersOf } = require('harper/patterns');
const { contentTypes } = require('harper/declarations');
const { stores, define } = require('harper/databases');
const { reachesForbidden } = require('harper/rights');
const { handle } = require('harper/server');
const { CONNECTION, close, openConnection, eventsOf } = require('harper/streams');
const { Table, STORE } = require('harper/table');
const { RequestTarget } = require('harper/target');
const { Transaction } = require('harper/transactions');
const { beginCall, when } = require('harper/turns');
const { decode } = require('harper/values');
const { Buffer } = require('node/buffer');

const CHECKS = {
	GET: 'allowRead', QUERY: 'allowRead', CONNECT: 'allowRead', POST: 'allowCreate', PUT: 'allowUpdate', PATCH: 'allowUpdate', DELETE: 'allowDelete',
	PUBLISH: 'allowUpdate',
};
let isFirst = true;

const refusal = ({ user }) => (user ? new HarperError(403, 'Unauthorized access to resource') : new HarperError(401, 'Must login'));

function dataOf(body, context) {
	if (typeof body === 'string') return decode(body);
	if (body === null) return undefined;
	if (context.method === 'PUBLISH') return { contentType: context.headers.get('content-type') ?? 'application/octet-stream', data: Buffer.from(body.buffer) };
	const contentType = context.headers.get('content-type')?.split(';')[0].trim() ?? 'application/octet-stream';
	if (body.length === 0 && contentType === 'application/json') return undefined;
	const own = contentTypes.get(contentType.toLowerCase());
	if (own?.deserialize) return own.deserialize(Buffer.from(body.buffer));
	if (own && contentType === 'application/json') return JSON.parse(host.fromUtf8(body));
	const data = contentType.startsWith('text/') ? host.fromUtf8(body) : Buffer.from(body.buffer);
	return contentType === 'text/plain' ? data : { contentType, data };
}

function parseTarget(Class, url, context) {
	const target = new RequestTarget(url);
	if (hasParameters(context.handlerPath)) {
		const parameters = parametersOf(context.handlerPath, target.pathname);
		return Object.assign(target, parameters, { id: parameters.id === undefined ? null : Class.coerceId(parameters.id) });
	}
	const parsed = Class.directURLMapping ? url.slice(1) : Class.parsePath(target.pathname, context, target);
	if (parsed?.id === undefined) target.id = parsed ?? null;
	else Object.assign(target, parsed.query, { id: parsed.id, isCollection: parsed.isCollection });
	if (target.property && Class[STORE] && Class.parsePath === Resource.parsePath) takeWholeKey(Class, target, context);
	return target;
}

/** As for exported tables, an ending names an attribute only while no record has the whole as its key, and never in a write. */
function takeWholeKey(Class, target, context) {
	const store = Class[STORE];
	if (![null, 'Any', 'ID', 'String'].includes(store.keyType)) return;
	const id = Class.coerceId(decodeURIComponent(target.pathname.slice(1)));
	if (['PUT', 'PATCH', 'DELETE', 'PUBLISH'].includes(context.method) || store.read(context, id, { now: true })) Object.assign(target, { id, property: undefined });
}

/** Every request passes here, whatever the calling form, and also if the class replaces the static method. */
function admit(instance, target, data, context, isSuperUser) {
	const store = instance.constructor[STORE];
	const isOwn = (check) => instance[check] !== (store ? Table : Resource).prototype[check];
	const usual = CHECKS[context.method];
	const mayCreate = usual === 'allowUpdate' && context.method !== 'PUBLISH' && store && target.id !== null;
	if (isSuperUser && !isOwn(usual) && !(mayCreate && isOwn('allowCreate'))) return undefined;
	// An allowRead of the application may look at the record, so a cache fetches it first.
	return when(instance[LOAD]?.(context.method === 'GET' && isOwn(usual) ? 'get' : undefined, target), () => when(!mayCreate || store.read(context, target.id), (exists) => {
		const check = exists ? usual : 'allowCreate';
		const values = check === 'allowRead' || check === 'allowDelete' ? [target, context] : [data, isNewForm(instance) ? target : context];
		return when(instance[check](context.user, ...values), (allowed) => {
			if (!allowed) throw refusal(context);
		});
	}));
}

function run(Class, url, data, context, isSuperUser) {
	if (!Class) return handle(context);
	const method = context.method.toLowerCase();
	if (!CHECKS[context.method]) throw missingMethod(Class, method);
	const target = parseTarget(Class, url, context);
	// The class would be asked about one record, and then answer with all.
	if (method === 'query' && Class[STORE] && target.id !== null) throw new HarperError(400, `QUERY searches the table: send it to /${context.handlerPath}/`);
	const leavesRole = !isSuperUser && Class[STORE] && reachesForbidden(Class[STORE], context, target, method === 'query' ? data : undefined);
	const instance = new Class(target.id, context);
	context[ADMITTED] = { target, instance };
	return when(admit(instance, target, data, context, isSuperUser), () => {
		// A class opens its own table, not those that it is related to. With a reader, the host holds the query to the role.
		if (leavesRole && !context[ADMITTED].reader) throw refusal(context);
		// The figures of a report would tell of records that the code keeps from its caller.
		if (!isSuperUser && (target.explain || (method === 'query' && data?.explain))) throw refusal(context);
		return method === 'get' || method === 'delete' ? Class[method](target, context) : Class[method](target, data, context);
	});
}

/** @param body JSON as a text, bytes or null; for a connection, whether its client can send messages */
async function request(id, path, text, username, isSuperUser, body, asker) {
	// A deployment changes the tables that exist already only after its code has loaded.
	if (isFirst) stores.forEach(define);
	isFirst = false;
	const head = text.split('\n');
	const context = new RequestContext(path, head, username, isSuperUser);
	const call = beginCall(id, `${context.method} /${path}`, context, asker);
	const transaction = new Transaction(context, id);
	const undo = () => {
		transaction.fail();
		close(id);
	};
	const forget = call.work.ifStopped(undo);
	try {
		context.data = context.method === 'CONNECT' ? openConnection(id, context, body) : dataOf(body, context);
		if (typeof body === 'string') noteDigits(call.work, body);
		noteConditions(call.work, id, head, context, classes.get(path)?.[STORE]);
		const result = await run(classes.get(path), head[1], context.data, context, isSuperUser);
		const answer = context[CONNECTION] ? eventsOf(id, result) : await answerOf(id, result, context);
		await transaction.finish(() => send(call, answer, context));
		forget();
	} catch (error) {
		undo();
		sendFailure(call, error, context);
	}
}

module.exports = { request };
