// transaction.checked: a transaction whose commit depends on what it has read, and whose code runs again when that has changed. See ScriptReads.cs.
const { HarperError } = require('harper/errors');
const { inherited, transact } = require('harper/transactions');
const { currentContext, currentScope } = require('harper/turns');
const { setTimeout, clearTimeout } = require('web/timers');

const USUAL_TIMEOUT_MS = 20_000;
const LONGEST_PAUSE_MS = 50;

/**
 * The last in each line of transactions that a record has failed. They run one after the other, because all but one would fail again.
 * @type {Map<string, Promise<void>>}
 */
const lines = new Map();

class Stale extends Error {}

/**
 * Runs the code once. If it throws, that may be only because its snapshot was old, so its reads are judged then too.
 * @param {(transaction: any) => unknown} action
 */
function attempt(action) {
	return transact(inherited(currentContext()), async (/** @type {any} */ transaction) => {
		const judge = async (/** @type {boolean} */ keep) => {
			transaction.open = false;
			const changed = await host.commitChecked(transaction.id, keep);
			if (!changed) return;
			if (!(await Promise.all(transaction.operations)).includes(true)) throw new Stale(changed);
			throw new HarperError(409, 'transaction.checked cannot run its callback again, because that would repeat a write by server.operation: '
				+ `write with the methods of the table. ${changed}`);
		};
		transaction.operations = [];
		transaction.commitChecked = () => judge(true);
		host.noteReads(transaction.id);
		try {
			return await action(transaction);
		} catch (error) {
			await judge(false);
			throw error;
		}
	});
}

/**
 * Takes a place in a line. `turn` ends when those before have left, or at the deadline.
 * @param {string} line
 * @param {number} deadline
 */
function join(line, deadline) {
	const before = lines.get(line);
	/** @type {PromiseWithResolvers<void>} */
	const { promise, resolve } = Promise.withResolvers();
	lines.set(line, promise);
	const turn = before && new Promise((go) => {
		const timer = setTimeout(go, deadline - Date.now());
		void before.then(() => go(clearTimeout(timer)));
	});
	const leave = () => {
		forget?.();
		if (lines.get(line) === promise) lines.delete(line);
		resolve();
	};
	const forget = currentScope()?.work?.ifStopped(leave);
	return { turn, leave };
}

/**
 * @param {(transaction: any) => unknown} action
 * @param {{ timeout?: number }} [options] for how many milliseconds the code runs again
 */
async function checked(action, { timeout = USUAL_TIMEOUT_MS } = {}) {
	if (typeof action !== 'function' || !(timeout >= 0)) throw new HarperError(400, 'transaction.checked takes a function, and then perhaps { timeout } in milliseconds');
	const outer = currentContext()?.transaction;
	if (outer?.open && outer.commitChecked) return action(outer);
	const deadline = Date.now() + Math.min(timeout, host.facts.timeout);
	let place;
	let isStopped = false;
	const forget = currentScope()?.work?.ifStopped(() => (isStopped = true));
	try {
		for (let pause = 1; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
			try {
				// oxlint-disable-next-line no-await-in-loop
				return await attempt(action);
			} catch (error) {
				if (!(error instanceof Stale)) throw error;
				// oxlint-disable-next-line no-await-in-loop
				await (place ? new Promise((go) => setTimeout(go, Math.random() * pause)) : (place = join(error.message, deadline)).turn);
				if (isStopped || Date.now() >= deadline) throw new HarperError(409, `Other writes kept changing what the transaction read. ${error.message}`);
			}
		}
	} finally {
		forget?.();
		place?.leave();
	}
}

module.exports = { checked };
