// The changes and messages of a table as an EventQueue: see EventCalls.cs.
const { HarperError } = require('harper/errors');
const { EventQueue } = require('harper/event-queue');
const { logger } = require('harper/logger');
const { queryOf } = require('harper/store');
const { CONNECTION } = require('harper/streams');
const { currentContext, inContext } = require('harper/turns');
const { decode, encode } = require('harper/values');

const escape = (text) => encodeURIComponent(text).replace(/[!'()*]/g, (letter) => `%${letter.charCodeAt(0).toString(16)}`);

function subscribe(store, target, reader) {
	const path = String(target.id ?? '').split('/').map(escape).join('/');
	const previous = Number(target.previousCount ?? 0);
	if (!Number.isInteger(previous) || previous < 0) throw new HarperError(400, 'previousCount must be a whole number');
	const number = host.subscribe(store.database, store.name, reader, path, encode(queryOf(target)), target.omitCurrent === true, previous);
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
