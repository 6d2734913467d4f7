// One table as the host has it: see RecordCalls.cs. A `reader` is the name of the user whose role limits what is read.
const { HarperError } = require('harper/errors');
const { filterOf, refuseFilters } = require('harper/filters');
const { Results } = require('harper/results');
const { isGroup } = require('harper/target');
const { openTransaction } = require('harper/transactions');
const { when } = require('harper/turns');
const { encode, encodeAnswer, decode } = require('harper/values');
const { Blob, createBlob, unreadBlobs } = require('web/blob');
const { setTimeout } = require('web/timers');

const COMPARATORS = new Map(Object.entries({ '>': 'gt', '>=': 'ge', '<': 'lt', '<=': 'le', '=': 'eq', gte: 'ge', lte: 'le' }));
/** An attribute of such a name in a query is not meant as a condition. */
const OF_TARGET = new Set(['id', 'pathname', 'search', 'property', 'operator', 'sort', 'limit', 'offset', 'select', 'explain']);
/** For each record that a cache has not stored, the text from its source. */
const unstored = new WeakMap();
let lastSearch = 0;
let sweep;

function conditionOf(given) {
	if (Array.isArray(given) && given.length !== 2) throw new HarperError(400, 'A condition as a list has an attribute and a value');
	if (Array.isArray(given)) return { attribute: given[0], value: given[1] };
	if (given.conditions) return { ...given, conditions: given.conditions.map(conditionOf) };
	return withPlainTarget(COMPARATORS.has(given.comparator) ? { ...given, comparator: COMPARATORS.get(given.comparator) } : given);
}

/** Libraries for embeddings give typed arrays, which would cross as bytes. */
function withPlainTarget(part) {
	return ArrayBuffer.isView(part?.target) ? { ...part, target: Array.from(part.target) } : part;
}

function queryOf({ parseError, conditions, operator, sort, limit, offset, explain, select, selectAsArray = select?.asArray }) {
	if (parseError) throw parseError;
	const whole = (value) => (value == null || value === Infinity ? undefined : Number(value));
	// An operator without conditions joins nothing, and must not make an empty choice.
	if (conditions == null) operator = undefined;
	return { conditions: [conditions ?? []].flat().map(conditionOf), operator, sort: withPlainTarget(sort), limit: whole(limit), offset: whole(offset), explain, select: select ?? undefined, selectAsArray };
}

function closeIdleLater() {
	sweep ??= setTimeout(() => {
		sweep = undefined;
		if (host.closeIdleSearches() > 0) closeIdleLater();
	}, host.facts.timeout);
}

class Store {
	/** Set by sourcedFrom. */
	cache;
	/** Set by setTTLExpiration. */
	lifeMs;

	constructor(database, name) {
		Object.assign(this, { database, name });
	}

	watchKey(id) {
		return `${this.name}/${id}`;
	}

	/**
	 * Returns { record, version, expiresAt, text }, or nothing. A glance saves no assignments, and a checked commit does not depend on it.
	 * `fetched` is the text of a record that is read in the place of the stored one.
	 */
	read(context, id, { reader, query, fetched, isTarget = false, now = false, isGlance = false } = {}) {
		const transaction = openTransaction(context);
		if (!isGlance) transaction?.save(this.watchKey(id));
		const selection = query?.select ? encode(queryOf(query)) : undefined;
		return when(host.get(transaction?.id ?? 0, this.database, this.name, reader, encode(id), selection, isTarget, now, isGlance, fetched), (text) => {
			if (text === undefined) return undefined;
			const [record, version, expiresAt] = decode(text);
			if (fetched && !selection) unstored.set(record, fetched);
			return { record, version, expiresAt, text, fetched };
		});
	}

	/**
	 * A relationship or a computed attribute of a record.
	 * @param shown the record or its instance, with what the code has changed
	 */
	derive(shown, record, select) {
		const id = shown[this.primaryKey];
		if (id == null) return undefined;
		const fetched = unstored.has(record) ? encodeAnswer([{ ...decode(unstored.get(record))[0], ...shown }]) : undefined;
		return this.read(undefined, id, { query: { select }, fetched, now: true })?.record ?? undefined;
	}

