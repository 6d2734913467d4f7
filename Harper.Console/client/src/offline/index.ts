// The option `offline`. `connect` loads this file only for a client that has it.
import type { Auth } from '../auth.js';
import { type Draft, draftOf, type Kind } from '../draft.js';
import { errorOf, HarperError, offlineError, signedOutError } from '../error.js';
import { apart, pause, pauseMsAfter } from '../events.js';
import type { Nodes } from '../nodes.js';
import type { Answer, Requests, SendOptions } from '../requests.js';
import type { Listener, LiveOptions } from '../result.js';
import { removeStores, type SignOutOptions, storage, storeOf } from '../stores.js';
import type { LiveStream } from '../stream.js';
import { type Change, changeOf, type Facts, keyOf, leftBy, shownOf } from './changes.js';
import { FileCache } from './file-cache.js';
import type { Asked } from './kept-result.js';
import { Locks } from './locks.js';
import { clearOtherStores } from './other-stores.js';
import { nameOf, Queue } from './queue.js';
import { Reads } from './reads.js';
import { draftsOf, RefusedWrites } from './refused.js';
import { Results } from './results.js';
import { castRecord } from './schema.js';
import { SeenRecords } from './seen-records.js';
import { Sender } from './sender.js';
import { Store } from './store.js';
import { StoredRows } from './stored-rows.js';
import type { Device, OfflineOptions, QueuedChange, QueuedWrite, RefusedWrite, Status, TableWrites } from './types.js';

export interface Client { nodes: Nodes; requests: Requests; stream: LiveStream; auth?: Auth; user: string; signedOut?: AbortSignal }

interface Asking { drafts: Draft[]; replaces?: number; resolve(): void; reject(failure: unknown): void }

/** How long the first write to a table waits for what a node says of it. */
const factsMs = 2000;

/** A node tells a query its place every 15 seconds. A result that lacks a write after twice that time is at a node that lacks it too. */
const tidyMs = 5000, mostTidyings = 7;

/** A device that is offline waits so long for a node before it fails a request, since the network may just have returned. */
const probeMs = 1000;

export class OpenDevice implements Device<any> {
  readonly #closed = new AbortController();
  readonly #queue: Queue;
  readonly #sender: Sender;
  readonly #results: Results;
  readonly #locks: Locks;
  readonly #files: FileCache;
  readonly #seen: SeenRecords;
  readonly #refused: RefusedWrites;
  readonly reads: Reads;
  readonly #onStatus = new Set<() => void>();
  /** The tables that this tab has used, and whether a node has described them since the last failure. */
  readonly #tables = new Map<string, boolean>();
  #status: Status = { waiting: 0, isPersistent: false };
  #order: Promise<unknown> = Promise.resolve();
  #asking: Asking[] = [];
  #adding: Promise<void> = Promise.resolve();
  #woken?: AbortController;
  #probe?: Promise<boolean>;
  #isWanted = false;
  #isGreeted = false;
  #answered?: number;
  #lastTime = 0;
  /** How often each round was looked at, by the number of its last write. */
  #tidyings = new Map<number, number>();

