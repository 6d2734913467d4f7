// The changes and messages of a table as an EventQueue: see EventCalls.cs.
const { HarperError } = require('harper/errors');
const { EventQueue } = require('harper/event-queue');
const { eventSieve, filterOf, refuseFilters } = require('harper/filters');
const { logger } = require('harper/logger');
const { queryOf } = require('harper/store');
const { CONNECTION, MARK, MARKED } = require('harper/streams');
const { currentContext, inContext } = require('harper/turns');
const { decode, encode } = require('harper/values');

const escape = (text) => encodeURIComponent(text).replace(/[!'()*]/g, (letter) => `%${letter.charCodeAt(0).toString(16)}`);

/** @param admitted the `reader` whose role applies, and its `attributes` if it lists any */
function subscribe(store, target, context, { reader, attributes } = {}) {
	if (filterOf(target, context) && (target.select != null || target.limit != null || target.offset || attributes))
		refuseFilters(target, 'A subscription with select, limit, offset or a role that lists attributes', 'use conditions');
	const sift = eventSieve(target, context, store.dress);
	if (Array.isArray(target.id) && target.id.length > 1) throw new HarperError(400, 'A subscription cannot name a key that is a list: subscribe to the table');
	const path = String(target.id instanceof Date ? target.id.getTime() : (target.id ?? '')).split('/').map(escape).join('/');
	const previous = Number(target.previousCount ?? 0);
	if (!Number.isInteger(previous) || previous < 0) throw new HarperError(400, 'previousCount must be a whole number');
	const number = host.subscribe(store.database, store.name, reader, path, encode(queryOf(target)), target.omitCurrent === true, previous);
	const queue = new EventQueue().on('close', () => host.unsubscribe(number));
	currentContext()?.[CONNECTION]?.push(queue);
	let [hasMarks, isWhole] = [false, false];
	const askForMarks = () => {
		hasMarks = true;
		if (isWhole) queue.send(MARKED);
		return MARK;
	};
	// Without the present records the events never add up to the whole result.
	if (target.omitCurrent !== true && previous === 0) Object.defineProperty(queue, MARKED, { value: askForMarks });
	inContext(undefined, async () => {
		try {
			for (let event; !queue.closed && (event = await host.nextEvent(number)); await queue.drained()) {
				const isLast = event.startsWith(MARK);
				const heard = event === MARK ? undefined : sift(decode(isLast ? event.slice(MARK.length) : event));
				isWhole = isLast || (isWhole && heard?.type !== 'reset');
				if (heard) queue.send(heard);
				if (isLast && hasMarks) queue.send(MARKED);
			}
			queue.end();
		} catch (error) {
			logger.error(`A subscription to ${store.name} has ended:`, error);
			queue.end(error);
		}
	});
	return queue;
}

module.exports = { subscribe };
