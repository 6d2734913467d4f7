// What a call is about: a key or a collection, with the parameters and the query of its URL.
const { HarperError } = require('harper/errors');
const { FILTERS } = require('harper/values');
const { URLSearchParams } = require('web/search-params');

class RequestTarget extends URLSearchParams {
	#url;

	constructor(url = '') {
		const mark = url.indexOf('?');
		super(mark < 0 ? '' : url.slice(mark + 1));
		this.#url = url;
		this.pathname = mark < 0 ? url : url.slice(0, mark);
		if (mark < 0) return;
		this.search = url.slice(mark + 1);
		try {
			Object.assign(this, JSON.parse(host.parseQuery(this.search)));
		} catch (error) {
			// Parameters need not be a query of a table. The error is thrown if they are used as one.
			this.parseError = error;
		}
	}

	get url() {
		return this.toString();
	}

	toString() {
		return this.#url ?? this.pathname + (this.size > 0 ? `?${super.toString()}` : '');
	}

	/** A target in an answer shows its fields, and not the list of its parameters. */
	toJSON() {
		return { ...this, parseError: undefined };
	}

	append(name, value) {
		super.append(name, value);
		this.#url = undefined;
		(this.conditions ??= []).push({ attribute: name, value });
	}

	delete(name) {
		super.delete(name);
		this.#url = undefined;
		this.conditions &&= this.conditions.filter(({ attribute }) => attribute !== name);
	}

	set(name, value) {
		this.delete(name);
		this.append(name, value);
	}
}
// Here `sort` is the order of a query, not the method of URLSearchParams.
RequestTarget.prototype.sort = undefined;

const OF_QUERY = ['conditions', 'operator', 'select', 'get_attributes', 'sort', 'limit', 'offset', 'explain', 'operation', 'database', 'schema', 'table'];
// Hints about how to search change no answer.
const HINTS = ['allowFullScan', 'enforceExecutionOrder', 'lazy', 'hash_attribute', '__typename'];
const isSingle = (value) => typeof value !== 'object' || value === null || value instanceof Date;
const isKey = (value) => isSingle(value) || (Array.isArray(value) && value.length > 0 && value.every(isSingle));

/** Code names a target by a key, a query or a list of conditions. */
function targetOf(given) {
	const target = given instanceof RequestTarget ? given : new RequestTarget();
	if (target === given) return target;
	if (isKey(given)) target.id = given;
	else if (Array.isArray(given)) target.conditions = given.length > 0 ? given : undefined;
	else if (given.attribute) target.conditions = [given];
	else for (const name of Object.keys(given)) if (name === 'sort' || !(name in RequestTarget.prototype)) target[name] = given[name];
	if (Array.isArray(given)) for (const name of FILTERS) if (name in given) target[name] = given[name];
	if (target.id == null && !isKey(given)) target.isCollection = true;
	return target;
}

/** A key in place of a query must not find all records. */
function queryTarget(given) {
	if (given != null && isKey(given)) throw new TypeError('search needs a query or a list of conditions');
	return targetOf(given ?? {});
}

/**
 * Whether the conditions of a query ask for anything. An empty choice does, and is refused, since leaving it out would find all records.
 * @param {{ operator?: string, conditions?: unknown[] }} query
 */
const isGroup = ({ operator, conditions }) => conditions != null && operator != null && (conditions.length > 0 || !/^and$/i.test(operator));

/** The body of a QUERY. Its conditions become one group, so that a client's "or" cannot get around a condition that the code adds. */
function clientQuery(body) {
	const isPlain = !isKey(body) && !Array.isArray(body) && !body.attribute && !(body instanceof RequestTarget);
	const asksNothing = (name) => body[name] == null || HINTS.includes(name);
	const unknown = isPlain && Object.keys(body).find((name) => !asksNothing(name) && !OF_QUERY.includes(name));
	if (unknown) throw new HarperError(400, `A query cannot have '${unknown}': its members are ${OF_QUERY.join(', ')}`);
	const { conditions, operator, select = body?.get_attributes, sort, limit, offset, explain } = queryTarget(body);
	return targetOf({ conditions: isGroup({ operator, conditions }) ? [{ operator, conditions }] : (conditions ?? []), select, sort, limit, offset, explain });
}

module.exports = { RequestTarget, targetOf, clientQuery, queryTarget, isKey, isGroup };
