import { draftOf, type Kind } from './draft.js';
import { HarperError, signedOutError } from './error.js';
import { apart, pause, pauseMsAfter } from './events.js';
import { fileOf, formOf, localUrlOf } from './files.js';
import { parse } from './json.js';
import type { OpenDevice } from './offline/index.js';
import { conditionOf, keyText, type PlainQuery, queryText, termsOf } from './query.js';
import type { Answer, Requests } from './requests.js';
import { type LiveOptions, LiveResult } from './result.js';
import type { LiveStream } from './stream.js';
import type { Progress } from './transfer.js';
import type { Addition, FileAttribute, Insert, Key, Patch, Query, Selectable, Selected, TableType, Where } from './types.js';

export interface UploadOptions {
  /** Reports how much of a record with files is sent. A queued write reports in the device's `status.upload` instead. */
  onProgress?(progress: Progress): void;
}

export interface WriteOptions extends UploadOptions {
  /** The write fails with 412 unless the record has this version. Null: unless there is no record. */
  ifVersion?: string | null;
}

/** In a patch, adds to the stored number. Additions that cross on different nodes all count. */
export const add = (value: number | bigint): Addition => ({ __op__: 'add', value });

/** A copy that the store can keep, also of the proxies that frameworks make. */
const copyOf = (part: any): any => (Array.isArray(part) ? part.map(copyOf)
  : part?.constructor === Object ? Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, copyOf(inner)])) : part);

/** The records of an exported table. */
export class Table<T extends TableType> {
  private readonly path: string;

  /**
   * @param device Undefined: the client lacks the option `offline`.
   * @internal
   */
  constructor(
    private readonly name: string, private readonly requests: Requests, private readonly stream: LiveStream, private readonly device?: Promise<OpenDevice>,
  ) {
    this.path = name ? `/${name}/` : '/';
  }

  async get<S extends Selectable<T> = '*'>(key: Key<T>, { select }: { select?: readonly S[] } = {}): Promise<Selected<T, S> | undefined> {
    const path = this.#pathOf({ select }, keyText(key));
    const remote = () => this.#read(path).then(({ isMissing, text }) => (isMissing ? undefined : parse<any>(text)));
    return this.device ? (await this.device).reads.get(this.name, key, select, remote) : remote();
  }

