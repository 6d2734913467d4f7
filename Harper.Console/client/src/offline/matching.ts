// Evaluates the condition of a query on a record, as a node would.
import type { Facts, Known } from './changes.js';
import { holds } from './comparison.js';
import { memberOf, typeAt } from './schema.js';
import { hasWords } from './words.js';

/** Undefined: only a node can tell, as for a relationship or a computed attribute. */
type Truth = boolean | undefined;

const allOf = (parts: Truth[]): Truth => (parts.includes(false) ? false : parts.includes(undefined) ? undefined : true);
const anyOf = (parts: Truth[]): Truth => (parts.includes(true) ? true : parts.includes(undefined) ? undefined : false);

export function matches(where: object, record: Known, facts: Facts): Truth {
  return allOf(Object.entries(where).map(([path, test]) => {
    if (path === '$or' || path === '$and') return (path === '$or' ? anyOf : allOf)(test.map((part: object) => matches(part, record, facts)));
    const paths = facts.words?.[path] ?? [path];
    if (paths.map(headOf).some(name => facts.derived?.includes(name) || (!record.isWhole && !(name in record.row)))) return undefined;
    const values = paths.flatMap(one => valuesAt(record.row, stepsOf(one, facts)));
    const type = typeAt(facts, stepsOf(path, facts));
    const comparisons: [string, any][] = test?.constructor === Object && Object.keys(test).length > 0 ? Object.entries(test) : [['eq', test]];
    return allOf(comparisons.map(([word, sought]) => {
      if (type === 'Unknown' && !word.startsWith('matches') && needsCast(values, sought)) return undefined;
      if (word === 'in') return anyOf(sought.map((one: unknown) => holds(values, 'eq', one, type)));
      return word.startsWith('matches') ? hasWords(values, word, String(sought)) : holds(values, word, sought, type);
    }));
  }));
}

/** Without the schema, which nodes before 0.4.0 do not send, the device cannot tell whether `'5'` equals `5`. */
function needsCast(values: unknown[], sought: unknown): boolean {
  const types = new Set([...values, sought].flat().map(value => typeof value));
  return types.has('string') && (types.has('number') || types.has('bigint') || types.has('boolean'));
}

/** The attributes on which a condition depends. */
export function namesIn(where: object, facts: Facts): string[] {
  return Object.entries(where).flatMap(([path, test]) =>
    (path === '$or' || path === '$and' ? test.flatMap((part: object) => namesIn(part, facts)) : facts.words?.[path] ?? [headOf(path)]));
}

const headOf = (path: string): string => path.split('.')[0]!;

const stepsOf = (path: string, facts: Facts): string[] => (memberOf(facts.schema?.fields, path) ? [path] : path.split('.'));

/** A missing attribute has no value, and a missing field within one is null. */
function valuesAt(row: Known['row'], [name, ...fields]: string[]): unknown[] {
  const value = memberOf(row, name!);
  const below = (outer: any[], field: string) => outer.flat(Infinity).map(one => (typeof one === 'object' ? memberOf(one, field) ?? null : null));
  return value === undefined ? [] : fields.reduce(below, [value]);
}
