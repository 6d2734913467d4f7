// Answers that go on after their reply: long lists, and the events of a connection. The host pulls the next piece when its client has the last.
const { noteDigits } = require('harper/digits');
const { HarperError } = require('harper/errors');
const { logger } = require('harper/logger');
const { beginCall, currentAsker, currentScope, inContext } = require('harper/turns');
const { encodeAnswer, decode } = require('harper/values');
const { setTimeout, clearTimeout } = require('web/timers');

const PIECE_CHARS = 64 * 1024;
/** On the context of a connection: the queues that end with it. */
const CONNECTION = Symbol('connection');
/** Stands for the end of the first records, between the host and this code. */
const MARK = '.';
/** As a method of a table's subscription it asks for marks, and as an event it is one. */
const MARKED = Symbol('marked');
const streams = new Map();

async function elements(iterator) {
	let text = '';
	while (text.length < PIECE_CHARS) {
		const { done, value } = await iterator.next();
		if (done) return { text, done };
		text += (text && ',') + encodeAnswer(value);
	}
	return { text };
}

async function firstElements(id, iterable, context) {
	const stream = { context, asker: currentAsker(), digits: currentScope()?.work?.digits, iterator: iterable[Symbol.asyncIterator]() };
	streams.set(id, stream);
	const first = await elements(stream.iterator);
	if (first.done) streams.delete(id);
	// The host never asks for the rest if it answers HEAD, or if the commit fails.
	else stream.unread = setTimeout(close, host.facts.timeout, id);
	return first;
}

/** Returns the queue of the client's messages, if it can send some. */
function openConnection(id, context, hasMessages) {
	const incoming = hasMessages ? new (require('harper/event-queue').EventQueue)() : undefined;
	context[CONNECTION] = incoming ? [incoming] : [];
	const digits = (currentScope().work.digits = incoming && new Map());
	streams.set(id, { context, asker: currentAsker(), incoming, earlyBytes: 0, digits });
	return incoming;
}

function eventsOf(id, events) {
	if (!events?.[Symbol.asyncIterator]) throw new HarperError(404, 'There are no events here: connect and subscribe must return an async iterable');
	// A mark must not reach code that reads the same queue.
	const askForMarks = events.hasReader ? undefined : events[MARKED];
	Object.assign(streams.get(id), { askForMarks, iterator: events[Symbol.asyncIterator]() });
	return { status: 200, form: 0 };
}

async function serve(id, number, action) {
	const stream = streams.get(number);
	const call = beginCall(id, `The stream of /${stream?.context.handlerPath}`, stream?.context, stream?.asker);
	call.work.digits = stream?.digits;
	try {
		if (!stream) throw new HarperError(504, 'The answer was not read in time');
		call.reply(200, 0, await action(stream));
	} catch (error) {
		logger.error(`${call.work.name}:`, error);
		call.refuse(error instanceof HarperError ? error : new HarperError(500, String(error)));
	}
}

/** Replies with a mark if the events will have one after their first records. */
const mark = (id, number) => serve(id, number, (stream) => stream.askForMarks?.());

const pull = (id, number) => serve(id, number, async (stream) => {
	clearTimeout(stream.unread);
	if (!stream.context[CONNECTION]) return (await elements(stream.iterator)).text || undefined;
	const { done, value } = await new Promise((resolve, reject) => {
		stream.stopWaiting = () => resolve({ done: true });
		Promise.resolve(stream.iterator.next()).then(resolve, reject);
	});
	return done ? undefined : value === MARKED ? MARK : encodeAnswer(value);
});

/** @param bytes a text if the host has read the message in the socket's content type */
const message = (id, number, bytes) => serve(id, number, (stream) => {
	const { incoming } = stream;
	// Early messages are kept for code that begins to read late, but most code never reads any.
	if (!incoming.hasReader && (stream.earlyBytes += bytes.length + 64) > PIECE_CHARS) throw new HarperError(400, 'This resource reads no messages');
	const text = typeof bytes === 'string' ? bytes : host.fromUtf8(bytes);
	const value = typeof bytes === 'string' ? decode(text) : parsed(text);
	if (value !== text) noteDigits(currentScope().work, text);
	incoming.send(value);
	// The host reads the next message only after this reply, so a client cannot fill the isolate.
	return incoming.hasReader ? incoming.drained() : undefined;
});

function parsed(text) {
	try {
		return JSON.parse(text);
	} catch {
		return text;
	}
}

function close(number) {
	const stream = streams.get(number);
	if (!streams.delete(number)) return;
	clearTimeout(stream.unread);
	stream.stopWaiting?.();
	inContext(stream.context, () => {
		for (const queue of stream.context[CONNECTION] ?? []) Promise.try(() => queue.end());
		Promise.try(() => stream.iterator?.return?.());
	}, stream.asker ?? null);
}

module.exports = { CONNECTION, MARK, MARKED, firstElements, openConnection, eventsOf, mark, pull, message, close };
