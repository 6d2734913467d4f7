// One person's database in IndexedDB. Its version never changes, so no new page has to migrate or to drop a queue.
import { HarperError } from '../error.js';
import type { Entry } from '../order.js';
import type { PlainQuery } from '../query.js';
import type { Facts, Stamp, Write } from './changes.js';
import type { Vector } from './place.js';
import type { QueuedUntil } from './restore.js';

/** The writes that the device has bound to one node. It sends no others until it knows their outcome. */
export interface Round { database: string; node: string; tag: string; count: number }

export interface State {
  /** Tells a store from one that has replaced it. Undefined: version 0.3 created it. */
  id?: string;
  device: string;
  /** The person as the nodes name it. They take the queue from nobody else. */
  user?: string;
  /** The number of the last round. */
  round: number;
  sending?: Round;
  /** The writes up to this number are committed or refused. */
  answered: number;
  /** Committed writes stay until the results have them. */
  committed: (Stamp & { first: number; last: number })[];
  /** What the device has written, by database. */
  written: Record<string, Vector>;
  tables: Record<string, Facts>;
  queuedUntil?: QueuedUntil;
  /** The application shows the refused writes, so none is dropped for it. */
  listsRefused?: boolean;
  /** The numbers of the refused writes that were reported to the application. */
  reported?: number[];
}

/** A stored result. Its records lie in pages, because the browser takes a hundred times longer for single ones. */
export interface Head {
  path: string;
  table: string;
  query: PlainQuery;
  place?: string;
  usedAt: number;
  /** Changes with each save, so that a tab notices when the pages are no longer those that it wrote. */
  revision: number;
}

export interface Refused { write: Write; status: number; message: string; mayHaveWritten: boolean }

type Part = 'state' | 'writes' | 'refused' | 'heads' | 'pages';
export type Parts = Record<Part, IDBObjectStore>;

export const resultOf = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => Object.assign(request, { onsuccess: () => resolve(request.result), onerror: () => reject(request.error) }));

export const pagesOf = (path: string): IDBKeyRange => IDBKeyRange.bound([path, 0], [path, Infinity]);

export class Store {
  #database!: IDBDatabase;
  #reopening?: Promise<void>;
  #isClosed = false;

  private constructor(readonly name: string, readonly onRemoved: () => void) {}

  /** `onRemoved` is called when another tab, the person or the browser removes the database. */
  static async open(name: string, onRemoved: () => void): Promise<Store> {
    const store = new Store(name, onRemoved);
    await store.#connect(({ result }) => createParts(result)).catch(failure => Promise.reject(failureOf(failure)));
    return store;
  }

  close(): void {
    this.#isClosed = true;
    this.#database.close();
  }

  /** A lost connection aborts the transactions under way, so a read is tried twice. */
  read<T>(parts: Part[], work: (stores: Parts) => Promise<T>): Promise<T> {
    const attempt = () => this.#run(parts, 'readonly', 'relaxed', work);
    return attempt().catch(attempt);
  }

  /** Waits for the disk. A queue that went back after a loss of power could not tell which of its writes were sent. */
  writeQueue<T>(work: (stores: Parts) => T | Promise<T>): Promise<T> {
    return this.#run(['state', 'writes', 'refused'], 'readwrite', 'strict', work);
  }

  changeState(change: (state: State, stores: Parts) => void): Promise<void> {
    return this.writeQueue(async stores => {
      const state: State = await resultOf(stores.state.get(0));
      change(state, stores);
      stores.state.put(state, 0);
    });
  }

  writeResults<T>(work: (stores: Parts) => T | Promise<T>): Promise<T> {
    return this.#run(['heads', 'pages'], 'readwrite', 'relaxed', work);
  }

  heads(): Promise<Head[]> {
    return this.read(['heads'], ({ heads }) => resultOf(heads.getAll()));
  }

  /** Undefined: the result is not stored. */
  load(path: string): Promise<{ head: Head; pages: Entry[][] } | undefined> {
    return this.read(['heads', 'pages'], async ({ heads, pages }) => {
      const [head, all] = await Promise.all([resultOf(heads.get(path)), resultOf(pages.getAll(pagesOf(path)))]);
      return head && { head, pages: all };
    });
  }

  /** Without a path it forgets all results, and the cached files. */
  forget(path?: string): Promise<void> {
    return this.writeResults(({ heads, pages }) => {
      if (path === undefined) return [heads, pages].forEach(part => part.clear());
      heads.delete(path);
      pages.delete(pagesOf(path));
    });
  }

  async #connect(onMissing: (request: IDBOpenDBRequest) => void): Promise<void> {
    const request = indexedDB.open(this.name, 1);
    request.onupgradeneeded = () => onMissing(request);
    const database = this.#database = await resultOf(request);
    database.onversionchange = () => this.#noteRemoved();
    // iOS closes the connections of background pages, and keeps their data.
    database.onclose = () => this.#reopen().catch(() => undefined);
    if (this.#isClosed) database.close();
  }

  #reopen(): Promise<void> {
    this.#database.close();
    return this.#reopening ??= this.#connect(({ transaction }) => {
      transaction!.abort();
      this.#noteRemoved();
    }).finally(() => this.#reopening = undefined);
  }

  #noteRemoved(): void {
    this.close();
    this.onRemoved();
  }

  async #run<T>(parts: Part[], mode: IDBTransactionMode, durability: IDBTransactionDurability, work: (stores: Parts) => T | Promise<T>): Promise<T> {
    let transaction: IDBTransaction | undefined;
    try {
      const begin = () => this.#database.transaction(parts, mode, { durability });
      try {
        transaction = begin();
      } catch (failure) {
        if (this.#isClosed) throw failure;
        await this.#reopen();
        transaction = begin();
      }
      const own = transaction;
      const ended = new Promise((resolve, reject) => Object.assign(own, { oncomplete: resolve, onabort: () => reject(own.error) }));
      const stores = Object.fromEntries(parts.map(part => [part, own.objectStore(part)])) as Parts;
      return (await Promise.all([(async () => work(stores))(), ended]))[0];
    } catch (failure) {
      try {
        transaction?.abort();
      } catch {
        // It has ended by itself.
      }
      throw failureOf(transaction?.error ?? failure);
    }
  }
}

function createParts(database: IDBDatabase): void {
  const device = crypto.randomUUID();
  const state: State = { id: device, device, round: 0, answered: 0, committed: [], written: {}, tables: {} };
  database.createObjectStore('state').put(state, 0);
  database.createObjectStore('writes', { keyPath: 'number', autoIncrement: true });
  database.createObjectStore('refused', { keyPath: 'write.number' });
  database.createObjectStore('heads', { keyPath: 'path' });
  database.createObjectStore('pages');
}

function failureOf(failure: any): HarperError {
  const isFull = failure?.name === 'QuotaExceededError';
  const words = isFull
    ? 'The store of this device is full: make room, or connect so that waiting writes can leave'
    : `The store has failed: ${failure?.message}`;
  return Object.assign(new HarperError(isFull ? 507 : 500, words), { cause: failure });
}
