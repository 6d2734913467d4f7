// Answers reads from the stored results, with the queue on top.
import { type Entry, orderBy, textOfKey } from '../order.js';
import { conditionOf, type PlainQuery, termsOf } from '../query.js';
import type { Facts, Row } from './changes.js';
import { embeddedIn, type RelatedRows, relationshipsIn, withRelated } from './joins.js';
import type { Asked } from './kept-result.js';
import { matches } from './matching.js';
import { derivedIn, hasAllAttributes, type LocalEntry, overlaid, overlayOf, selectedOf } from './overlay.js';
import { placeOf } from './place.js';
import type { Queue } from './queue.js';
import type { Head, Store } from './store.js';

/** `whole` lacks the records of which a query has selected only some attributes. */
interface TableRows { whole: Map<string, Entry>; keys: Set<string> }

export class StoredRows {
  /** By table. `revisions` are those of the results from which the rows were loaded. */
  readonly #loaded = new Map<string, { revisions: string; rows: Promise<TableRows> }>();

  constructor(private readonly store: Store, private readonly queue: Queue) {}

  /** The whole records of a table in any stored result, also as related records. The map stays the same object until they change. */
  async of(table: string): Promise<Map<string, Entry>> {
    return (await this.#rowsOf(table)).whole;
  }

  async keysOf(table: string): Promise<Set<string>> {
    return (await this.#rowsOf(table)).keys;
  }

  async relatedTo({ table, query }: Asked): Promise<RelatedRows> {
    const related: RelatedRows = new Map();
    for (const [name, other] of relationshipsIn(query, this.queue.factsOf(table))) if (other.table !== null) related.set(name, await this.of(other.table));
    return related;
  }

  /** Undefined: the device does not know the record, or not all that is selected. */
  async get(table: string, key: unknown, select?: readonly string[]): Promise<{ answer: Row | undefined } | undefined> {
    const text = textOfKey(key), facts = this.queue.factsOf(table);
    const stored = await this.of(table);
    const overlay = overlayOf(table, {}, facts, stored, {}, this.queue.writes);
    const last = this.queue.lastChangeOf(table, key)?.change;
    if (last?.kind === 'delete') return { answer: undefined };
    const row = (overlay.has(text) ? overlay : stored).get(text)?.value ?? (last?.after.isWhole ? last.after.row : undefined);
    if (row && !select?.some(name => facts.derived?.includes(name))) return { answer: selectedOf(row, { select }, facts) };
    const found = facts.key && await this.find({ path: '', table, query: { where: { [facts.key]: key }, select } });
    return found ? { answer: found[0] } : undefined;
  }

  /** Undefined: no stored result is known to have all rows of the query. */
  async find(asked: Asked): Promise<Row[] | undefined> {
    const { table, query } = asked, facts = this.queue.factsOf(table);
    const heads = (await this.store.heads()).filter(head => head.table === table);
    const equal = heads.filter(head => head.path === asked.path);
    // A wider result comes first, because it can refill a limit after a delete.
    for (const { path } of [...heads.filter(head => !equal.includes(head) && mayCover(head.query, query, facts)), ...equal]) {
      const result = await this.store.load(path);
      if (!result?.head.place) continue;
      const stored = new Map(result.pages.flat().map(entry => [textOfKey(entry.id), entry]));
      const reached = placeOf(result.head.place).whole;
      const all = overlaid(stored.values(), overlayOf(table, result.head.query, facts, stored, reached, this.queue.writes));
      const isEqual = path === asked.path, isTruncated = stored.size >= (result.head.query.limit ?? Infinity);
      const found = isEqual ? all : !isTruncated && narrowed(all, result.head.query, query, facts);
      if (!found) continue;
      const shown = found.sort(orderBy(termsOf(query))).slice(isEqual ? 0 : query.offset).slice(0, query.limit);
      const rows = withRelated(asked, shown, { stored, reached, related: await this.relatedTo(asked), queue: this.queue });
      return rows.map(row => selectedOf(row, query, facts));
    }
    return undefined;
  }

  async #rowsOf(table: string): Promise<TableRows> {
    const heads = (await this.store.heads()).filter(head => head.table === table || this.#leadingTo(table, head).length > 0);
    const revisions = heads.map(head => head.revision).join(), loaded = this.#loaded.get(table);
    if (loaded?.revisions === revisions) return loaded.rows;
    const rows = this.#load(table, heads);
    this.#loaded.set(table, { revisions, rows });
    rows.catch(() => this.#loaded.delete(table));
    return rows;
  }

  async #load(table: string, heads: Head[]): Promise<TableRows> {
    const whole = new Map<string, Entry>(), keys = new Set<string>();
    const add = (entry: Entry, isWhole: boolean) => {
      const key = textOfKey(entry.id);
      keys.add(key);
      if (isWhole && (entry.version ?? 0) >= (whole.get(key)?.version ?? 0)) whole.set(key, entry);
    };
    for (const head of heads) {
      const entries = (await this.store.load(head.path))?.pages.flat() ?? [];
      for (const [name, { key }] of this.#leadingTo(table, head)) for (const entry of embeddedIn(entries, name, key)) add(entry, true);
      if (head.table === table) for (const entry of entries) add(entry, hasAllAttributes(head.query));
    }
    return { whole, keys };
  }

  #leadingTo(table: string, head: Head): ReturnType<typeof relationshipsIn> {
    return relationshipsIn(head.query, this.queue.factsOf(head.table)).filter(([, relationship]) => relationship.table === table);
  }
}

/** The conditions of a query that must all hold, by their text. */
function conjunctsOf({ where = {} }: PlainQuery): Map<unknown, object> {
  const split = (part: object): object[] => Object.entries(part).flatMap(([name, test]) => (name === '$and' ? test.flatMap(split) : { [name]: test }));
  return new Map(split(where).map(part => [conditionOf(part), part]));
}

/** Whether the wider query has all rows and attributes of the other, unless its limit has cut it short. */
function mayCover(wider: PlainQuery, query: PlainQuery, facts: Facts): boolean {
  const conjuncts = conjunctsOf(query), sorted = termsOf(query).map(term => term.replace(/^-/, ''));
  const needed = derivedIn({ select: [...query.select ?? ['*'], ...sorted] }, facts);
  return !wider.offset && hasAllAttributes(wider)
    && [...conjunctsOf(wider).keys()].every(text => conjuncts.has(text))
    && needed.every(name => derivedIn(wider, facts).includes(name))
    && !sorted.some(name => name.includes('.'));
}

/** Undefined: only a node can evaluate the further conditions. */
function narrowed(entries: LocalEntry[], wider: PlainQuery, query: PlainQuery, facts: Facts): LocalEntry[] | undefined {
  const met = conjunctsOf(wider);
  const $and = [...conjunctsOf(query)].filter(([text]) => !met.has(text)).map(([, part]) => part);
  const truths = entries.map(({ value }) => matches({ $and }, { row: value, isWhole: true }, facts));
  return truths.includes(undefined) ? undefined : entries.filter((_, at) => truths[at]);
}
