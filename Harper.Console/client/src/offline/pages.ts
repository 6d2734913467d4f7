import type { Entry } from '../order.js';
import { type Head, pagesOf, type Parts } from './store.js';

const pageSize = 500;

/** Says in which page of the store each record of a result lies, so that a change rewrites one page. A record that leaves the result leaves the disk too. */
export class Pages {
  #pages: Map<string, Entry>[] = [];
  readonly #pageOf = new Map<string, number>();
  readonly #changed = new Set<number>();
  /** No page before this one has room. */
  #open = 0;
  /** The revision of the stored head that these pages belong to. Undefined: all must be written anew. */
  revision?: number;

  get hasChanged(): boolean {
    return this.#changed.size > 0 || this.revision === undefined;
  }

  /** Takes the pages as they are stored. */
  load(pages: [string, Entry][][], revision: number): void {
    this.#pages = pages.map(page => new Map(page));
    pages.forEach((page, number) => page.forEach(([key]) => this.#pageOf.set(key, number)));
    this.revision = revision;
  }

  put(key: string, entry: Entry): void {
    while (this.#pages[this.#open]?.size === pageSize) this.#open++;
    const number = this.#pageOf.get(key) ?? this.#open;
    (this.#pages[number] ??= new Map()).set(key, entry);
    this.#pageOf.set(key, number);
    this.#changed.add(number);
  }

  remove(key: string): void {
    const number = this.#pageOf.get(key)!;
    this.#pages[number]!.delete(key);
    this.#pageOf.delete(key);
    this.#changed.add(number);
    this.#open = Math.min(this.#open, number);
  }

  /** Writes what has changed, or everything if another tab has written since. */
  save({ heads, pages }: Parts, stored: Head | undefined, head: Omit<Head, 'revision'>): void {
    const isAnew = !stored || stored.revision !== this.revision;
    if (isAnew) pages.delete(pagesOf(head.path));
    for (const number of isAnew ? this.#pages.keys() : this.#changed) pages.put([...this.#pages[number]!.values()], [head.path, number]);
    this.#changed.clear();
    heads.put({ ...head, revision: this.revision = Math.random() });
  }
}
