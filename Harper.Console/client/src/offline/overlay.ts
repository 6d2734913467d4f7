// Shows the writes of the queue on top of the records that a node has sent.
import { type Entry, textOfKey } from '../order.js';
import { type PlainQuery, termsOf } from '../query.js';
import { type Change, type Facts, type Row, type Stamp, sumOf, type Write } from './changes.js';
import { matches, namesIn } from './matching.js';
import type { Vector } from './place.js';

/** The records that differ from the stored ones, by their keys. Undefined: the record has left the result. */
export type Overlay = Map<string, Entry | undefined>;

export const covers = (vector: Vector, { origin, version }: Stamp): boolean => vector[origin]! >= version;

export const hasAllAttributes = ({ select }: PlainQuery): boolean => !select || select.includes('*');

/** `reached` says up to which changes the stored records are whole. */
export function overlayOf(table: string, query: PlainQuery, facts: Facts, stored: Map<string, Entry>, reached: Vector, writes: Write[]): Overlay {
  const overlay: Overlay = new Map(), where = query.where ?? {};
  const deciding = [...namesIn(where, facts), ...query.limit === undefined ? [] : termsOf(query).map(term => term.replace(/^-/, ''))];
  for (const { changes, stamp } of writes) {
    for (const change of changes) {
      if (change.table !== table) continue;
      const key = textOfKey(change.key), entry = stored.get(key);
      // The last event of a transaction does not say that it is the last, so its record tells too.
      if (stamp && (entry?.version === stamp.version || covers(reached, stamp))) overlay.delete(key);
      else {
        const value = valueAfter(change, (overlay.has(key) ? overlay.get(key) : entry)?.value);
        overlay.set(key, value && { id: change.key, value });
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
    if (!shown) return mayMove && after.isWhole && !query.offset && matches(where, after, facts) ? selected(after.row) : undefined;
    const patched = (name: string) => (amounts?.[name] === undefined ? after.row[name] : sumOf(shown[name], amounts[name]));
    const row = kind === 'patch' ? { ...after.row, ...shown, ...Object.fromEntries(names.map(name => [name, patched(name)])) }
      : { ...Object.fromEntries(Object.entries(shown).filter(([name]) => facts.derived?.includes(name))), ...after.row };
    return mayMove && matches(where, { row, isWhole: after.isWhole || hasAllAttributes(query) }, facts) === false ? undefined : selected(row);
  }

  function selected(row: Row): Row {
    return hasAllAttributes(query) ? row : Object.fromEntries(Object.entries(row).filter(([name]) => query.select!.includes(name)));
  }
}
