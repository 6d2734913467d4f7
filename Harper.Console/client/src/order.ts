// Events carry no order, so a live query sorts its records as a node does.
import { stringify } from './json.js';

export interface Entry { id: unknown; value: Record<string, unknown>; version?: number }

/** Is equal for equal keys, and tells a number from its text. */
export const textOfKey = (key: unknown): string => (typeof key === 'string' ? `"${key}` : stringify([key]));

const kinds: Record<string, number> = { boolean: 0, number: 1, bigint: 1, string: 2, object: 3 };

/** Dates arrive as texts, which have their order but for the years before 0 and after 9999. */
const date = /^([+-]\d\d)?\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/, farDate = /^[+-]/;

/** Lists and objects follow the single values, and records without a value come last, in either direction. */
const placeOf = (value: unknown): number => (value === null || value === undefined ? 2 : typeof value === 'object' ? 1 : 0);

export function orderBy(terms: string[]): (one: Entry, other: Entry) => number {
  const steps = terms.map(term => ({ name: term.replace(/^-/, ''), direction: term.startsWith('-') ? -1 : 1 }));
  return (one, other) => {
    for (const { name, direction } of steps) {
      const [a, b] = [one.value[name], other.value[name]];
      const order = placeOf(a) - placeOf(b) || (placeOf(a) === 0 ? direction * compare(a, b) : 0);
      if (order !== 0) return order;
    }
    return compare(one.id, other.id);
  };
}

export function compare(a: unknown, b: unknown): number {
  if (typeof a !== 'string' || typeof b !== 'string') return kinds[typeof a]! - kinds[typeof b]! || Number(a! > b!) - Number(a! < b!);
  if ((farDate.test(a) || farDate.test(b)) && date.test(a) && date.test(b)) return Date.parse(a) - Date.parse(b);
  // Nodes compare code points, and `<` would compare their halves.
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
