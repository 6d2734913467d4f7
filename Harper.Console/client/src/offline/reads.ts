import { errorOf } from '../error.js';
import { keyOf, type Row } from './changes.js';
import type { FileAddress, FileCache, TaggedFile } from './file-cache.js';
import type { Asked } from './kept-result.js';
import type { Queue } from './queue.js';
import type { SeenRecords } from './seen-records.js';
import type { StoredRows } from './stored-rows.js';

interface Connection {
  use(table: string): void;
  isInStep(ms: number): Promise<boolean>;
  requireInStep(): Promise<void>;
}

/** Undefined: the store cannot answer. */
type Local<T> = Promise<{ answer: T } | undefined>;

/** How long a read that the store can answer waits for the first contact, and for the queue to be sent. */
const patienceMs = 3000;

/** Reads from a node if that has all writes of the device, and otherwise from the store. Offline, a read that the store cannot answer fails. */
export class Reads {
  constructor(
    private readonly connection: Connection, private readonly queue: Queue, private readonly rows: StoredRows,
    private readonly files: FileCache, private readonly seen: SeenRecords,
  ) {}

  async get(table: string, key: unknown, select: readonly string[] | undefined, remote: () => Promise<any>): Promise<any> {
    const row = await this.#read(table, async () => structuredClone(await this.rows.get(table, this.#keyOf(table, key), select)), remote);
    if (row === undefined) this.seen.forget(table, this.#keyOf(table, key));
    else if (row && !select) this.seen.noteRead(table, [row]);
    return row;
  }

  async find(asked: Asked, remote: () => Promise<any>): Promise<any> {
    const rows = await this.#read(asked.table, () => this.rows.find(asked).then(found => found && { answer: structuredClone(found) }), remote);
    if (!asked.query.select) this.seen.noteRead(asked.table, [rows ?? []].flat());
    return rows;
  }

  count(asked: Asked, remote: () => Promise<number>): Promise<number> {
    const query = { ...asked.query, select: [] };
    return this.#read(asked.table, () => this.rows.find({ ...asked, query }).then(found => found && { answer: found.length }), remote);
  }

  /** `download` returns the cached file if the node says that it is current. */
  file(table: string, key: unknown, attribute: string, download: (cached?: TaggedFile) => Promise<TaggedFile | undefined>): Promise<File | undefined> {
    return this.#readFile(table, key, attribute, async address => {
      const cached = await this.files.get(address, this.seen.of(table, address.key)?.row[attribute]);
      const current = await download(cached).catch(async failure => {
        if (failure.status === 403) await this.files.remove(address);
        throw failure;
      });
      if (current !== cached) await (current?.tag ? this.files.put(address, current.file, current.tag) : this.files.remove(address));
      return current?.file;
    });
  }

  /** The file itself where no node can give a link to it now. */
  link(table: string, key: unknown, attribute: string, remote: () => Promise<string | undefined>): Promise<File | string | undefined> {
    // A link may be meant for somebody else, so it waits for an upload that is under way.
    return this.#read<File | string | undefined>(table, () => this.#localFile({ table, key: this.#keyOf(table, key), attribute }), remote, Infinity);
  }

  #readFile(table: string, key: unknown, attribute: string, remote: (address: FileAddress) => Promise<File | undefined>): Promise<File | undefined> {
    const address = () => ({ table, key: this.#keyOf(table, key), attribute });
    // Pictures do not wait behind uploads.
    return this.#read(table, () => this.#localFile(address()), () => remote(address()), this.queue.waitingCount > 0 ? 1 : patienceMs);
  }

  async #localFile(address: FileAddress): Local<File | undefined> {
    const { table, key, attribute } = address;
    const record = await this.rows.get(table, key, [attribute]);
    const value: Row | undefined = record ? record.answer?.[attribute] ?? null : this.seen.of(table, key)?.row[attribute];
    if (value === null) return { answer: undefined };
    if (value instanceof Blob) return { answer: value instanceof File ? value : new File([value], 'blob', { type: value.type }) };
    const cached = await this.files.get(address, value);
    return cached && (value?.tag ?? cached.tag) === cached.tag ? { answer: cached.file } : undefined;
  }

  async #read<T>(table: string, local: () => Local<T>, remote: () => Promise<T>, waitMs: number = patienceMs): Promise<T> {
    this.connection.use(table);
    if (!await this.connection.isInStep(waitMs)) {
      const stored = await local();
      if (stored) return stored.answer;
      await this.connection.requireInStep();
    }
    return remote().catch(async failure => {
      const stored = errorOf(failure).status === 0 && await local();
      return stored ? stored.answer : Promise.reject(failure);
    });
  }

  #keyOf(table: string, key: unknown): unknown {
    return keyOf({ table, kind: 'put', key, json: '' }, this.queue.factsOf(table));
  }
}
