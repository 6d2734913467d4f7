// transaction.checked: a transaction whose commit depends on what it has read, and whose code runs again when that has changed. See ScriptReads.cs.
const { HarperError } = require('harper/errors');
const { PARTS } = require('harper/table');
const { checkedTransaction, inherited, transact } = require('harper/transactions');
const { currentContext, currentScope, hasRowsOf } = require('harper/turns');
const { encode, fingerprint } = require('harper/values');
const { setTimeout, clearTimeout } = require('web/timers');

const USUAL_TIMEOUT_MS = 20_000;
const LONGEST_PAUSE_MS = 50;

/**
 * The last in each line of transactions that a record has failed. They run one after the other, because all but one would fail again.
 * @type {Map<string, Promise<void>>}
 */
const lines = new Map();

class Stale extends Error {}

/** @type {WeakMap<object, Watched>} */
const watched = new WeakMap();

/**
 * An instance that was read before the transaction began. The callback's first use reads it anew in that transaction, which then also writes what the
 * callback assigns. Attributes that the request has itself changed before, and not committed, stay the request's.
 */
class Watched {
	#instance;
	#prototype;
	#parts;
	/** The getters that stand in the place of attributes. */
	#getters = new WeakSet();
	/**
	 * The running transactions. Those that have used the instance have a function that takes their changes back.
	 * @type {Map<any, (() => void) | undefined>}
	 */
	#users = new Map();
	#isShared = false;
	/** It was changed while it was shared, so nobody can tell whose the change is. */
	#isSpoiled = false;
	#isQuiet = false;
	/** The record as it was last read. */
	#print;
	/** Brings back the state that the first of the present users found. */
	#restore;

	/** @param {any} instance */
	constructor(instance) {
		[this.#instance, this.#prototype, this.#parts] = [instance, Object.getPrototypeOf(instance), instance[PARTS]()];
		this.#parts.view.onUse = () => this.#use();
		// An attribute that the record lacks is read too, as in `this.count ?? 0`.
		Object.setPrototypeOf(instance, new Proxy(Object.create(this.#prototype), {
			get: (inherited, name, self) => (typeof name === 'string' && name !== 'then' && !(name in inherited) && this.#use()
				? self[name] : Reflect.get(inherited, name, self)),
		}));
	}

	/** @param {any} transaction */
	begin(transaction) {
		this.#users.set(transaction, undefined);
		this.#watchAttributes();
	}

	/**
	 * @param {any} transaction
	 * @param {boolean} isCommitted
	 */
	end(transaction, isCommitted) {
		const takeBack = this.#users.get(transaction);
		this.#users.delete(transaction);
		if (!isCommitted) takeBack?.();
		if (this.#users.size > 0) return this.#watchAttributes();
		this.#parts.view.onUse = undefined;
		for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(this.#instance)))
			if (this.#getters.has(get)) Reflect.defineProperty(this.#instance, name, { value: this.#quietly(get), writable: true });
		Reflect.setPrototypeOf(this.#instance, this.#prototype);
		watched.delete(this.#instance);
	}

	#watchAttributes() {
		const { store, view } = this.#parts;
		for (const name of Object.keys(view.entry?.record ?? {})) {
			const held = Object.getOwnPropertyDescriptor(this.#instance, name);
			if (name === store.primaryKey || !held?.writable) continue;
			const get = () => (this.#use() ? this.#instance[name] : held.value);
			this.#getters.add(get);
			Reflect.defineProperty(this.#instance, name, { get, set(value) { held.value = value; } });
		}
	}

	/** @param {() => any} action */
	#quietly(action) {
		const before = this.#isQuiet;
		this.#isQuiet = true;
		try {
			return action();
		} finally {
			this.#isQuiet = before;
		}
	}

	/** Returns whether the record was read anew. */
	#use() {
		const transaction = checkedTransaction();
		if (this.#isQuiet || !this.#users.has(transaction) || this.#users.get(transaction)) return false;
		this.#quietly(() => this.#join(transaction));
		return true;
	}

	/** @param {any} transaction */
	#join(transaction) {
		const { store, view, write, savedBy } = this.#parts;
		const [id, outer] = [this.#instance.getId(), savedBy() ?? this.#instance.getContext()?.transaction];
		const written = outer?.open && outer !== transaction ? JSON.parse(host.writtenNames(outer.id, store.database, store.name, undefined, encode(id))) : [];
		const hasChanged = () => fingerprint(view.toRecord()) !== this.#print;
		const isFirst = ![...this.#users.values()].some(Boolean);
		this.#isShared ||= !isFirst;
		this.#isSpoiled ||= !isFirst && hasChanged();
		const own = new Set([...(written ?? []), ...view.changedNames()]);
		// An older snapshot would show the instance's other users less than they have noted.
		transaction.resetReadSnapshot();
		const entry = store.read({ transaction }, id, { now: true, isEarlier: true });
		// A record that only the request has made, or that a cache has not stored, has not gone.
		const keepsAll = !written || (!entry && (written.length > 0 || store.cache));
		const isOwn = (/** @type {string} */ name) => keepsAll || own.has(name);
		if (!keepsAll) view.renew(entry, isOwn);

		this.#print = fingerprint(view.toRecord());
		if (isFirst) this.#restore = view.mark(isOwn);
		const takeBack = () => this.#quietly(() => {
			if (this.#isShared && !this.#isSpoiled && !hasChanged()) return;
			this.#isSpoiled = this.#isShared;
			this.#restore();
		});
		const save = () => {
			if (!savedBy() || savedBy() === transaction) return;
			if (this.#isShared && (this.#isSpoiled || hasChanged()))
				throw new HarperError(400, `Several transaction.checked at once change one instance of ${store.name}: let each get its own from update()`);
			const changes = view.takeChanges(isOwn);
			if (changes) write(changes);
		};
		this.#users.set(transaction, takeBack);
		transaction.watch(store.watchKey(id), { save, reset: takeBack });
	}
}

/** The instances that the running code has read until now. One that was read with other rows would vanish if it were read anew. */
function earlierInstances() {
	return (currentScope()?.work?.instances ?? []).filter(({ asker }) => hasRowsOf(asker)).map(({ instance }) => instance);
}

/**
 * Watches instances for one run of a callback. Returns the function that ends that, and that is told whether the run was committed.
 * @param {any[]} instances
 * @param {any} transaction
 */
function watchInstances(instances, transaction) {
	const all = instances.filter((instance) => Object.isExtensible(instance)).map((instance) => {
		if (!watched.has(instance)) watched.set(instance, new Watched(instance));
		return watched.get(instance);
	});
	for (const one of all) one.begin(transaction);
	return (/** @type {boolean} */ isCommitted) => {
		for (const one of all) one.end(transaction, isCommitted);
	};
}

/**
 * Runs the code once. If it throws, that may be only because its snapshot was old, so its reads are judged then too.
 * @param {(transaction: any) => unknown} action
 * @param {any[]} instances those that were read before
 */
function attempt(action, instances) {
	let end;
	const run = transact(inherited(currentContext()), async (/** @type {any} */ transaction) => {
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
		end = watchInstances(instances, transaction);
		try {
			return await action(transaction);
		} catch (error) {
			await judge(false);
			throw error;
		}
	});
	void run.then(() => end(true), () => end?.(false));
	return run;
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
	const instances = earlierInstances();
	let place;
	let isStopped = false;
	const forget = currentScope()?.work?.ifStopped(() => (isStopped = true));
	try {
		for (let pause = 1; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
			try {
				// oxlint-disable-next-line no-await-in-loop
				return await attempt(action, instances);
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
