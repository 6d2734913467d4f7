// Shows the writes of the queue on top of the records that a node has sent.
import { type Entry, textOfKey } from '../order.js';
import { type PlainQuery, termsOf } from '../query.js';
import { type Change, type Facts, type Row, type Stamp, sumOf, type Write } from './changes.js';
import { matches, namesIn } from './matching.js';
import type { Vector } from './place.js';

/** `source` is the row before the query's selection. Only the entries that the device has made have one. */
export interface LocalEntry extends Entry { source?: Row; isWhole?: boolean }

/** The records that differ from the stored ones, by their keys. Undefined: the record has left the result. */
export type Overlay = Map<string, LocalEntry | undefined>;

export const covers = (vector: Vector, { origin, version }: Stamp): boolean => vector[origin]! >= version;

export const hasAllAttributes = ({ select }: PlainQuery): boolean => !select || select.includes('*');

/** The computed attributes and relationships that the rows of a query have. */
export const derivedIn = (query: PlainQuery, { derived = [], schema }: Facts): string[] =>
  derived.filter(name => query.select?.includes(name) || (hasAllAttributes(query) && (schema?.enumerable.includes(name) ?? true)));

/** A row may come from another query, which has selected more. */
export function selectedOf(row: Row, query: PlainQuery, facts: Facts): Row {
  const derived = derivedIn(query, facts);
  const isSelected = (name: string) => (facts.derived?.includes(name) ? derived.includes(name) : hasAllAttributes(query) || query.select!.includes(name));
  return Object.keys(row).every(isSelected) ? row : Object.fromEntries(Object.entries(row).filter(([name]) => isSelected(name)));
}

/** The entries with the overlay in place of those that it names. */
export const overlaid = (entries: Iterable<Entry>, overlay: Overlay): LocalEntry[] =>
  [...[...entries].filter(entry => !overlay.has(textOfKey(entry.id))), ...overlay.values()].filter(entry => !!entry);

/** `reached` says up to which changes the stored records are whole. */
export function overlayOf(table: string, query: PlainQuery, facts: Facts, stored: Map<string, LocalEntry>, reached: Vector, writes: Write[]): Overlay {
  const overlay: Overlay = new Map(), where = query.where ?? {};
  const deciding = [...namesIn(where, facts), ...query.limit === undefined ? [] : termsOf(query).map(term => term.replace(/^-/, ''))];
  for (const { changes, stamp } of writes) {
    for (const change of changes) {
      if (change.table !== table) continue;
      const key = textOfKey(change.key), entry = stored.get(key);
      // The last event of a transaction does not say that it is the last, so its record tells too.
      if (stamp && (entry?.version === stamp.version || covers(reached, stamp))) overlay.delete(key);
      else {
        const last = overlay.has(key) ? overlay.get(key) : entry;
        const source = valueAfter(change, last?.source ?? last?.value);
        overlay.set(key, source && { id: change.key, value: selectedOf(source, query, facts), source, isWhole: change.after.isWhole });
      }
    }
  }
  return overlay;

  function valueAfter(change: Change, shown: Row | undefined): Row | undefined {
    const { kind, after, names, amounts } = change;
    if (kind === 'delete') return undefined;
    if (kind === 'insert' && shown) return shown;
    const mayMove = kind !== 'patch' || names.some(name => deciding.includes(name));
    // Where the records before the result are unknown, so is the place of a new one.
    if (!shown) return mayMove && after.isWhole && !query.offset && matches(where, after, facts) ? after.row : undefined;
    const patched = (name: string) => (amounts?.[name] === undefined ? after.row[name] : sumOf(shown[name], amounts[name]));
    const row = kind === 'patch' ? { ...after.row, ...shown, ...Object.fromEntries(names.map(name => [name, patched(name)])) }
      : { ...Object.fromEntries(Object.entries(shown).filter(([name]) => facts.derived?.includes(name))), ...after.row };
    return mayMove && matches(where, { row, isWhole: after.isWhole || hasAllAttributes(query) }, facts) === false ? undefined : row;
  }
}