  private constructor(private readonly client: Client, private readonly options: OfflineOptions, private readonly store: Store) {
    const { signal } = this.#closed;
    const queue = this.#queue = new Queue(store, () => this.#onQueue(), upload => this.#show({ upload }));
    const locks = this.#locks = new Locks(store.name, signal);
    const rows = new StoredRows(store, queue);
    const files = this.#files = new FileCache(store, rows, options.fileCacheBytes ?? 100_000_000);
    this.#sender = new Sender(queue, files, client.nodes, client.requests, signal);
    const onStale = (isStale: boolean) => {
      this.#contact({ anew: !isStale || this.#status.isOnline, isOffline: isStale });
      // That greeting waits behind an upload.
      if (this.#status.upload) this.checkConnection().catch(() => undefined);
    };
    const isOffline = () => this.#status.isOnline === false;
    const around = { store, queue, locks, rows, stream: client.stream, isOffline, onStale, onRemoval: () => files.requestSweep() };
    this.#results = new Results(around, options.mostQueries ?? 50);
    this.#seen = new SeenRecords(queue, this.#results);
    this.#refused = new RefusedWrites(store, queue, this.#seen, options);
    this.reads = new Reads(this, queue, rows, files, this.#seen);
  }

  static async open(client: Client, options: OfflineOptions): Promise<OpenDevice> {
    const name = storeOf(client.user, options.cluster ?? '');
    if (client.signedOut?.aborted) throw signedOutError();
    let device: OpenDevice | undefined, isRemoved = false;
    // The tab of another person removes a store that it finds empty and unlocked.
    const unlock = await new Promise<() => void>((locked, failed) => {
      navigator.locks.request(name, { mode: 'shared' }, () => new Promise<void>(end => locked(() => end()))).catch(failed);
    });
    const store = await Store.open(name, () => {
      isRemoved = true;
      storage()?.removeItem(name);
      device?.close(signedOutError());
    }).catch(failure => {
      unlock();
      throw failure;
    });
    device = new OpenDevice(client, options, store);
    device.#closed.signal.addEventListener('abort', unlock);
    await device.#begin(() => isRemoved);
    return device;
  }

  get status(): Status {
    return this.#status;
  }

  waiting(): QueuedWrite[] {
    return this.#queue.waiting().map(shownOf);
  }

  refused(): Promise<RefusedWrite[]> {
    return this.#refused.list();
  }

  async correct(id: number, changes: readonly QueuedChange[]): Promise<void> {
    requireArray(changes, 'correct(id, [change])');
    const drafts = draftsOf(changes, this.#queue);
    this.#checkTables(drafts);
    await this.#inOrder(async () => {
      await this.#validate(drafts);
      await this.#refused.correct(id, drafts);
    });
  }

  async resend(ids?: readonly number[]): Promise<void> {
    requireArray(ids ?? [], 'resend([id])');
    return this.#inOrder(async () => {
      const chosen = (await this.#refused.list()).filter(({ id, error }) => ids?.includes(id) ?? !error.mayHaveWritten);
      const writes = chosen.map(({ id, changes }) => ({ id, drafts: draftsOf(changes, this.#queue) }));
      await Promise.all(writes.map(({ id, drafts }) => this.#add(drafts, id)));
    });
  }

  async discard(ids: readonly number[]): Promise<void> {
    requireArray(ids, 'discard([id])');
    return this.#inOrder(() => this.#refused.discard(ids));
  }

  async sent(): Promise<void> {
    await earlierWrites();
    await this.#order;
    await this.#adding;
    await this.#until(() => this.#status.waiting === 0);
  }

  async transaction(write: (table: (path: any) => TableWrites<any>) => void): Promise<void> {
    const drafts: Draft[] = [];
    const result: unknown = write(table => {
      const add = (kind: Kind) => (key: unknown, value?: unknown): any => {
        const draft = kind === 'insert' ? draftOf(table, kind, undefined, key) : draftOf(table, kind, key, value);
        return drafts[drafts.push({ ...draft, key: keyOf(draft, this.#factsOf(table)) }) - 1]!.key;
      };
      return { insert: add('insert'), put: add('put'), patch: add('patch'), delete: add('delete') };
    });
    if (result instanceof Promise) throw new TypeError('A transaction cannot wait for anything: read first, and then write');
    this.#checkTables(drafts);
    await earlierWrites();
    if (drafts.length === 0) return;
    const { added } = await this.#inOrder(async () => {
      await this.#validate(drafts);
      return { added: this.#add(drafts) };
    });
    await added;
  }

  clear(options: SignOutOptions = {}): void {
    // A worker has no list of the stores.
    if (this.#queue.unsavedCount > 0 && !options.discard)
      throw new HarperError(409, 'Writes have not left this device: connect first, or discard them');
    removeStores(this.client.user, options);
    indexedDB.deleteDatabase(this.store.name);
    this.close(signedOutError());
  }

  live(asked: Asked, listener: Listener, options: LiveOptions): () => void {
    if (this.#closed.signal.aborted) {
      apart(() => options.onError?.(this.#closed.signal.reason));
      return () => undefined;
    }
    this.use(asked.table);
    return this.#results.follow(asked, listener, options);
  }

  /** Queues a write, and returns its key. A table that takes no offline writes gets it by `direct` while a node is in reach. */
  async write(draft: Draft, direct: () => Promise<unknown>): Promise<unknown> {
    const { key, added } = await this.#inOrder(async () => {
      this.use(draft.table);
      if (!this.#queue.state.tables[draft.table]) await this.#until(() => this.#isDescribed(draft.table), factsMs);
      if (this.#factsOf(draft.table).refusal) return {};
      await this.#validate([draft]);
      const given = keyOf(draft, this.#factsOf(draft.table));
      return { key: given, added: this.#add([{ ...draft, key: given }]) };
    });
    if (added) return added.then(() => key);
    const { status, refusal } = this.#factsOf(draft.table);
    if (!await this.isInStep()) throw new HarperError(status!, refusal!);
    return direct();
  }

  /** A request that only a node can answer. It does not overtake the queue while that can be sent. */
  async send(method: string, path: string, value?: unknown, headers?: Record<string, string>, options?: SendOptions): Promise<Answer> {
    await this.requireInStep();
    return this.client.requests.send(method, path, value, headers, { ...options, checkConnection: () => this.checkConnection() });
  }

  /** Waits for the queue while that can be sent, and fails if the device is offline. */
  async requireInStep(): Promise<void> {
    await this.isInStep();
    if (this.#status.isOnline !== false) return;
    await this.checkConnection();
    await this.isInStep();
  }

  /** Fails unless a node answers now. */
  async checkConnection(): Promise<void> {
    this.#probe ??= this.#sender.isReachable().then(isOnline => {
      this.#probe = undefined;
      if (isOnline !== this.#status.isOnline) {
        this.#show({ isOnline, problem: isOnline ? undefined : offlineError() });
        this.#contact({ anew: true, isOffline: !isOnline });
      }
      return isOnline;
    });
    // A live query that is late also counts as offline, but may only be on a slow link.
    const limits = this.#status.problem?.status === 0 ? [pause(probeMs, this.#closed.signal)] : [];
    if (!await Promise.race([this.#probe, ...limits])) throw this.#closed.signal.reason ?? offlineError();
  }

  /** Waits until a node has all writes so far. False: none is in reach, or it lets them wait. */
  async isInStep(mostMs: number = Infinity): Promise<boolean> {
    await this.#order;
    await this.#adding;
    const last = this.#queue.writes.at(-1)?.number ?? 0, isSent = () => this.#queue.state.answered >= last;
    const ms = Math.min(mostMs, this.client.requests.timeoutMs);
    await this.#until(() => this.#status.isOnline === false || !!this.#status.problem || (!!this.#status.isOnline && isSent()), ms);
    return this.#status.isOnline === true && isSent();
  }

  /** Without an error the page has asked for it, so no reader is told. */
  close(error?: HarperError): void {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort(error ?? new HarperError(400, 'The client is closed'));
    this.#results.close(error);
    this.#queue.close();
    this.store.close();
    for (const look of Array.from(this.#onStatus)) look();
  }

  async #begin(isRemoved: () => boolean): Promise<void> {
    const { signal } = this.#closed, { signedOut, auth } = this.client;
    const onSignedOut = () => {
      // A sign-out removes the store. A session that has only ended leaves the queue for the next one.
      this.store.forget().catch(() => undefined);
      this.close(signedOutError());
    };
    signedOut?.addEventListener('abort', onSignedOut, { signal });
    await this.#queue.read();
    if (signedOut?.aborted || isRemoved()) return onSignedOut();
    if (typeof auth === 'object' && 'token' in auth) {
      auth.keep?.();
      auth.useConnection?.(async () => this.#status.isOnline === false && this.checkConnection(), signal);
    }
    if (this.client.user) clearOtherStores(this.store.name).catch(() => undefined);
    globalThis.addEventListener('online', () => this.#contact({ anew: true }), { signal });
    globalThis.addEventListener('offline', () => this.#contact({ anew: true, isOffline: true }), { signal });
    // A suspended tab may have missed the messages of the others.
    globalThis.document?.addEventListener('visibilitychange', () => this.#queue.read().catch(() => undefined), { signal });
    void navigator.storage.persisted().then(isPersistent => this.#show({ isPersistent }));
    const timer = setInterval(() => this.#tidy().then(() => this.#files.sweep()).catch(() => undefined), tidyMs);
    signal.addEventListener('abort', () => clearInterval(timer));
    this.#contact({ anew: true, isOffline: !navigator.onLine });
  }

  #factsOf(table: string): Facts {
    return this.#queue.factsOf(table);
  }

  #checkTables(drafts: Draft[]): void {
    const facts = drafts.map(({ table }) => this.#factsOf(table)), refusing = facts.find(one => one.refusal);
    if (refusing) throw new HarperError(refusing.status!, refusing.refusal!);
    if (new Set(facts.flatMap(one => one.database ?? [])).size > 1) throw new HarperError(400, 'A transaction writes the tables of one database');
  }

  /** Fails for values that a node would refuse. The stored schema may be out of date, so it is fetched again first if a node is in reach. */
  async #validate(drafts: Draft[]): Promise<void> {
    const problems = () => drafts.flatMap(draft => castRecord(draft, this.#factsOf(draft.table)).problems).slice(0, 20).join('. ');
    if (!problems()) return;
    if (this.#status.isOnline !== false) await this.#sender.greet([...new Set(drafts.map(({ table }) => table))]).catch(() => undefined);
    if (problems()) throw new HarperError(400, problems());
  }

  #isDescribed(table: string): boolean {
    return this.#tables.get(table) || this.#status.isOnline === false || !!this.#status.problem || !this.client.auth;
  }

  use(table: string): void {
    if (this.#tables.has(table)) return;
    this.#tables.set(table, false);
    if (this.client.auth) this.#contact({ anew: true });
  }

  /** Calls keep their order, also if the application does not wait for each. */
  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#order.then(work);
    this.#order = done.catch(() => undefined);
    return done;
  }

  /** Writes that are asked for while the disk is busy share its next turn. */
  #add(drafts: Draft[], replaces?: number): Promise<void> {
    if (this.#closed.signal.aborted) throw this.#closed.signal.reason;
    if (!this.client.auth) throw new HarperError(401, 'Must login');
    return new Promise((resolve, reject) => {
      if (this.#asking.push({ drafts, replaces, resolve, reject }) === 1) this.#adding = this.#adding.then(() => this.#addAll());
    });
  }

  async #addAll(): Promise<void> {
    const [asking, made] = [this.#asking.splice(0), new Map<string, Change>()];
    try {
      await this.#results.loadRelated();
      const seen = new Map<string | undefined, Record<string, number>>();
      const writes = asking.map(({ drafts, replaces }) => {
        const { database } = this.#factsOf(drafts[0]!.table);
        if (!seen.has(database)) seen.set(database, this.#results.seenOf(database));
        // A new record must sort after those that the device has seen, whatever its clock says.
        this.#lastTime = Math.max(Date.now(), this.#lastTime + 1, ...Object.values(seen.get(database)!).map(version => version + 1));
        const changes = drafts.map(draft => {
          const name = nameOf(draft.table, draft.key), earlier = made.get(name);
          const before = earlier ? leftBy(earlier) : this.#seen.of(draft.table, draft.key);
          return made.set(name, changeOf(draft, draft.key, this.#factsOf(draft.table), before, this.#lastTime)).get(name)!;
        });
        return { changes, replaces, queuedAt: Date.now(), seen: seen.get(database)! };
      });
      const isFirst = this.#queue.writes.length === 0;
      await this.#queue.add(writes).catch(async failure => {
        // Cached files can be fetched again, so they make room for a write.
        if (failure.status !== 507 || !await this.#files.clear()) throw failure;
        await this.#queue.add(writes);
      });
      for (const { resolve } of asking) resolve();
      // Some browsers ask the person, so this waits until there is something to lose.
      if (isFirst && !this.#status.isPersistent) void navigator.storage.persist?.().then(isPersistent => this.#show({ isPersistent }));
    } catch (failure) {
      for (const { reject } of asking) reject(failure);
    }
  }

  #onQueue(): void {
    if (this.#closed.signal.aborted) return;
    const { waitingCount: waiting, state: { answered } } = this.#queue;
    this.#seen.noteCommitted();
    try {
      storage()?.setItem(this.store.name, `${this.#queue.unsavedCount}`);
    } catch {
      // A full `localStorage` must not fail a write that is stored.
    }
    this.#results.draw();
    this.#show({ waiting, refused: this.#queue.refused.length, ...(waiting === 0 && { upload: undefined }) });
    if (this.#answered !== (this.#answered = answered)) this.#refused.report(this.#closed.signal).catch(() => undefined);
    if (waiting > 0) this.#contact({});
  }

  #show(change: Partial<Status>): void {
    const before = this.#status, status = { ...before, ...change };
    const hasChanged = status.problem?.message !== before.problem?.message
      || (['waiting', 'refused', 'upload', 'isOnline', 'isPersistent'] as const).some(name => status[name] !== before[name]);
    if (hasChanged) this.#status = status;
    if (status.isOnline === false && before.isOnline !== false) this.#results.draw();
    if (hasChanged && !this.#closed.signal.aborted) apart(() => this.options.onStatus?.(status));
    for (const look of Array.from(this.#onStatus)) look();
  }

  /** Ends when the condition holds or the time is up, and fails when the device is closed. */
  #until(holds: () => boolean, ms?: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = ms && setTimeout(() => look(true), ms);
      const look = (isLate = false) => {
        if (!isLate && !holds() && !this.#closed.signal.aborted) return;
        clearTimeout(timer);
        this.#onStatus.delete(look);
        if (this.#closed.signal.aborted) reject(this.#closed.signal.reason);
        else resolve();
      };
      this.#onStatus.add(look);
      look();
    });
  }

  /** Has the queue sent. With `anew` it also greets a node, and does so at once although the last attempt has failed. */
  #contact({ anew, isOffline }: { anew?: boolean; isOffline?: boolean }): void {
    if (isOffline || !this.client.auth) this.#show({ isOnline: !isOffline });
    // Without a sign-in there are only public rows to follow.
    if (!this.client.auth) return void this.#results.followStored().catch(() => undefined);
    if (anew) this.#isGreeted = false;
    this.#isWanted = true;
    if (!this.#woken) void this.#run();
    else if (anew) this.#woken.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    for (let failures = 0; this.#isWanted && !signal.aborted;) {
      const woken = this.#woken = new AbortController();
      try {
        // The queries and writes with which a page begins share one greeting.
        await Promise.resolve();
        this.#isWanted = false;
        if (!this.#isGreeted) await this.#greet();
        if (this.#queue.waitingCount > 0) await this.#sendAll();
        failures = 0;
        this.#show({ isOnline: true, problem: undefined });
      } catch (failure) {
        const problem = errorOf(failure);
        this.#isWanted = true;
        this.#isGreeted &&= problem.status !== 0;
        this.#show({ isOnline: problem.status !== 0, problem });
        await pause(pauseMsAfter(failures++), AbortSignal.any([signal, woken.signal]));
      }
    }
    this.#woken = undefined;
  }

  async #sendAll(): Promise<void> {
    const { signal } = this.#closed;
    // A tab of version 0.3 takes the inner lock exclusively. It does not expect another sender, so that lock is never stolen.
    await this.#locks.hold('sender', signal, lost =>
      navigator.locks.request(`${this.store.name} sending`, { mode: 'shared', signal }, () => this.#sender.sendAll(lost)));
    this.#isWanted ||= this.#queue.waitingCount > 0;
  }

  async #greet(): Promise<void> {
    this.#isGreeted = true;
    try {
      const tables = [...new Set([...this.#tables.keys(), ...this.#results.tables, ...Object.keys(this.#queue.state.tables)])].slice(0, 1000);
      await this.#sender.greet(tables);
      for (const table of tables) this.#tables.set(table, true);
      // The first write to a related table may come offline, and needs its schema.
      for (const { table } of tables.flatMap(one => Object.values(this.#factsOf(one).schema?.relationships ?? {}))) if (table !== null) this.use(table);
      this.#show({ isOnline: true, ...(this.#status.problem?.status === 0 && { problem: undefined }) });
    } catch (failure) {
      this.#isGreeted = false;
      // The stored queries learn by themselves that the person is no longer let in.
      if (errorOf(failure).status === 401) await this.#results.followStored();
      throw failure;
    }
    await this.#results.followStored();
  }

  /** Removes the committed writes that the results have. */
  async #tidy(): Promise<void> {
    const [{ state: { committed }, writes }, before] = [this.#queue, this.#tidyings];
    this.#tidyings = new Map(this.#status.isOnline ? committed.map(({ last }) => [last, (before.get(last) ?? 0) + 1]) : []);
    if (this.#tidyings.size === 0) return;
    const heads = await this.store.heads(), tables = new Set(writes.flatMap(({ stamp, changes }) => (stamp ? changes.map(({ table }) => table) : [])));
    // The second look leaves other tabs the time to get a write too.
    const isDue = (looks: number, round: (typeof committed)[number]) => looks >= mostTidyings || (looks > 1 && this.#results.haveAll(heads, tables, round));
    const kept = committed.findIndex(round => !isDue(this.#tidyings.get(round.last)!, round)), last = committed[(kept < 0 ? committed.length : kept) - 1]?.last;
    if (last === undefined) return;
    await this.#queue.change((state, stores) => {
      state.committed = state.committed.filter(round => round.last > last);
      stores.writes.delete(IDBKeyRange.upperBound(last));
    });
  }
}

/** The write of a table reaches the device one microtask after its call, and must not be overtaken by a later call. */
const earlierWrites = (): Promise<void> => Promise.resolve();

function requireArray(value: unknown, usage: string): void {
  if (!Array.isArray(value)) throw new HarperError(400, `Pass an array, as in ${usage}`);
}
