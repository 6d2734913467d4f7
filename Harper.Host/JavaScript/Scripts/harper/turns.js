// Knows whose code runs. A scope, { work, context, asker }, follows each await by itself, and each turn that the host begins belongs to one work.
const { fromHost } = require('harper/errors');

// V8Library.cs has put it there.
const { getContinuationPreservedEmbedderData: currentScope, setContinuationPreservedEmbedderData: setScope } = globalThis[0];
delete globalThis[0];

const promises = new Map();
const calls = new Map();
let running;

/** A call of the host, or a timer's run, with what must be undone if it is stopped halfway. */
class Work {
	#undo = new Set();
	/** See digits.js. */
	digits;

	constructor(name) {
		this.name = name;
	}

	/** Returns a function that takes the wish back. */
	ifStopped(undo) {
		this.#undo.add(undo);
		return () => this.#undo.delete(undo);
	}

	stop(reason) {
		const error = fromHost(reason);
		require('harper/logger').logger.error(`${this.name}: ${error.message}`);
		for (const undo of this.#undo) undo(error);
		this.#undo.clear();
	}
}

/** Stands for the caller whose rules by row hold for the running code, if there is one. */
const currentAsker = () => currentScope()?.asker;

/** Whether the running code has the rows of this asker. A connection has an asker even while no rule limits it, since one may come. */
const hasRowsOf = (asker) => asker === currentAsker() || ![asker, currentAsker()].some((one) => one && host.mayLimit(one));

function beginTurn(scope) {
	running = scope?.work;
	setScope(scope);
}

/** Begins the turn of a call. Returns its two endings, of which the host takes the first. */
function beginCall(id, name, context, asker) {
	const work = new Work(name);
	const refuse = (error) => calls.delete(id) && host.refuse(id, error.statusCode, error.name, error.message);
	calls.set(id, work);
	work.ifStopped(refuse);
	if (asker) host.currentAsker = currentAsker;
	beginTurn({ work, context, asker: asker ?? undefined });
	return {
		work, refuse,
		reply(status, form, body, headers) {
			host.reply(id, status, form, body, headers);
			return calls.delete(id);
		},
	};
}

/** @param asker null: the code works for nobody, so no rule by row holds */
function inContext(context, action, asker = currentAsker()) {
	const before = currentScope();
	if (before?.context === context && before?.asker === asker) return action();
	setScope({ work: before?.work, context, asker: asker ?? undefined });
	try {
		return action();
	} finally {
		setScope(before);
	}
}

function settle(ticket, succeeded, value) {
	const { resolve, reject, scope, place } = promises.get(ticket);
	promises.delete(ticket);
	beginTurn(scope);
	if (succeeded) resolve(value ?? undefined);
	else reject(Object.assign(fromHost(value), { stack: place.stack }));
}

module.exports = {
	Work, beginTurn, beginCall, currentScope, currentAsker, hasRowsOf, inContext, settle,
	currentContext: () => currentScope()?.context,
	promiseOf: (ticket) => new Promise((resolve, reject) => promises.set(ticket, { resolve, reject, scope: currentScope(), place: new Error() })),
	stopped: (reason) => running?.stop(reason),
	abandon: (id, reason) => (running = calls.get(id))?.stop(reason),
	/** Goes on at once if the value is there. Most reads are, and applications use what super.get() returns without awaiting it. */
	when: (value, next) => (typeof value?.then === 'function' ? value.then(next) : next(value)),
};
