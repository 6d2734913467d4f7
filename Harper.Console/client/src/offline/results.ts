import type { HarperError } from '../error.js';
import type { Listener, LiveOptions } from '../result.js';
import type { Known, Stamp } from './changes.js';
import { type Asked, KeptResult, type Surroundings } from './kept-result.js';
import { covers } from './overlay.js';
import { latestOf, placeOf, type Vector } from './place.js';
import type { Head } from './store.js';

const mostOfStream = 100;

/** The live queries of a tab. Those that no page shows are followed too, so that they stay true and lose the rows that the person loses. */
export class Results {
  readonly #all = new Set<KeptResult>();
  readonly #around: Surroundings;

  constructor(around: Omit<Surroundings, 'onEnd'>, private readonly most: number) {
    this.#around = { ...around, onEnd: result => this.#all.delete(result) };
  }

  get tables(): string[] {
    return [...this.#all].map(result => result.asked.table);
  }

  /** Returns the function that ends the query for this listener. */
  follow(asked: Asked, listener: Listener, options: LiveOptions): () => void {
    const [reader, isKept] = [{ listener, options }, options.keep !== false];
    const result = (isKept ? this.#find(asked.path) : undefined) ?? this.#add(asked, isKept);
    result.readers.add(reader);
    result.usedAt = Date.now();
    this.#makeRoom();
    void result.start().then(() => this.#around.queue.writes.length > 0 && result.loadRelated()).then(() => result.readers.has(reader) && result.greet(reader));
    return () => {
      if (!result.readers.delete(reader) || result.readers.size > 0) return;
      result.draw();
      if (result.isWriter) return this.#makeRoom();
      result.close();
      if (isKept) this.#add(asked, true);
    };
  }

  /** Waits for the lock of each stored result, and follows it from then on. */
  async followStored(): Promise<void> {
    for (const { path, table, query, usedAt } of await this.#around.store.heads())
      if (!this.#find(path)) this.#add({ path, table, query }, true).usedAt = usedAt;
  }

  draw(): void {
    for (const result of Array.from(this.#all)) result.draw();
  }

  /** A record of the results that have readers, or of those that have none. */
  knownOf(table: string, key: unknown, isShown: boolean): Known | undefined {
    let part: Known | undefined;
    for (const result of this.#all) {
      const known = result.asked.table === table && result.readers.size > 0 === isShown ? result.knownOf(key) : undefined;
      if (known?.isWhole) return known;
      part ??= known;
    }
    return part;
  }

  /** What this tab has seen of a database. */
  seenOf(database: string | undefined): Vector {
    const { tables } = this.#around.queue.state;
    return latestOf([...this.#all].filter(({ asked }) => database && tables[asked.table]?.database === database)
      .flatMap(({ reached }) => [reached.whole, reached.begun]));
  }

  /** Whether all results of these tables, stored or shown, have come past a write. */
  haveAll(heads: Head[], tables: Set<string>, stamp: Stamp): boolean {
    return heads.every(({ table, place }) => !tables.has(table) || !place || covers(placeOf(place).whole, stamp))
      && [...this.#all].every(({ asked, readers, place, reached }) => !tables.has(asked.table) || readers.size === 0 || !place || covers(reached.whole, stamp));
  }

  /** Lets the next write show with its related rows at once. */
  async loadRelated(): Promise<void> {
    await Promise.all([...this.#all].map(result => result.loadRelated()));
  }

  /** Without an error the readers are not told. */
  close(error?: HarperError): void {
    for (const result of Array.from(this.#all)) {
      result.close();
      if (error) result.endReaders(error, true);
    }
  }

  #find(path: string): KeptResult | undefined {
    return [...this.#all].find(result => result.isKept && result.path === path);
  }

  #add(asked: Asked, isKept: boolean): KeptResult {
    const result = new KeptResult(asked, this.#around, isKept);
    this.#all.add(result);
    return result;
  }

  /** Drops the results that were not shown for the longest time. */
  #makeRoom(): void {
    const unseen = [...this.#all].filter(result => result.isWriter && result.readers.size === 0).sort((one, other) => one.usedAt - other.usedAt);
    const shown = [...this.#all].filter(result => result.readers.size > 0).length;
    for (const result of unseen.slice(0, Math.max(0, unseen.length - Math.min(this.most, mostOfStream - shown)))) {
      this.#around.store.forget(result.path).catch(() => undefined);
      result.close();
    }
  }
}
