import { textOfKey } from '../order.js';
import type { StoredFile } from '../types.js';
import { digestOf, type Write } from './changes.js';
import { resultOf, type Store } from './store.js';
import type { StoredRows } from './stored-rows.js';

export interface FileAddress { table: string; key: unknown; attribute: string }

/** `tag` is the file's ETag. */
export interface TaggedFile { file: File; tag: string }

/** A copy of the bytes, so that the file does not depend on the write that it came from. An upload has its SHA-256 in place of a tag. */
interface Content { bytes: ArrayBuffer; name: string; type: string; tag?: string; digest?: string }

/** `hadRow`: a stored result has had the file's record, so the file leaves when the record does. */
interface Item extends FileAddress { size: number; hadRow?: boolean }

/** By the keys of their contents, the least recently used first. */
type Index = Map<string, Item>;

const indexKey = 'files', mostFiles = 2000;

const contentKeyOf = ({ table, key, attribute }: FileAddress): string => JSON.stringify([table, textOfKey(key), attribute]);

/**
 * The files that the device has uploaded or downloaded, within a budget. They lie among the pages of the results, so whatever removes a person's
 * rows removes them too, also in version 0.3. A failure of the cache fails no read and no write.
 */
export class FileCache {
  #needsSweep = true;

  constructor(private readonly store: Store, private readonly rows: StoredRows, private readonly mostBytes: number) {}

  /** `described` is what the record says of its file, if the device has the record. */
  async get(address: FileAddress, described?: Partial<StoredFile>): Promise<TaggedFile | undefined> {
    const key = contentKeyOf(address);
    const content = await this.store.read(['pages'], ({ pages }) => resultOf<Content | undefined>(pages.get(key))).catch(() => undefined);
    if (!content) return undefined;
    void this.#change(index => {
      const item = index.get(key);
      if (item && index.delete(key)) index.set(key, item);
    });
    // The node chooses the type of an upload that had none.
    const type = (content.digest && described?.contentType) || content.type;
    return { file: new File([content.bytes], content.name, { type }), tag: content.tag ?? await tagOf(content, type) };
  }

  /** Without a tag, the file is one that this device has uploaded. */
  async put(address: FileAddress, file: Blob, tag?: string): Promise<void> {
    const bytes = file.size <= this.mostBytes && await file.arrayBuffer().catch(() => undefined);
    if (!bytes) return this.remove(address);
    const content: Content = { bytes, name: (file as File).name ?? 'blob', type: file.type, tag, digest: tag ? undefined : await digestOf(file) };
    const hadRow = await this.rows.keysOf(address.table).then(keys => keys.has(textOfKey(address.key)), () => false);
    const key = contentKeyOf(address);
    await this.#change((index, pages) => {
      index.delete(key);
      index.set(key, { ...address, size: file.size, hadRow });
      pages.put(content, key);
    });
    this.#needsSweep = true;
  }

  async putUploaded(writes: Write[]): Promise<void> {
    for (const { table, key, files = {} } of writes.flatMap(write => write.changes))
      for (const [attribute, file] of Object.entries(files)) await this.put({ table, key, attribute }, file);
  }

  async remove(address: FileAddress): Promise<void> {
    await this.#change(index => index.delete(contentKeyOf(address)));
  }

  /** True: that has made room. */
  clear(): Promise<boolean> {
    return this.#change(index => index.clear());
  }

  requestSweep(): void {
    this.#needsSweep = true;
  }

  /** Removes the files of the records that have left the store, as when they were deleted or the person has lost the right to them. */
  async sweep(): Promise<void> {
    if (!this.#needsSweep) return;
    this.#needsSweep = false;
    const before = await this.store.read(['pages'], ({ pages }) => resultOf<Index | undefined>(pages.get(indexKey)));
    if (!before) return;
    const keys = new Map<string, Set<string>>();
    for (const { table } of before.values()) if (!keys.has(table)) keys.set(table, await this.rows.keysOf(table));
    await this.#change(index => {
      for (const [key, item] of index) {
        if (keys.get(item.table)?.has(textOfKey(item.key))) item.hadRow = true;
        else if (before.get(key)?.hadRow) index.delete(key);
      }
    });
  }

  /** Changes the index, applies the budget, and deletes the contents that are no longer listed. True: there were some. */
  #change(change: (index: Index, pages: IDBObjectStore) => unknown): Promise<boolean> {
    return this.store.writeResults(async ({ pages }) => {
      const index: Index = await resultOf(pages.get(indexKey)) ?? new Map();
      const before = [...index.keys()];
      change(index, pages);
      let bytes = [...index.values()].reduce((sum, { size }) => sum + size, 0);
      for (const [key, { size }] of index) {
        if (bytes <= this.mostBytes && index.size <= mostFiles) break;
        index.delete(key);
        bytes -= size;
      }
      const dropped = before.filter(key => !index.has(key));
      for (const key of dropped) pages.delete(key);
      if (index.size > 0) pages.put(index, indexKey);
      else pages.delete(indexKey);
      return dropped.length > 0;
    }).catch(() => false);
  }
}

/** The tag that a node gives an uploaded file: see StoredFile.cs. */
async function tagOf({ digest, name }: Content, type: string): Promise<string> {
  const escaped = encodeURIComponent(name).replace(/[!'()*]/g, sign => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
  return (await digestOf(new Blob([`${digest} ${type}; name*=utf-8''${escaped}`])))?.slice(0, 24) ?? '';
}
