import type { Draft } from '../draft.js';
import { HarperError } from '../error.js';
import { parse, stringify } from '../json.js';
import { keyText } from '../query.js';
import type { Vector } from './place.js';
import { castRecord, type Schema } from './schema.js';
import type { QueuedWrite } from './types.js';

export type Row = Record<string, any>;

/** What a node has said of a table. It has only `status` and `refusal` if the person has no such table. */
export interface Facts {
  database?: string;
  /** The node that has said it, as the holder of a round. */
  node?: string;
  key?: string;
  keyType?: string | null;
  /** Why the table takes no offline writes. */
  refusal?: string;
  status?: number;
  /** The attributes into which the node writes its time, such as `Created Float` or `Updated Date`. */
  times?: Record<string, string>;
  /** What a default or a rule by row fills into a new record. */
  filled?: Row;
  /** The `FullText` fields with their attributes. */
  words?: Record<string, string[]>;
  /** Computed attributes and relationships. */
  derived?: string[];
  /** Undefined: a node of version 0.3 has described the table. */
  schema?: Schema;
}

/** A record as the device shows it. It is not whole if a query has selected some attributes. */
export interface Known { row: Row; isWhole: boolean }

/** Which transaction of which node has committed a write. */
export interface Stamp { origin: string; version: number }

export interface Change extends Draft {
  key: unknown;
  /** JSON of the values that the user saw where this overwrites them. Undefined: the device did not have the record. */
  seen?: string;
  /** The files of earlier writes of the device that this overwrites. */
  seenFiles?: Record<string, Blob>;
  /** The record afterwards, with the sums of additions. It shows the same whether or not a result has the change yet, so none shows twice. */
  after: Known;
  /** The attributes that a patch changes. */
  names: string[];
  /** The additions to a record that the device did not have. */
  amounts?: Record<string, number | bigint>;
}

export interface Write {
  /** Gives the order of the queue, in all tabs. */
  number: number;
  changes: Change[];
  /** What the device had seen of the database. */
  seen: Vector;
  /** The device's time when it was queued. Undefined: version 0.3 queued it. */
  queuedAt?: number;
  /** Is not stored with the write. Undefined: it is waiting. */
  stamp?: Stamp;
}

/** The key of a record, as the node will store it. An insert without one gets a random text. */
export function keyOf({ table, kind, key, json }: Draft, { key: name = 'id', keyType }: Facts): unknown {
  const given = kind === 'insert' ? parse<Row>(json)[name] : key, isText = keyType === 'ID' || keyType === 'String';
  if (given === undefined || given === null) {
    if (keyType && !isText && keyType !== 'Any') throw new HarperError(400, `Only a node counts up the keys of ${table}: give the record its '${name}'`);
    return crypto.randomUUID();
  }
  keyText(given);
  // A key without a type is stored as the new record has it.
  if (kind === 'insert' && (!keyType || keyType === 'Any')) return given;
  // These are the forms that the key has in a URL.
  return isText ? String(given) : keyType !== undefined && keyType !== 'Date' && String(Number(given)) === given ? Number(given) : given;
}

/** `now` stands in for the times that the node will give. It is only shown. */
export function changeOf(draft: Draft, key: unknown, facts: Facts, before: Known | undefined, now: number): Change {
  const isPatch = draft.kind === 'patch', { values } = castRecord(draft, facts), old = before?.row;
  const row: Row = isPatch ? { ...old } : { ...facts.filled, [facts.key ?? 'id']: key };
  const change: Change = { ...draft, key, after: { row, isWhole: !isPatch || before?.isWhole === true }, names: Object.keys(values) };
  for (const [name, value] of Object.entries(values)) {
    if (value?.__op__ !== 'add') row[name] = value;
    else if (isPatch && !before?.isWhole && old?.[name] === undefined) (change.amounts ??= {})[name] = value.value;
    else row[name] = sumOf(old?.[name], value.value);
  }
  if (!isPatch) row[facts.key ?? 'id'] = key;
  for (const [name, time] of Object.entries(facts.times ?? {})) {
    const isCreation = time.startsWith('Created');
    if (isCreation && isPatch) continue;
    row[name] = (isCreation ? old?.[name] : undefined) ?? (time.endsWith('Date') ? new Date(now).toISOString() : now);
    change.names.push(name);
  }
  if (old && draft.kind !== 'insert') {
    const overwritten = Object.entries(old).filter(([name]) => !isPatch || Object.hasOwn(values, name));
    const files = overwritten.filter(([, value]) => value instanceof Blob);
    change.seen = stringify(Object.fromEntries(overwritten.filter(([, value]) => !(value instanceof Blob))));
    if (files.length > 0) change.seenFiles = Object.fromEntries(files);
  }
  return change;
}

export const leftBy = ({ kind, after }: Change): Known | undefined => (kind === 'delete' ? undefined : after);

export function sumOf(value: unknown, amount: number | bigint): number | bigint {
  const old = typeof value === 'number' || typeof value === 'bigint' ? value : 0;
  const areWhole = [old, amount].every(part => typeof part === 'bigint' || Number.isInteger(part));
  return areWhole && (typeof old === 'bigint' || typeof amount === 'bigint') ? BigInt(old) + BigInt(amount) : Number(old) + Number(amount);
}

export const shownOf = ({ changes }: Write): QueuedWrite =>
  ({ changes: changes.map(({ table, kind, key, json, files }) => ({ table, kind, key, value: { ...parse<Row>(json), ...files } })) });

/** About how many bytes the write has on its way. */
export const sizeOf = ({ changes }: Write): number => changes.reduce((sum, { json, seen = '', files = {} }) =>
  sum + json.length + seen.length + Object.values(files).reduce((bytes, file) => bytes + file.size * 1.4, 100), 0);

export async function jsonOf({ changes }: Write): Promise<string> {
  const texts = [];
  for (const { table, kind, key, json, seen, files, seenFiles } of changes) {
    const contents = { files: files && await mapFiles(files, sentOf), seenFiles: seenFiles && await mapFiles(seenFiles, digestOf) };
    const head = JSON.stringify({ table, kind, ...contents }).slice(0, -1);
    texts.push(`${head},"key":${typeof key === 'bigint' ? key : JSON.stringify(key)},"value":${json},"seen":${seen ?? null}}`);
  }
  return `[${texts}]`;
}

async function mapFiles(files: Record<string, Blob>, read: (file: Blob) => Promise<unknown>): Promise<object> {
  return Object.fromEntries(await Promise.all(Object.entries(files).map(async ([name, file]) => [name, await read(file)])));
}

/** Undefined: the browser has lost the file. The node then notes it as a conflict. */
export async function digestOf(file: Blob): Promise<string | undefined> {
  const digest = await file.arrayBuffer().then(bytes => crypto.subtle.digest('SHA-256', bytes), () => undefined);
  return digest && Array.from(new Uint8Array(digest), byte => byte.toString(16).padStart(2, '0')).join('');
}

function sentOf(file: Blob): Promise<object> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve({ name: (file as File).name || 'blob', type: file.type, base64: (reader.result as string).split(';base64,')[1] ?? '' });
    reader.onerror = () => reject(new HarperError(400, `The browser has lost a file of the write: ${reader.error?.message}`));
    reader.readAsDataURL(new Blob([file]));
  });
}
