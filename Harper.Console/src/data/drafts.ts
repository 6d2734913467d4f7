// Attributes as they are typed, and the values that they stand for.
import { moment } from '../format';
import { own, parse, type Row, stringify, type Value } from '../node/json';
import { blobValueOf } from './blobs';
import { type Attribute, attributeOf, type Description, inOrder, isAssigned } from './schema';

export type Kind = 'Text' | 'Number' | 'Boolean' | 'Date' | 'JSON' | 'File' | 'Null';

export interface Draft {
  name: string;
  text: string;
  kind: Kind;
  /** The kinds that the attribute takes. */
  kinds: Kind[];
  /** Nothing tells the kind yet, so it follows what is typed. */
  guesses?: boolean;
  /** The records that are edited together do not agree. */
  differs?: boolean;
  /** The text is that of a stored value, so an empty one is not null. */
  stored?: boolean;
  /** The file that was chosen for upload. */
  file?: File;
  edited?: boolean;
  added?: boolean;
}

const anyKind: Kind[] = ['Text', 'Number', 'Boolean', 'JSON', 'Null'];
const ofTypes: Record<string, Kind[]> = {
  String: ['Text'], ID: ['Text'], Bytes: ['Text'], Blob: ['File', 'Text', 'JSON'], Boolean: ['Boolean'], Date: ['Date'],
  Int: ['Number'], Long: ['Number'], Float: ['Number'], BigInt: ['Number'],
};
const aNumber = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

export const newDraft: Draft = { name: '', text: '', kind: 'Text', kinds: anyKind, guesses: true, added: true };

const kindsOf = ({ type = 'Any', nullable }: Attribute): Kind[] =>
  (type === 'Any' ? anyKind : [...own(ofTypes, type) ?? ['JSON' as const], ...(nullable === false ? [] : ['Null' as const])]);

function kindOf(value: Value, kinds: Kind[]): Kind {
  if (typeof value !== 'string') return typeof value === 'boolean' ? 'Boolean' : typeof value === 'object' ? 'JSON' : 'Number';
  if (kinds.includes('Date') && Date.parse(value) >= -6e13 && Date.parse(value) < 25e13) return 'Date';
  return kinds[0] === 'Number' && aNumber.test(value) ? 'Number' : 'Text';
}

export function kindOfText(text: string): Kind {
  if (aNumber.test(text)) return 'Number';
  try {
    const value = parse(text);
    return typeof value === 'boolean' ? 'Boolean' : typeof value === 'object' && value !== null ? 'JSON' : 'Text';
  } catch {
    return 'Text';
  }
}

/** A stored value keeps its kind, also where the schema has changed since. Dates are typed in UTC, as the node shows them. */
export function withValue(draft: Draft, value: Value): Draft {
  if (value === null) return { ...draft, text: '', file: undefined, stored: false, kind: draft.kind === 'Text' ? 'Null' : draft.kind };
  const kind = kindOf(value, draft.kinds);
  const text = kind === 'Date' ? new Date(value as string).toISOString().slice(0, -1) : typeof value === 'string' ? value : stringify(value, 2);
  return { ...draft, kind, text, guesses: false, differs: false, stored: true };
}

/** `others` show what kind of value an empty attribute usually has. */
export function draftsOf(table: Description, records: Row[], others: Row[]): Draft[] {
  const declared = table.attributes.filter(attribute => !isAssigned(attribute) && !attribute.computed).map(({ attribute }) => attribute);
  const names = inOrder(table, [...records.flatMap(Object.keys), ...declared]);
  return names.filter(name => records.length < 2 || !(name === table.primary_key || isAssigned(attributeOf(table, name)))).map(name => {
    const [value = null, attribute] = [own(records[0], name), attributeOf(table, name)];
    const kinds = kindsOf(attribute).filter(kind => kind !== 'Null' || name !== table.primary_key);
    if (isAssigned(attribute) && typeof value === 'number') return { name, kind: 'Text', kinds, text: moment(value) };
    const example = others.map(row => own(row, name)).find(other => other != null);
    const isOpen = (attribute.type ?? 'Any') === 'Any';
    const empty: Draft = { name, kinds, text: '', kind: isOpen && example != null ? kindOf(example, kinds) : kinds[0]!, guesses: isOpen && example == null };
    if (records.some(record => stringify(own(record, name) ?? null) !== stringify(value))) return { ...empty, differs: true };
    if (kinds.includes('File') && value !== null && typeof value === 'object') return { ...withValue(empty, value), kind: 'File' };
    return value === null ? empty : withValue(empty, value);
  });
}

export async function valueOf({ name, text, kind, file }: Draft): Promise<Value> {
  if (kind === 'File' && file) return blobValueOf(file);
  if (kind === 'File') throw new Error(`Choose a file for ${name}, or the type Null to remove it.`);
  if (kind === 'Text') return text;
  if (kind === 'Null' || text.trim() === '') return null;
  if (kind === 'Date') return new Date(`${text}Z`).toISOString();
  if (kind === 'Number' && !aNumber.test(text.trim())) throw new Error(`The value of ${name} is not a number such as 42 or -1.5.`);
  if (kind === 'Boolean' && !/^(true|false)$/.test(text)) throw new Error(`The value of ${name} is neither true nor false.`);
  try {
    return parse(text);
  } catch (failure) {
    throw new Error(`The value of ${name} is not JSON: ${(failure as Error).message}`);
  }
}
