// The functions by which code narrows a query: rowFilter, vectorFilter and, for subscriptions, eventFilter. The host cannot call them, so they run here.
const { HarperError } = require('harper/errors');
const { FILTERS } = require('harper/values');

/**
 * One test of the named filters of a target; nothing if it has none.
 * @param {any} target
 * @param {unknown} context
 * @returns {((value: unknown) => boolean) | undefined}
 */
function filterOf(target, context, names = ['rowFilter', 'vectorFilter']) {
	if (target.rowFilter == null && target.vectorFilter == null && target.eventFilter == null) return undefined;
	const given = names.filter((name) => target[name] != null).map((name) => [name, target[name]]);
	for (const [name, filter] of given) if (typeof filter !== 'function') throw new HarperError(400, `${name} must be a function`);
	if (given.length === 0) return undefined;
	return (value) => given.every(([name, filter]) => {
		const verdict = filter(value, context);
		// A promise counts as true, and would let everything pass.
		if (typeof verdict?.then === 'function') throw new HarperError(400, `${name} must not return a promise: read what it needs before the query`);
		return Boolean(verdict);
	});
}

/**
 * @param {any} target
 * @param {string} what the call that cannot obey a filter
 * @param {string} remedy
 */
function refuseFilters(target, what, remedy = 'read the record with the filter first') {
	const given = FILTERS.find((/** @type {string} */ name) => target[name] != null);
	if (given) throw new HarperError(400, `${what} cannot obey ${given}: ${remedy}`);
	return target;
}

/**
 * Gives what the subscriber hears in place of an event, if anything. A record that stops passing is deleted for a subscriber who has it.
 * @param {any} target
 * @param {unknown} context
 * @param {(record: any) => unknown} dress
 * @returns {(event: any) => any}
 */
function eventSieve(target, context, dress) {
	const [passes, accepts] = [filterOf(target, context), filterOf(target, context, ['eventFilter'])];
	if (!passes) return (event) => (!accepts || event.type === 'reset' || accepts(event) ? event : undefined);
	const shown = new Set();
	return (event) => {
		if (event.type === 'reset') {
			shown.clear();
			return event;
		}
		const key = typeof event.id === 'object' ? JSON.stringify([event.id]) : event.id;
		if (event.type === 'put' && passes(dress({ ...event.value }))) {
			if (accepts?.(event) === false) return undefined;
			shown.add(key);
			return event;
		}
		if (event.type !== 'message' && shown.delete(key)) {
			const gone = { ...event, type: 'delete', value: null };
			return accepts?.(gone) === false ? undefined : gone;
		}
		// No record tells whose the other events are, so they need the word of an eventFilter.
		return event.type !== 'put' && accepts?.(event) ? event : undefined;
	};
}

module.exports = { filterOf, refuseFilters, eventSieve };
