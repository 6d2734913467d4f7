// The changes of a table as an EventQueue: see EventCalls.cs.
const { EventQueue } = require('harper/event-queue');
const { logger } = require('harper/logger');
const { queryOf } = require('harper/store');
const { CONNECTION } = require('harper/streams');
const { currentContext, inContext } = require('harper/turns');
const { decode, encode } = require('harper/values');

const OPERATORS = {
	equals: 'eq', equal: 'eq', not_equal: 'ne', less_than: 'lt', less_than_equal: 'le', greater_than: 'gt', greater_than_equal: 'ge', starts_with: 'sw', ends_with: 'ew', contains: 'ct',
};
const escape = (text) => encodeURIComponent(text).replace(/[!'()*]/g, (letter) => `%${letter.charCodeAt(0).toString(16)}`);

/** Conditions as a URL spells them, so that those that the code has added hold for the events too. */
function spell({ conditions, operator, attribute, comparator = 'eq', value, urlType = typeof value === 'string' ? 'string' : '' }) {
	if (conditions) return conditions.map((inner) => (inner.conditions ? `(${spell(inner)})` : spell(inner))).join(/or/i.test(operator) ? '|' : '&');
	return `${[attribute].flat().map(escape).join('.')}=${OPERATORS[comparator] ?? comparator}=${urlType && `${urlType}:`}${escape(value instanceof Date ? value.getTime() : value)}`;
}

function subscribe(store, { id, conditions: given, operator: joint, omitCurrent, parseError }, reader) {
	const { conditions, operator } = queryOf({ conditions: given, operator: joint, parseError });
	// A URL has no place for what is not understood, so the host reads the conditions as they are first.
	host.checkQuery(encode({ conditions, operator }));
	const path = String(id ?? '').split('/').map(escape).join('/');
	const number = host.subscribe(store.database, store.name, reader, path, spell({ conditions, operator }), omitCurrent === true);
	const queue = new EventQueue().on('close', () => host.unsubscribe(number));
	currentContext()?.[CONNECTION]?.push(queue);
	inContext(undefined, async () => {
		try {
			for (let event; !queue.closed && (event = await host.nextEvent(number)); await queue.drained()) queue.send(decode(event));
			queue.end();
		} catch (error) {
			logger.error(`A subscription to ${store.name} has ended:`, error);
			queue.end(error);
		}
	});
	return queue;
}

module.exports = { subscribe };
