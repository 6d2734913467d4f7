// Tests the condition of a query on a record that no node has seen yet. The node's own answer follows, and corrects what is only approximated here.
import { compare } from '../order.js';
import type { Facts, Known } from './changes.js';

/** Undefined: only a node can tell, as for a relationship or a computed attribute. */
type Truth = boolean | undefined;

const allOf = (parts: Truth[]): Truth => (parts.includes(false) ? false : parts.includes(undefined) ? undefined : true);
const anyOf = (parts: Truth[]): Truth => (parts.includes(true) ? true : parts.includes(undefined) ? undefined : false);

export function matches(where: object, record: Known, facts: Facts): Truth {
  return allOf(Object.entries(where).map(([path, test]) => {
    if (path === '$or' || path === '$and') return (path === '$or' ? anyOf : allOf)(test.map((part: object) => matches(part, record, facts)));
    const paths = facts.words?.[path] ?? [path];
    if (paths.map(headOf).some(name => facts.derived?.includes(name) || (!record.isWhole && !(name in record.row)))) return undefined;
    const values = paths.flatMap(one => one.split('.').reduce(valuesBelow, [record.row]));
    const comparisons: [string, any][] = test?.constructor === Object && Object.keys(test).length > 0 ? Object.entries(test) : [['eq', test]];
    return comparisons.every(([word, sought]) => holds(values, word, sought));
  }));
}

/** The attributes on which a condition depends. */
export function namesIn(where: object, facts: Facts): string[] {
  return Object.entries(where).flatMap(([path, test]) =>
    (path === '$or' || path === '$and' ? test.flatMap((part: object) => namesIn(part, facts)) : facts.words?.[path] ?? [headOf(path)]));
}

const valuesBelow = (outer: any[], name: string): any[] => outer.flatMap(value => value?.[name]).filter(value => value !== undefined);

const headOf = (path: string): string => path.split('.')[0]!;

/** `values` are the elements of a list, or the one value, or nothing for a missing attribute. */
function holds(values: any[], word: string, given: any): boolean {
  const sought = given instanceof Date ? given.toISOString() : given;
  if (word === 'in') return sought.some((one: unknown) => holds(values, 'eq', one));
  if (word.startsWith('matches')) return hasWords(values, word, sought);
  if (sought === null) return word === 'ne' ? values.some(value => value !== null) : word === 'eq' && values.includes(null);
  if (word === 'ne' && values.length === 0) return true;
  return values.some(value => {
    if (value === null || typeof value === 'object' || (typeof value === 'string') !== (typeof sought === 'string')) return word === 'ne';
    if (word === 'contains' || word === 'startsWith' || word === 'endsWith') return String(value)[word === 'contains' ? 'includes' : word](sought);
    if (word === 'containsAnyCase') return String(value).toLowerCase().includes(String(sought).toLowerCase());
    const order = compare(value, sought);
    return { eq: order === 0, ne: order !== 0, lt: order < 0, le: order <= 0, gt: order > 0, ge: order >= 0 }[word];
  });
}

function hasWords(values: unknown[], word: string, sought: string): boolean {
  const [present, wanted] = [wordsOf(values.join(' ')), wordsOf(sought)];
  const found = wanted.map((one, at) =>
    (word === 'matchesPrefix' && at === wanted.length - 1 ? present.some(other => other.startsWith(one)) : present.includes(one)));
  return found.includes(true) && (word === 'matches' || !found.includes(false));
}

const wordsOf = (text: string): string[] => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