	/** Returns the key. */
	write(transaction, mode, id, record, { reader, expiresAt, unchecked = false } = {}) {
		for (const name of this.blobs) {
			const value = record?.[name];
			// A plain object is the JSON form of a blob, or its description, and the host reads both.
			if (value == null || value instanceof Blob || (value.constructor === Object && !value[Symbol.asyncIterator] && !value[Symbol.iterator])) continue;
			record = { ...record, [name]: typeof value === 'string' ? this.#textBlob(transaction, id, name, value) : createBlob(value, {}) };
		}
		return when(unreadBlobs(record), () => {
			if (!transaction.open) throw new HarperError(500, 'The transaction has ended before this write');
			const expires = expiresAt == null ? this.lifeMs && Date.now() + this.lifeMs : Number(expiresAt);
			if (Number.isNaN(expires)) throw new HarperError(400, "'expiresAt' is an invalid date: give a valid one, or milliseconds since 1970");
			const key = id == null && mode !== 'Delete' ? undefined : encode(id);
			const generated = host.write(transaction.id, this.database, this.name, reader, mode, key, encode(record), expires, unchecked);
			return generated === undefined ? id : decode(generated);
		});
	}

	/** Lets a transaction see its patches on a copy that was fetched after them. */
	layOnFetched(transaction, id) {
		return host.layOnFetched(transaction.id, this.database, this.name, undefined, encode(id));
	}

	publish(transaction, id, message) {
		return when(unreadBlobs(message), () => {
			if (!transaction.open) throw new HarperError(500, 'The transaction has ended before this message');
			host.publish(transaction.id, this.database, this.name, undefined, id == null ? undefined : encode(id), encode(message ?? null));
		});
	}

	/** A text takes the place of a stored text under that one's media type. */
	#textBlob(transaction, id, name, text) {
		const stored = id == null ? undefined : this.read({ transaction }, id, { now: true })?.record[name];
		return createBlob(text, { type: stored instanceof Blob && stored.type.startsWith('text') ? stored.type : 'text/plain' });
	}

	/** @param dress makes what the code gets of a whole record */
	search(context, target, reader, dress) {
		const query = queryOf(target);
		const example = target.conditions ? undefined : this.attributes.find(({ name }) => Object.hasOwn(target, name) && !OF_TARGET.has(name));
		if (example) throw new HarperError(400, `A query cannot have '${example.name}': write { conditions: [{ attribute: '${example.name}', value }] }`);
		if (target.isCollection && typeof target.id === 'string') {
			const { operator, conditions } = query;
			query.conditions = [{ attribute: this.primaryKey, comparator: 'sw', value: target.id }, ...(isGroup(query) ? [{ operator, conditions }] : conditions)];
			query.operator = 'and';
		}
		const passes = filterOf(target, context);
		if (!passes) return this.#found(context, query, reader, dress && !query.select && !query.explain ? dress : undefined);
		if (query.explain) refuseFilters(target, 'explain', 'leave one of them out');
		const { offset = 0, limit = Infinity } = query;
		if (![offset, limit].every((count) => count >= 0 && Math.floor(count) === count))
			throw new HarperError(400, "'limit' and 'offset' must be whole numbers, 0 or more");
		// The filter judges the whole record, whatever the selection and the role leave of it, and the limit counts what passes.
		return this.#found(context, { ...query, offset: undefined, limit: undefined }, reader, undefined, true)
			.filter(([, whole]) => passes(this.dress(whole))).slice(offset, offset + limit)
			.map(([shown]) => (dress && !query.select ? dress(shown) : shown));
	}

	/** @param withWhole each record comes as a list: as the query shows it, and as it is stored */
	#found(context, query, reader, dress, withWhole = false) {
		const text = encode(query);
		const { database, name, cache } = this;
		return Results.of(function* batches(now) {
			const id = ++lastSearch;
			const transaction = openTransaction(context);
			let more = true;
			const take = (batch) => {
				const records = decode(batch);
				more = records.pop();
				if (more) closeIdleLater();
				return dress ? records.map(dress) : records;
			};
			transaction?.save();
			const completing = cache?.completePatches(context);
			// A search that cannot wait leaves out the records that have no copy yet. The commit takes the same steps, and reports their failure.
			const hidesParts = now && completing?.catch(() => undefined) !== undefined;
			try {
				const search = () => host.search(transaction?.id ?? 0, database, name, reader, id, text, now, withWhole, hidesParts);
				yield when(now ? search() : when(completing, search), take);
				while (more) yield when(host.nextRecords(id, now), take);
			} finally {
				if (more) host.closeSearch(id);
			}
		});
	}
}

module.exports = { Store, queryOf };
