// The option `offline`. `connect` loads this file only for a client that has it.
import type { Auth } from '../auth.js';
import { type Draft, draftOf, type Kind } from '../draft.js';
import { errorOf, HarperError, signedOutError } from '../error.js';
import { apart, pause, pauseMsAfter } from '../events.js';
import type { Nodes } from '../nodes.js';
import type { Requests } from '../requests.js';
import type { Listener, LiveOptions } from '../result.js';
import { removeStores, type SignOutOptions, storage, storeOf } from '../stores.js';
import type { LiveStream } from '../stream.js';
import { type Change, changeOf, type Facts, keyOf, type Known, shownOf } from './changes.js';
import type { Asked } from './kept-result.js';
import { clearOtherStores } from './other-stores.js';
import { nameOf, Queue } from './queue.js';
import { Results } from './results.js';
import { Sender } from './sender.js';
import { type Refused, resultOf, Store } from './store.js';
import type { Device, OfflineOptions, QueuedWrite, Status, TableWrites } from './types.js';

export interface Client { nodes: Nodes; requests: Requests; stream: LiveStream; auth?: Auth; user: string; signedOut?: AbortSignal }

interface Asking { drafts: Draft[]; resolve(): void; reject(failure: unknown): void }

/** How long the first write to a table waits for what a node says of it. */
const factsMs = 2000;

/** A node tells a query its place every 15 seconds. A result that lacks a write after twice that time is at a node that lacks it too. */
const tidyMs = 5000, mostTidyings = 7;

const mostFetched = 1000;

export class OpenDevice implements Device<any> {
  readonly #closed = new AbortController();
  readonly #queue: Queue;
  readonly #sender: Sender;
  readonly #results: Results;
  /** Records that `get` and `find` have brought, or that the device has written. Their user has seen them too. */
  readonly #fetched = new Map<string, Known>();
  /** The number of the last committed write that `#fetched` has. */
  #lastFetched = 0;
  readonly #onStatus = new Set<() => void>();
  /** The tables that this tab has used, and whether a node has described them since the last failure. */
  readonly #tables = new Map<string, boolean>();
  #status: Status = { waiting: 0, isPersistent: false };
  #order: Promise<unknown> = Promise.resolve();
  #asking: Asking[] = [];
  #adding: Promise<void> = Promise.resolve();
  #woken?: AbortController;
  #isWanted = false;
  #isGreeted = false;
  #answered?: number;
  #lastTime = 0;
  /** How often each round was looked at, by the number of its last write. */
  #tidyings = new Map<number, number>();

