// The base of all resources. A static method makes an instance for its target, and calls the method of the same name in the class's calling form.
const { HarperError } = require('harper/errors');
const { decoded } = require('harper/patterns');
const { RequestTarget, targetOf, clientQuery, queryTarget, isKey } = require('harper/target');
const { contextOf, writing } = require('harper/transactions');
const { inContext, when } = require('harper/turns');
const { FILTERS } = require('harper/values');

/** The method by which an instance of a table reads its record before it is called. */
const LOAD = Symbol('load');
/** The static method by which a table makes a transaction depend on the version of a record. */
const CHECK = Symbol('check');
/** On a request's context: { target, instance } that its URL names, with the `record` that was read and the limits of the caller's role (rights.js). */
const ADMITTED = Symbol('admitted');

const isSuperUser = (user) => user?.role?.permission?.super_user === true;
/** The name by which the host knows a user: see PassNames.cs. */
const nameOf = (user) => (user?.claims === undefined ? '' : (user.pass ?? '')) + (user?.username ?? '');
const isNewForm = (instance) => instance.constructor.loadAsInstance === false;

class Resource {
	#id;
	#context;

	constructor(id, context) {
		this.#id = id;
		this.#context = context?.getContext?.() ?? context;
	}

	getId() { return this.#id; }
	getContext() { return this.#context; }
	getCurrentUser() { return this.#context?.user; }
	get isCollection() { return this.#id == null; }

	allowRead(user) { return isSuperUser(user); }
	allowCreate(user) { return isSuperUser(user); }
	allowUpdate(user) { return isSuperUser(user); }
	allowDelete(user) { return isSuperUser(user); }

	subscribe() {
		return new (require('harper/event-queue').EventQueue)();
	}

	connect(first, second) {
		return this.subscribe(isNewForm(this) ? first : second);
	}

	static get(target, context) { return Promise.resolve(call(this, 'get', targetOf(target ?? (arguments.length ? target : {})), contextOf(context))); }
	static search(query, context) { return call(this, 'search', queryTarget(query), contextOf(context)); }
	static query(target, query, context) { return call(this, 'search', target, contextOf(context), undefined, withFiltersOf(target, clientQuery(query))); }
	static subscribe(target, context) { return Promise.resolve(call(this, 'subscribe', targetOf(target ?? {}), contextOf(context))); }
	static connect(target, incoming, context) { return call(this, 'connect', targetOf(target), contextOf(context), [incoming]); }
	static delete(target, context) { return change(this, 'delete', target, context); }
	static invalidate(target, context) { return change(this, 'invalidate', target, context); }
	static put(...values) { return changeWith(this, 'put', values); }
	static patch(...values) { return changeWith(this, 'patch', values); }
	static post(...values) { return changeWith(this, 'post', values); }
	static create(...values) { return changeWith(this, 'create', values); }
	static publish(...values) { return changeWith(this, 'publish', values); }
	static getNewId() { return host.uuid(); }
	static coerceId(text) { return text; }

	/** The key that the path below the resource names. */
	static parsePath(path, context, target) {
		if (path.endsWith('/') || (path === '' && target.search)) target.isCollection = true;
		const dot = path.lastIndexOf('.');
		if (dot > 1 && this.attributes?.some(({ name }) => name === path.slice(dot + 1))) [path, target.property] = [path.slice(0, dot), path.slice(dot + 1)];
		if (path.length <= 1) return null;
		const text = decoded(path.slice(1));
		return target.isCollection ? text : this.coerceId(text);
	}
}

/** allowRead sets its filters on the target of the URL, and they hold for the query in the body too. */
function withFiltersOf(target, query) {
	for (const name of FILTERS) if (target[name] != null) query[name] = target[name];
	return query;
}

function missingMethod(Class, method) {
	return new HarperError(405, `The ${Class.name} does not have a ${method} method implemented to handle HTTP method ${method.toUpperCase()}`);
}

/** @param content a list with the data, for methods that take some */
function call(Class, method, target, context, content, argument = target) {
	const admitted = context[ADMITTED];
	const isAdmitted = admitted?.target === target && admitted.instance.constructor === Class && admitted.instance.getId() === target.id;
	const instance = isAdmitted ? admitted.instance : new Class(target.id ?? null, context);
	if (typeof instance[method] !== 'function') {
		if (method === 'get') return undefined;
		throw missingMethod(Class, method);
	}
	return inContext(context, () => when(instance[LOAD]?.(method, target), () => {
		if (!content) return instance[method](argument);
		return isNewForm(instance) ? instance[method](target, content[0]) : instance[method](content[0], target);
	}));
}

/** A write that is refused at once throws at once, so that it fails its request even if the code does not await it. */
function change(Class, method, target, given, content) {
	if (given && Object.hasOwn(given, 'ifVersion')) return changeIf(Class, method, target, given, content);
	const context = contextOf(given);
	const result = writing(context, (transaction) => call(Class, method, targetOf(target), context.transaction === transaction ? context : { ...context, transaction }, content), true);
	return result instanceof Promise ? result : Promise.resolve(result);
}

/** The condition is not handed on, because it speaks of this record alone. */
function changeIf(Class, method, target, { ifVersion, ...options }, content) {
	if (typeof ifVersion !== 'string' && ifVersion !== null)
		throw new HarperError(400, 'ifVersion must be a version that getVersioned has given, or null for a record that must not exist');
	if (!Class[CHECK] || targetOf(target).id == null) throw new HarperError(400, 'ifVersion needs a table and the key of a record');
	return Promise.resolve(writing(contextOf(options), (transaction) => {
		Class[CHECK](transaction, targetOf(target).id, ifVersion);
		return change(Class, method, target, { ...contextOf(options), transaction }, content);
	}, true));
}

/** Takes (target, data, context) and (record, context). */
function changeWith(Class, method, [first, second, third]) {
	if (isKey(first) || first instanceof RequestTarget || third) return change(Class, method, first, third, [second]);
	return change(Class, method, method === 'post' ? {} : (first[Class.primaryKey] ?? {}), second, [first]);
}

module.exports = { Resource, LOAD, CHECK, ADMITTED, isSuperUser, nameOf, isNewForm, missingMethod };