  /** The record with its version, for `ifVersion`. */
  async getVersioned(key: Key<T>): Promise<{ record: T['record']; version: string } | undefined> {
    const { isMissing, text, headers } = await this.#send('GET', this.path + keyText(key));
    // A proxy that compresses marks the tag as weak.
    return isMissing ? undefined : { record: parse(text), version: this.#header(headers, 'ETag').replace(/^W\//, '') };
  }

  /** The file in a Blob attribute. Undefined: there is no such record, or it has no file. */
  async file(key: Key<T>, attribute: FileAttribute<T>): Promise<File | undefined> {
    const path = `${this.#fileOf(key, attribute)}?download`;
    const download = async (cached?: { file: File; tag: string }) => {
      const { isMissing, status, bytes, headers } = await this.#read(path, cached && { 'if-none-match': `"${cached.tag}"` });
      if (status === 304) return cached;
      if (isMissing) return undefined;
      const file = fileOf(bytes, this.#header(headers, 'Content-Disposition'), headers.get('content-type') ?? '');
      return { file, tag: /"(.*)"/.exec(headers.get('etag') ?? '')?.[1] ?? '' };
    };
    return this.device ? (await this.device).reads.file(this.name, key, attribute, download) : (await download())?.file;
  }

  /** The result of `file` as a URL within this page, as for an `<img>` that works offline. Release it with `URL.revokeObjectURL`. */
  async fileUrl(key: Key<T>, attribute: FileAttribute<T>): Promise<string | undefined> {
    const file = await this.file(key, attribute);
    return file && localUrlOf(file);
  }

  /** A URL of the file that needs no sign-in, as for an `<img>`. It ends after `expiresIn` seconds, or when the caller loses the record. */
  async link(key: Key<T>, attribute: FileAttribute<T>, { expiresIn = 3600 }: { expiresIn?: number } = {}): Promise<string | undefined> {
    const path = `${this.#fileOf(key, attribute)}?link=${expiresIn}`, remote = () => this.#link(path, attribute);
    const found = await (this.device ? (await this.device).reads.link(this.name, key, attribute, remote) : remote());
    return found instanceof Blob ? localUrlOf(found) : found;
  }

  async #link(path: string, attribute: string): Promise<string | undefined> {
    const { isMissing, text, node } = await this.#read(path);
    if (isMissing) return undefined;
    const url = parse<{ url?: string } | null>(text)?.url;
    if (!url?.includes('?signature=')) throw new HarperError(501, `${this.path} gives no link to '${attribute}': it must be a Blob, without a class's own get`);
    return node + url;
  }

  async find<S extends Selectable<T> = '*'>(query: Query<T, S> = {}): Promise<Selected<T, S>[]> {
    const path = this.#pathOf(query), remote = async () => parse<any>((await this.#read(path)).text);
    if (!this.device) return remote();
    const asked = { ...this.#liveOf(query), query: copyOf(query) };
    return (await this.device).reads.find(asked, remote);
  }

  async count(where?: Where<T>): Promise<number> {
    if (where && conditionOf(where) === false) return 0;
    const path = this.#pathOf({ where, limit: 0 }), asked = this.#liveOf({ where });
    const remote = async () => {
      const { headers } = await this.#read(path, { prefer: 'count=exact' });
      return Number(this.#header(headers, 'Content-Range').split('/')[1]);
    };
    return this.device ? (await this.device).reads.count(asked, remote) : remote();
  }

  /**
   * Calls the listener with the whole result, and again after each change of it. `mayBePartial` is true for a class that sends events of its own, since
   * nothing tells where its first records end. Returns the function that ends this.
   */
  live<S extends Selectable<T> = '*'>(
    query: Query<T, S>, listener: (records: Selected<T, S>[], mayBePartial: boolean) => void, options: LiveOptions = {},
  ): () => void {
    const terms = termsOf(query);
    if (terms.some(term => term.includes('.'))) throw new TypeError('A live query sorts by attributes of its own table, not by paths');
    const asked = this.#liveOf(query);
    if (!this.device) return this.stream.add(new LiveResult(asked.path, terms, query.limit, listener, options));
    let stop: (() => void) | undefined, isStopped = false;
    this.device.then(device => isStopped || (stop = device.live(asked, listener, options)), failure => isStopped || apart(() => {
      if (!options.onError) throw failure;
      options.onError(failure);
    }));
    return () => {
      isStopped = true;
      stop?.();
    };
  }

  /** Creates a record, and returns its key. Fails with 409 if the key is taken. */
  async insert(record: Insert<T>, { onProgress }: UploadOptions = {}): Promise<Key<T>> {
    const direct = async () => parse<any>((await this.requests.send('POST', this.path, formOf(record) ?? record, {}, { onProgress })).text || 'null');
    return this.device ? this.#queue('insert', undefined, record, direct) : direct();
  }

  /** Creates or replaces a record. */
  async put(key: Key<T>, record: Insert<T>, options: WriteOptions = {}): Promise<void> {
    await this.#write('put', key, record, options);
  }

  /** Changes some attributes. Fails with 412 if there is no such record, so that a late edit does not bring a deleted one back. */
  async patch(key: Key<T>, changes: Patch<T>, { ifVersion = '*', onProgress }: WriteOptions = {}): Promise<void> {
    await this.#write('patch', key, changes, { ifVersion, onProgress });
  }

  async delete(key: Key<T>, options: WriteOptions = {}): Promise<void> {
    await this.#write('delete', key, undefined, options);
  }

  /** Reads a record and patches it, and begins again if somebody has changed it in between. Fails with 404 if there is none. */
  async modify(key: Key<T>, change: (record: T['record']) => Patch<T> | Promise<Patch<T>>): Promise<void> {
    const { signedOut } = this.requests, late = AbortSignal.timeout(this.requests.timeoutMs);
    for (let failures = 0; ; await pause(pauseMsAfter(Math.min(failures++, 3)), late)) {
      if (signedOut?.aborted) throw signedOutError();
      const found = await this.getVersioned(key);
      if (!found) throw new HarperError(404, `There is no record ${this.path}${key}`);
      const changes = await change(found.record);
      if (signedOut?.aborted) throw signedOutError();
      try {
        return await this.patch(key, changes, { ifVersion: found.version });
      } catch (failure) {
        if (!(failure instanceof HarperError) || failure.status !== 412 || failure.mayHaveWritten || late.aborted) throw failure;
      }
    }
  }

  #write(kind: Kind, key: unknown, value: unknown, { ifVersion, onProgress }: WriteOptions): Promise<unknown> {
    const condition: Record<string, string> = ifVersion === null ? { 'if-none-match': '*' } : ifVersion === undefined ? {} : { 'if-match': ifVersion || '""' };
    const direct = () => this.#send(kind.toUpperCase(), this.path + keyText(key), formOf(value) ?? value, condition, { onProgress });
    // Only a node can compare versions.
    return this.device && ifVersion === (kind === 'patch' ? '*' : undefined) ? this.#queue(kind, key, value, direct) : direct();
  }

  #queue(kind: Kind, key: unknown, value: unknown, direct: () => Promise<unknown>): Promise<any> {
    const draft = draftOf(this.name, kind, key, value);
    return this.device!.then(device => device.write(draft, direct));
  }

  /** A request does not overtake the queue while that can be sent. */
  #send(...request: Parameters<Requests['send']>): Promise<Answer> {
    return this.device?.then(device => device.send(...request)) ?? this.requests.send(...request);
  }

  /** With a store, a read is not retried once the device is offline. */
  #read(path: string, headers?: Record<string, string>): Promise<Answer> {
    return this.requests.send('GET', path, undefined, headers, { checkConnection: async () => (await this.device)?.checkConnection() });
  }

  #liveOf(query: PlainQuery): { path: string; table: string; query: PlainQuery } {
    const names = termsOf(query).map(term => term.replace(/^-/, ''));
    // The records are sorted here, so they must bring what they are sorted by.
    const asked = { ...query, select: names.length > 0 ? [...new Set([...query.select ?? ['*'], ...names])] : query.select };
    return { path: this.#pathOf(asked), table: this.name, query: this.device ? copyOf(asked) : asked };
  }

  #fileOf(key: unknown, attribute: string): string {
    return `${this.path}${keyText(key)}.${keyText(attribute)}`;
  }

  #pathOf(query: PlainQuery, key: string = ''): string {
    return `${this.path}${key}?${queryText(query)}`.replace(/\?$/, '');
  }

  #header(headers: Headers, name: string): string {
    if (!headers.has(name)) throw new HarperError(501, `The class that answers ${this.path} gives no ${name}`);
    return headers.get(name)!;
  }
}
