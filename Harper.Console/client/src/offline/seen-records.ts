import { type Known, leftBy, type Row } from './changes.js';
import { nameOf, type Queue } from './queue.js';
import type { Results } from './results.js';

const mostFetched = 1000;

/** Records as their user last saw them. An edit carries these values, so that the node can tell a conflict. */
export class SeenRecords {
  /** Records that `get` and `find` have brought, or that the device has written. */
  readonly #fetched = new Map<string, Known>();
  /** The number of the last committed write that `#fetched` has. */
  #lastFetched = 0;

  constructor(private readonly queue: Queue, private readonly results: Results) {}

  of(table: string, key: unknown): Known | undefined {
    const [shown, last] = [this.results.knownOf(table, key, true), this.queue.lastChangeOf(table, key)];
    // A large result shows a delete only after its rest.
    if (last?.change.kind === 'delete' && !last.write.stamp) return undefined;
    if (shown?.isWhole || (shown && !last)) return shown;
    if (last) return leftBy(last.change) ?? shown;
    return this.#fetched.get(nameOf(table, key)) ?? this.results.knownOf(table, key, false);
  }

  noteRead(table: string, rows: Row[]): void {
    const { key = 'id' } = this.queue.factsOf(table);
    for (const row of rows.slice(0, mostFetched)) this.#note(nameOf(table, row[key]), { row: structuredClone(row), isWhole: true });
  }

  forget(table: string, key: unknown): void {
    this.#fetched.delete(nameOf(table, key));
  }

  /** A committed write soon leaves the queue. The next one must still know its record, or it would bring that back after a delete. */
  noteCommitted(): void {
    for (const { number, changes, stamp } of this.queue.writes) {
      if (!stamp) return;
      if (number <= this.#lastFetched) continue;
      this.#lastFetched = number;
      for (const change of changes) {
        const { table, key } = change, isShown = this.results.knownOf(table, key, true) !== undefined;
        this.#note(nameOf(table, key), isShown ? undefined : leftBy(change));
      }
    }
  }

  #note(name: string, known: Known | undefined): void {
    this.#fetched.delete(name);
    if (known && this.#fetched.set(name, known).size > mostFetched) this.#fetched.delete(this.#fetched.keys().next().value!);
  }
}
