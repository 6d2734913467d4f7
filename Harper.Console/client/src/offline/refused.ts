import { type Draft, draftOf } from '../draft.js';
import { HarperError } from '../error.js';
import { changeOf, keyOf, shownOf } from './changes.js';
import type { Queue } from './queue.js';
import type { SeenRecords } from './seen-records.js';
import { type Refused, resultOf, type Store } from './store.js';
import type { OfflineOptions, QueuedChange, RefusedWrite } from './types.js';

/** An application that never lists refused writes never discards one either, so it keeps only the latest. */
const mostUnlisted = 100;

/** The stored list of the writes that a node has refused. */
export class RefusedWrites {
  #isListed = false;

  constructor(
    private readonly store: Store, private readonly queue: Queue, private readonly seen: SeenRecords, private readonly options: OfflineOptions,
  ) {}

  async list(): Promise<RefusedWrite[]> {
    this.#isListed = true;
    // A full store must still show the list, from which the person makes room.
    if (!this.queue.state.listsRefused) await this.queue.change(state => state.listsRefused = true).catch(() => undefined);
    return this.#read();
  }

  async correct(id: number, drafts: Draft[]): Promise<void> {
    const changes = drafts.map(draft => changeOf(draft, draft.key, this.queue.factsOf(draft.table), undefined, Date.now()));
    const isFound = await this.store.writeQueue(async ({ refused }) => {
      const stored = await resultOf<Refused | undefined>(refused.get(id));
      if (stored) refused.put({ ...stored, write: { ...stored.write, changes } });
      return !!stored;
    });
    if (!isFound) throw new HarperError(404, `There is no refused write ${id}: it was resent or discarded`);
  }

  discard(ids: readonly number[]): Promise<void> {
    return this.queue.change((_, { refused }) => ids.forEach(id => refused.delete(id)));
  }

  /** Tells the application of the new refusals, in one tab. */
  report(signal: AbortSignal): Promise<void> {
    return navigator.locks.request(`${this.store.name} refused`, { signal }, async () => {
      if (this.queue.refused.length === 0) return;
      await this.queue.read();
      for (const id of this.queue.unreported) {
        const [write] = await this.#read(id);
        if (write && await this.#tell(write)) await this.#noteReported(id);
      }
    });
  }

  /** False: the callback has failed, so it gets the write again later. */
  async #tell(write: RefusedWrite): Promise<boolean> {
    // The application learns that the record is gone, and may make it anew.
    for (const { table, key } of write.error.status === 412 ? write.changes : []) this.seen.forget(table, key);
    try {
      if (this.options.onRefused) await this.options.onRefused(write);
      else if (!this.#isListed && !this.queue.state.listsRefused) reportError(write.error);
      return true;
    } catch (failure) {
      reportError(failure);
      return false;
    }
  }

  #noteReported(id: number): Promise<void> {
    const listed = new Set(this.queue.refused);
    return this.queue.change((state, { refused }) => {
      state.reported = [...state.reported ?? [], id].filter(one => listed.has(one));
      if (!state.listsRefused) for (const old of state.reported.slice(0, -mostUnlisted)) refused.delete(old);
    });
  }

  /** Without an id it reads all. */
  async #read(id?: number): Promise<RefusedWrite[]> {
    const stored = await this.store.read(['refused'], ({ refused }) => resultOf<Refused[]>(refused.getAll(id)));
    return stored.map(({ write, status, message, mayHaveWritten }) =>
      ({ id: write.number, ...shownOf(write), error: new HarperError(status, message, mayHaveWritten) }));
  }
}

/** An insert keeps the key that it was given, since later writes refer to it. */
export function draftsOf(changes: readonly QueuedChange[], queue: Queue): Draft[] {
  if (changes.length === 0) throw new TypeError('A write needs at least one change: discard it instead');
  return changes.map(({ table, kind, key, value }) => {
    if (!['insert', 'put', 'patch', 'delete'].includes(kind)) throw new TypeError(`'${kind}' is no kind of change: use insert, put, patch or delete`);
    const draft = draftOf(table, kind, key, value), facts = queue.factsOf(table);
    const keepsKey = kind === 'insert' && key !== undefined && (value[facts.key ?? 'id'] ?? null) === null;
    return { ...draft, key: keyOf(keepsKey ? { ...draft, kind: 'put' } : draft, facts) };
  });
}
