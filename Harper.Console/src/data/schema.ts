// What describe_all and describe_table answer.
import { parse, type Row, stringify, type Value } from '../node/json';

export interface Attribute {
  attribute: string;
  type?: string;
  /** What an import has found. The node does not hold writes to it. */
  unchecked_type?: string;
  elements?: string;
  /** Narrows the type, such as `numeric(10,2)`. */
  column_type?: string;
  default?: Value;
  /** The default of a table that SQL has made. */
  default_expression?: string;
  indexed?: boolean | object;
  unique?: boolean;
  nullable?: boolean;
  computed?: boolean;
  expires_at?: boolean;
  assigned_created_time?: boolean;
  assigned_updated_time?: boolean;
}

/** A rule by row: its conditions, under `read`, `write` and so on. */
export type Rule = Record<string, string>;

export interface Description {
  schema: string;
  name: string;
  primary_key: string;
  attributes: Attribute[];
  indexes?: { attributes: string[] }[];
  full_text_indexes?: { fields: { name: string }[] }[];
  record_count: number;
  schema_defined: boolean;
  /** Only SQL changes its attributes and indexes. */
  defined_by_sql?: boolean;
  sealed?: boolean;
  replicate?: boolean;
  expiration?: string;
  consistency?: string;
  residency?: Row;
  rows?: Rule;
}

export type Databases = Record<string, Record<string, Description>>;

export const types = ['String', 'ID', 'Int', 'Long', 'Float', 'BigInt', 'Boolean', 'Date', 'Decimal', 'Bytes', 'Blob', 'Any'];

export const tablesOf = (databases: Databases = {}) => Object.values(databases).flatMap(tables => Object.values(tables));
export const placeOf = (table: Description) => ({ database: table.schema, table: table.name });
export const titleOf = (table: Description) => `${table.schema}.${table.name}`;
export const attributeOf = (table: Description, name: string): Attribute => table.attributes.find(({ attribute }) => attribute === name) ?? { attribute: name };
export const typeOf = ({ type, unchecked_type: found, elements }: Attribute) => (elements ? `[${elements}]` : type ?? found ?? 'Any');

export const shownTypeOf = (attribute: Attribute) => attribute.column_type ?? typeOf(attribute);
export const shownDefaultOf = (attribute: Attribute) =>
  attribute.default_expression ?? (attribute.default === undefined ? undefined : stringify(attribute.default));

/** The member of an operation for a default as it was typed. A text needs no quotes, and a decimal keeps its digits as one. */
export function defaultOf(text: string, type: string): { default?: Value } {
  if (text === '') return {};
  try {
    return { default: ['String', 'ID', 'Decimal'].includes(type) ? text : parse(text) };
  } catch {
    return { default: text };
  }
}

/** A time that the node writes by itself. */
export const isAssigned = ({ attribute, assigned_created_time, assigned_updated_time }: Attribute) =>
  /^__(created|updated)time__$/.test(attribute) || !!assigned_created_time || !!assigned_updated_time;

export const holdsText = ({ type }: Attribute) => type === 'String' || type === 'ID';

/** The key first, the node's own times last, and each name once. */
export function inOrder(table: Description, names: string[]) {
  const rank = (name: string) => (name === table.primary_key ? 0 : isAssigned(attributeOf(table, name)) ? 2 : 1);
  return [...new Set(names)].sort((a, b) => rank(a) - rank(b));
}
