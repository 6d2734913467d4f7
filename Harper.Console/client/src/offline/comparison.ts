// Compares a value with the constant of a condition, as UrlConstants.cs, Coercion.cs and ValueMatch.cs do.
import { compare } from '../order.js';
import { isNumber, isNumberType, timeOf } from './schema.js';

const truths = new Map([['true', true], ['1', true], ['false', false], ['0', false]]);

const textOf = (constant: unknown): string => (constant instanceof Date ? constant.toISOString() : String(constant));

function numberOf(text: string): number | bigint | undefined {
  if (/^\s*[+-]?\d+\s*$/.test(text)) return String(Number(text)) === text ? Number(text) : BigInt(text);
  return /^\s*[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?\s*$/i.test(text) ? Number(text) : undefined;
}

/** The constant in the declared type, with dates as numbers. Undefined: it does not have that type, or only a node can read it. */
function cast(constant: unknown, type: string): unknown {
  const text = textOf(constant);
  if (type === 'String' || type === 'ID') return text;
  if (type === 'Boolean') return truths.get(text.trim().toLowerCase());
  if (type === 'Date') {
    const time = /^[+-]?\d+$/.test(text) && text.length > 4 ? Number(text) : timeOf(text);
    return Number.isNaN(time) ? undefined : time;
  }
  if (type === 'Unknown' && constant instanceof Date) return text;
  if (!isNumberType(type)) return constant instanceof Date ? constant.getTime() : constant;
  const number = numberOf(text);
  if (type === 'Float') return number === undefined ? undefined : Number(number);
  return /[.e]/i.test(text) ? undefined : number;
}

/** One character at a time as in .NET, where ß stays one letter and the dotless i stays itself. */
const capitals = (text: string): string =>
  text.replace(/[^ı]/gu, sign => (sign.toUpperCase().length === sign.length ? sign.toUpperCase() : sign));

const textTests: Record<string, (text: string, part: string) => boolean> = {
  contains: (text, part) => text.includes(part),
  containsAnyCase: (text, part) => capitals(text).includes(capitals(part)),
  startsWith: (text, part) => text.startsWith(part),
  endsWith: (text, part) => text.endsWith(part),
};

/** NaN: the values are of different kinds, so neither is less or greater. */
const orderOf = (one: unknown, other: unknown): number =>
  (typeof one === typeof other || (isNumber(one) && isNumber(other)) ? compare(one, other) : NaN);

/** The device does not cast to the types of SQL. There, texts of digits may be decimals or times, which have several spellings. */
const isComparable = (value: unknown, constant: unknown): boolean =>
  value === constant || (isNumber(value) ? isNumber(constant) : typeof constant === 'string' && !/^[-+\d.:TZ ]+$/.test(String(value)));

/** Whether one of the values matches. A list matches if one of its elements does. Undefined: only a node can tell. */
export function holds(values: unknown[], comparator: string, constant: unknown, type: string): boolean | undefined {
  if (constant === null) return comparator === 'eq' || comparator === 'ne' ? values.some(value => (value === null) === (comparator === 'eq')) : undefined;
  const scalars = values.flat().filter(value => typeof value !== 'object');
  const textTest = textTests[comparator];
  if (textTest) {
    const searched = comparator === 'startsWith' ? scalars.filter(value => typeof value === 'string' && type !== 'Date') : scalars;
    return searched.some(value => textTest(String(value), textOf(constant)));
  }
  const sought = cast(constant, type);
  if (type === '$column' && !scalars.every(value => isComparable(value, constant))) return undefined;
  if (sought === undefined) return undefined;
  return scalars.some(value => {
    const areNumbers = type === 'ID' && isNumber(value) && isNumber(constant);
    const order = orderOf(type === 'Date' && typeof value === 'string' ? timeOf(value) : value, areNumbers ? constant : sought);
    // An identifier equals its digits.
    const mayBeIdentifier = type === 'ID' || type === 'String' || typeof value === 'bigint' || typeof sought === 'bigint';
    const isEqual = order === 0 || (mayBeIdentifier && String(value) === String(sought));
    return { eq: isEqual, ne: !isEqual, lt: order < 0, le: order <= 0, gt: order > 0, ge: order >= 0 }[comparator];
  });
}