  private constructor(private readonly client: Client, private readonly options: OfflineOptions, private readonly store: Store) {
    this.#queue = new Queue(store, () => this.#onQueue());
    this.#sender = new Sender(this.#queue, client.nodes, client.requests, this.#closed.signal);
    const onStale = (isStale: boolean) => this.#contact({ anew: !isStale || this.#status.isOnline, isOffline: isStale });
    const around = { store, queue: this.#queue, stream: client.stream, isOffline: () => this.#status.isOnline === false, onStale };
    this.#results = new Results(around, options.mostQueries ?? 50);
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
    const facts = drafts.map(({ table }) => this.#factsOf(table)), refusing = facts.find(one => one.refusal);
    if (refusing) throw new HarperError(refusing.status!, refusing.refusal!);
    if (new Set(facts.flatMap(one => one.database ?? [])).size > 1) throw new HarperError(400, 'A transaction writes the tables of one database');
    await earlierWrites();
    if (drafts.length > 0) await (await this.#inOrder(async () => ({ added: this.#add(drafts) }))).added;
  }

  clear(options: SignOutOptions = {}): void {
    // A worker has no list of the stores.
    if (this.#status.waiting + this.#queue.refusedCount > 0 && !options.discard)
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
    this.#use(asked.table);
    return this.#results.follow(asked, listener, options);
  }

  /** Queues a write, and returns its key. A table that takes no offline writes gets it by `direct` while a node is in reach. */
  async write(draft: Draft, direct: () => Promise<unknown>): Promise<unknown> {
    const { key, added } = await this.#inOrder(async () => {
      this.#use(draft.table);
      if (!this.#queue.state.tables[draft.table]) await this.#until(() => this.#isDescribed(draft.table), factsMs);
      if (this.#factsOf(draft.table).refusal) return {};
      const given = keyOf(draft, this.#factsOf(draft.table));
      return { key: given, added: this.#add([{ ...draft, key: given }]) };
    });
    if (added) return added.then(() => key);
    const { status, refusal } = this.#factsOf(draft.table);
    if (!await this.isInStep()) throw new HarperError(status!, refusal!);
    return direct();
  }

  /** Reads from a node if that has all writes of the device. Otherwise it reads from the store, if that has the answer. */
  async read(asked: Asked, key: unknown, remote: () => Promise<any>): Promise<any> {
    const { table, query: { select } } = asked;
    this.#use(table);
    const local = async () => {
      if (key === undefined) return this.#results.find(asked).then(rows => rows && { answer: rows });
      const found = select ? undefined : await this.#results.get(table, keyOf({ table, kind: 'put', key, json: '' }, this.#factsOf(table)));
      return found && { answer: found.row };
    };
    const stored = await this.isInStep() ? undefined : await local();
    const answer = stored ? stored.answer : await remote().catch(async failure => {
      const found = errorOf(failure).status === 0 && await local();
      return found ? found.answer : Promise.reject(failure);
    });
    if (key !== undefined && answer === undefined) this.#fetched.delete(nameOf(table, keyOf({ table, kind: 'put', key, json: '' }, this.#factsOf(table))));
    for (const row of select ? [] : [answer ?? []].flat().slice(0, mostFetched))
      this.#noteFetched(nameOf(table, row[this.#factsOf(table).key ?? 'id']), { row: structuredClone(row), isWhole: true });
    return answer;
  }

  /** Waits until a node has all writes so far. False: none is in reach, or it lets them wait. */
  async isInStep(): Promise<boolean> {
    await this.#order;
    await this.#adding;
    const last = this.#queue.writes.at(-1)?.number ?? 0, isSent = () => this.#queue.state.answered >= last;
    await this.#until(() => this.#status.isOnline === false || !!this.#status.problem || (!!this.#status.isOnline && isSent()), this.client.requests.timeoutMs);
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
    if (typeof auth === 'object' && 'token' in auth) auth.keep?.();
    if (this.client.user) clearOtherStores(this.store.name).catch(() => undefined);
    globalThis.addEventListener('online', () => this.#contact({ anew: true }), { signal });
    globalThis.addEventListener('offline', () => this.#contact({ anew: true, isOffline: true }), { signal });
    void navigator.storage.persisted().then(isPersistent => this.#show({ isPersistent }));
    const timer = setInterval(() => this.#tidy().catch(() => undefined), tidyMs);
    signal.addEventListener('abort', () => clearInterval(timer));
    this.#contact({ anew: true, isOffline: !navigator.onLine });
  }

  #factsOf(table: string): Facts {
    return this.#queue.state.tables[table] ?? {};
  }

  #isDescribed(table: string): boolean {
    return this.#tables.get(table) || this.#status.isOnline === false || !!this.#status.problem || !this.client.auth;
  }

  #use(table: string): void {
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
  #add(drafts: Draft[]): Promise<void> {
    if (this.#closed.signal.aborted) throw this.#closed.signal.reason;
    if (!this.client.auth) throw new HarperError(401, 'Must login');
    return new Promise((resolve, reject) => {
      if (this.#asking.push({ drafts, resolve, reject }) === 1) this.#adding = this.#adding.then(() => this.#addAll());
    });
  }

  async #addAll(): Promise<void> {
    const [asking, made] = [this.#asking.splice(0), new Map<string, Change>()];
    try {
      const seen = new Map<string | undefined, Record<string, number>>();
      const writes = asking.map(({ drafts }) => {
        const { database } = this.#factsOf(drafts[0]!.table);
        if (!seen.has(database)) seen.set(database, this.#results.seenOf(database));
        // A new record must sort after those that the device has seen, whatever its clock says.
        this.#lastTime = Math.max(Date.now(), this.#lastTime + 1, ...Object.values(seen.get(database)!).map(version => version + 1));
        const changes = drafts.map(draft => {
          const name = nameOf(draft.table, draft.key), earlier = made.get(name);
          const before = earlier ? leftBy(earlier) : this.#knownOf(draft.table, draft.key);
          return made.set(name, changeOf(draft, draft.key, this.#factsOf(draft.table), before, this.#lastTime)).get(name)!;
        });
        return { changes, seen: seen.get(database)! };
      });
      const isFirst = this.#queue.writes.length === 0;
      await this.#queue.add(writes);
      for (const { resolve } of asking) resolve();
      // Some browsers ask the person, so this waits until there is something to lose.
      if (isFirst && !this.#status.isPersistent) void navigator.storage.persist?.().then(isPersistent => this.#show({ isPersistent }));
    } catch (failure) {
      for (const { reject } of asking) reject(failure);
    }
  }

  /** The record as its user last saw it. */
  #knownOf(table: string, key: unknown): Known | undefined {
    const [shown, last] = [this.#results.knownOf(table, key, true), this.#queue.lastChangeOf(table, key)];
    // A large result shows a delete only after its rest.
    if (last?.change.kind === 'delete' && !last.write.stamp) return undefined;
    if (shown?.isWhole || (shown && !last)) return shown;
    if (last) return leftBy(last.change) ?? shown;
    return this.#fetched.get(nameOf(table, key)) ?? this.#results.knownOf(table, key, false);
  }

  #noteFetched(name: string, known: Known | undefined): void {
    this.#fetched.delete(name);
    if (known && this.#fetched.set(name, known).size > mostFetched) this.#fetched.delete(this.#fetched.keys().next().value!);
  }

  /** A committed write soon leaves the queue. The next one must still know its record, or it would bring that back after a delete. */
  #noteCommitted(): void {
    for (const { number, changes, stamp } of this.#queue.writes) {
      if (!stamp) return;
      if (number <= this.#lastFetched) continue;
      this.#lastFetched = number;
      for (const change of changes) {
        const { table, key } = change, isShown = this.#results.knownOf(table, key, true) !== undefined;
        this.#noteFetched(nameOf(table, key), isShown ? undefined : leftBy(change));
      }
    }
  }

  #onQueue(): void {
    if (this.#closed.signal.aborted) return;
    const { waitingCount: waiting, state: { answered } } = this.#queue;
    this.#noteCommitted();
    try {
      storage()?.setItem(this.store.name, `${waiting + this.#queue.refusedCount}`);
    } catch {
      // A full `localStorage` must not fail a write that is stored.
    }
    this.#results.draw();
    this.#show({ waiting });
    if (this.#answered !== (this.#answered = answered)) this.#handOver().catch(() => undefined);
    if (waiting > 0) this.#contact({});
  }

  #show(change: Partial<Status>): void {
    const before = this.#status, status = { ...before, ...change };
    const hasChanged = status.problem?.message !== before.problem?.message
      || (['waiting', 'isOnline', 'isPersistent'] as const).some(name => status[name] !== before[name]);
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
        if (this.#queue.waitingCount > 0) await navigator.locks.request(`${this.store.name} sending`, { signal }, () => this.#sender.sendAll());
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

  async #greet(): Promise<void> {
    this.#isGreeted = true;
    try {
      const tables = [...new Set([...this.#tables.keys(), ...this.#results.tables, ...Object.keys(this.#queue.state.tables)])].slice(0, 1000);
      await this.#sender.greet(tables);
      for (const table of tables) this.#tables.set(table, true);
      this.#show({ isOnline: true });
    } catch (failure) {
      this.#isGreeted = false;
      // The stored queries learn by themselves that the person is no longer let in.
      if (errorOf(failure).status === 401) await this.#results.followStored();
      throw failure;
    }
    await this.#results.followStored();
  }

  /** Gives the application the refused writes. Each stays until it has taken it. */
  #handOver(): Promise<void> {
    return navigator.locks.request(`${this.store.name} refused`, { signal: this.#closed.signal }, async () => {
      for (const { write, status, message, mayHaveWritten } of await this.store.read(['refused'], ({ refused }) => resultOf<Refused[]>(refused.getAll()))) {
        const error = new HarperError(status, message, mayHaveWritten);
        // The application learns that the record is gone, and may make it anew.
        for (const { table, key } of status === 412 ? write.changes : []) this.#fetched.delete(nameOf(table, key));
        try {
          if (this.options.onRefused) await this.options.onRefused({ ...shownOf(write), error });
          else reportError(error);
        } catch (failure) {
          reportError(failure);
          continue;
        }
        await this.#queue.change((_, { refused }) => void refused.delete(write.number));
      }
    });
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

const leftBy = ({ kind, after }: Change): Known | undefined => (kind === 'delete' ? undefined : after);
