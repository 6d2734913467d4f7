// Brings the selected relationships of a result in line with the queue, as RelatedTable.cs would join them.
import { compare, type Entry, textOfKey } from '../order.js';
import type { PlainQuery } from '../query.js';
import type { Facts, Row } from './changes.js';
import type { Asked } from './kept-result.js';
import { derivedIn, type LocalEntry, overlaid, overlayOf, selectedOf } from './overlay.js';
import type { Vector } from './place.js';
import type { Queue } from './queue.js';
import type { Relationship } from './schema.js';

/** By the name of a relationship: the stored records of the table to which it leads. */
export type RelatedRows = Map<string, Map<string, Entry>>;

/** `stored` is the result as the node has sent it, with all changes up to `reached`. */
interface Sources { stored: Map<string, LocalEntry>; reached: Vector; related: RelatedRows; queue: Queue }

export const relationshipsIn = (query: PlainQuery, facts: Facts): [string, Relationship][] =>
  Object.entries(facts.schema?.relationships ?? {}).filter(([name]) => derivedIn(query, facts).includes(name));

const listOf = (value: any): any[] => [value].flat().filter(one => one !== undefined && one !== null);

/** A number refers to the same record as its digits. */
const referencesIn = (value: unknown): string[] => [...new Set(listOf(value).map(String))];

/** The related records that the node has sent within these. */
export const embeddedIn = (entries: Entry[], name: string, key: string): Entry[] =>
  entries.flatMap(entry => listOf(entry.value[name])).map(value => ({ id: value[key], value }));

export function withRelated({ table, query }: Asked, entries: LocalEntry[], sources: Sources): Row[] {
  const { queue } = sources, facts = queue.factsOf(table);
  let rows: Row[] = entries.map(entry => entry.value);
  for (const [name, relationship] of relationshipsIn(query, facts)) {
    const isWritten = queue.writes.some(({ changes }) => changes.some(change => change.table === relationship.table));
    if (!isWritten && !entries.some(entry => entry.source)) continue;
    const join = joinOf(name, relationship, facts, sources);
    rows = rows.map((row, at) => {
      const { [name]: before, ...others } = row, after = join(entries[at]!);
      if (after === before) return row;
      return after === undefined ? others : { ...others, [name]: after };
    });
  }
  return rows;
}

/** Returns the function that gives the value of the relationship for an entry. */
function joinOf(name: string, relationship: Relationship, owner: Facts, { stored, reached, related, queue }: Sources): (entry: LocalEntry) => unknown {
  const { table, key, from, to, isList } = relationship;
  const facts = table === null ? {} : queue.factsOf(table);
  const known = new Map(related.get(name));
  for (const entry of embeddedIn([...stored.values()], name, key)) known.set(textOfKey(entry.id), entry);
  const changed = table === null ? new Map() : overlayOf(table, {}, facts, known, reached, queue.writes);
  const isChanged = (row: Row) => changed.has(textOfKey(row[key]));

  const byReference = new Map<string, Row[]>();
  for (const { value } of overlaid(known.values(), changed).sort((one, other) => compare(one.id, other.id))) {
    for (const reference of referencesIn(value[to])) {
      if (!byReference.has(reference)) byReference.set(reference, []);
      byReference.get(reference)!.push(value);
    }
  }

  return ({ id, value, source, isWhole }) => {
    const base = stored.get(textOfKey(id)), sent = listOf(base?.value[name]);
    const own = from === owner.key ? id : (source ?? value)[from];
    // Where the query does not select the foreign key, the related records tell it.
    const isUnselected = own === undefined && !isWhole && base?.value[from] === undefined;
    const references = referencesIn(isUnselected ? sent.flatMap(row => row[to]) : own);
    const rows = references.flatMap((reference): (Row | null)[] => byReference.get(reference) ?? (to === key ? [null] : []));
    if (!source && !sent.some(isChanged) && !listOf(rows).some(isChanged)) return value[name];
    const shown = rows.map(row => row && selectedOf(row, {}, facts));
    return isList ? shown : shown[0] ?? undefined;
  };
}
