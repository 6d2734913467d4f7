// Validates and casts a record as AttributeCheck.cs and NestedCheck.cs do, with their messages. What is in doubt here is left to the node.
import type { Draft } from '../draft.js';
import { parse, stringify } from '../json.js';
import type { Facts, Row } from './changes.js';

/** `table` is the path of the related table, or null if that is not exported. `key` is its primary key. */
export interface Relationship { table: string | null; key: string; from: string; to: string; isList: boolean }

/** The types of `fields` are in GraphQL's notation. An enumeration has `values`. */
interface NamedType { fields: Record<string, string>; required: string[]; sealed: boolean; values?: string[] }

export interface Schema extends NamedType {
  types: Record<string, NamedType>;
  /** The present names of attributes, by their former ones. */
  renamed: Record<string, string>;
  relationships: Record<string, Relationship>;
  /** The derived attributes that come with every whole record. */
  enumerable: string[];
}

/** Names come from users, and may be those of `Object.prototype`. */
export const memberOf = <T>(of: Record<string, T> | undefined, name: string): T | undefined => (of && Object.hasOwn(of, name) ? of[name] : undefined);

export const isNumber = (value: unknown): value is number | bigint => typeof value === 'number' || typeof value === 'bigint';
export const isNumberType = (type: string): boolean => ['Int', 'Long', 'Float', 'BigInt'].includes(type);

const isText = (value: unknown): value is string => typeof value === 'string';
const isObject = (value: unknown): boolean => typeof value === 'object' && !Array.isArray(value);

/** What the type requires, and the value as a read will show it. Undefined: the value does not fit. */
type Scalar = [expected: string, cast: (value: any) => unknown];

const checked = (expected: string, fits: (value: any) => boolean): Scalar => [expected, value => (fits(value) ? value : undefined)];

const integer = (least: number, most: number): Scalar =>
  checked(`an integer (from ${least} to ${most})`, value => Number.isInteger(value) && value >= least && value <= most);

const scalars: Record<string, Scalar> = {
  String: checked('a string', isText),
  ID: checked('a string', value => isText(value) || isNumber(value) || Array.isArray(value)),
  Boolean: checked('a boolean', value => typeof value === 'boolean'),
  Int: integer(-(2 ** 31), 2 ** 31 - 1),
  Long: integer(-(2 ** 53), 2 ** 53),
  Float: ['a number', value => (isNumber(value) ? Number(value) : undefined)],
  BigInt: ['a bigint', value => (typeof value !== 'object' && /^[+-]?\d+$/.test(value) ? parse(`${BigInt(value)}`) : undefined)],
  Date: ['a Date', castDate],
  Bytes: checked('a base64 text', value => isText(value) && /^[A-Za-z0-9+/\s]*[=\s]*$/.test(value) && value.replace(/\s/g, '').length % 4 === 0),
  Blob: checked('a Blob: a file or a text', value => isText(value) || isObject(value)),
};

const isoDate = /^((?:[+-]\d\d)?\d{4})(?:-(\d\d)(?:-(\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(?:Z|([+-]\d\d):?(\d\d)?)?)?)?)?$/;

/** The time of an ISO date, which is UTC without an offset. NaN: there is no such day or time. Undefined: the text has another form. */
export function timeOf(text: string): number | undefined {
  const [, year, month = '01', day = '01', time = '00:00', hours = '+00', minutes = '00'] = isoDate.exec(text.trim()) ?? [];
  if (!year) return undefined;
  const date = `${year}-${month}-${day}`;
  // Date.parse would move February 30 into March.
  return new Date(date).getUTCDate() === Number(day) ? Date.parse(`${date}T${time}${hours}:${minutes}`) : NaN;
}

function castDate(value: unknown): unknown {
  if (!isText(value) && typeof value !== 'number') return undefined;
  const time = isText(value) ? timeOf(value) : value;
  // A node reads further forms, such as '3 May 2030'. Each has at least two numbers, or a number and a word.
  if (time === undefined) return /\d/.test(`${value}`) && !/^[+-]?\d+$/.test(`${value}`) ? value : undefined;
  return new Date(time).toJSON() ?? undefined;
}

/** The declared type at a path, or that of its elements. */
export function typeAt({ schema }: Facts, path: string[]): string {
  if (!schema) return 'Unknown';
  let owner: NamedType | undefined = schema, type = 'Any';
  for (const name of path) {
    type = memberOf(owner?.fields, name)?.replace(/[[\]!]/g, '') ?? 'Any';
    owner = memberOf(schema.types, type);
  }
  return owner?.values ? 'String' : type;
}

/** The values of a change as a read will show them, and what a node would refuse in them. */
export function castRecord({ kind, json, files }: Draft, { schema, filled, times, derived }: Facts): { values: Row; problems: string[] } {
  const values: Row = { ...parse<Row>(json), ...files };
  if (!schema || kind === 'delete') return { values, problems: [] };
  const check = new Check(schema), given = Object.keys(filled ?? {});
  for (const [name, value] of Object.entries(values)) {
    const present = memberOf(schema.renamed, name) ?? name, type = memberOf(schema.fields, present);
    given.push(present);
    if (memberOf(times, present) || derived?.includes(present)) continue;
    const plain = type?.replace('!', '') ?? '';
    if (value instanceof Blob) {
      if (plain !== 'Blob') check.problems.push(`'${name}' takes no file: declare it as Blob in the schema`);
    } else if (value?.__op__ === 'add' && isNumberType(plain)) {
      if (plain !== 'BigInt') check.value(value.value, plain, name);
    } else values[name] = check.field(value, type, schema, name);
  }
  if (kind !== 'patch') check.required(given, schema, '');
  return { values, problems: check.problems };
}

/** Its methods return the cast value, or the given one after noting a problem. */
class Check {
  readonly problems: string[] = [];

  constructor(private readonly schema: Schema) {}

  field(value: unknown, type: string | undefined, owner: NamedType, place: string): unknown {
    if (type) return this.value(value, type, place);
    if (owner.sealed) this.problems.push(`Property ${place} is not allowed`);
    return value;
  }

  required(given: string[], owner: NamedType, prefix: string): void {
    for (const name of owner.required) if (!given.includes(name)) this.#missing(prefix + name);
  }

  value(value: any, spelled: string, place: string): unknown {
    const type = spelled.replace(/!$/, '');
    if (value === null) {
      if (type !== spelled) this.#missing(place);
      return null;
    }
    const wrong = (expected: string) => {
      this.problems.push(`Value ${stringify(value ?? null).slice(0, 200)} in property ${place} must be ${expected}`);
      return value;
    };
    if (type.startsWith('[')) return Array.isArray(value) ? value.map(one => this.value(one, type.slice(1, -1), `${place}[*]`)) : wrong('an Array');
    const named = memberOf(this.schema.types, type), scalar = memberOf(scalars, type);
    if (named?.values) return named.values.includes(value) ? value : wrong(`one of ${named.values.slice(0, 20).join(', ')}`);
    if (named) return isObject(value) ? this.#object(value, named, place) : wrong('an object');
    return scalar ? scalar[1](value) ?? wrong(scalar[0]) : value;
  }

  #object(value: Row, type: NamedType, place: string): Row {
    const members = Object.entries(value).map(([name, one]) => [name, this.field(one, memberOf(type.fields, name), type, `${place}.${name}`)]);
    this.required(Object.keys(value), type, `${place}.`);
    return Object.fromEntries(members);
  }

  #missing(place: string): void {
    this.problems.push(`Property ${place} is required (and does not allow null values)`);
  }
}
