import { stringify } from './json.js';
import { keyText } from './query.js';

export type Kind = 'insert' | 'put' | 'patch' | 'delete';

/** A change of one record as the application has asked for it. Later changes of its arguments do not reach it. */
export interface Draft {
  table: string;
  kind: Kind;
  /** Undefined: an insert, whose record has the key or gets one. */
  key?: unknown;
  /** The values without the files. */
  json: string;
  files?: Record<string, Blob>;
}

/** Throws for a key or a value that no node would store as it was meant. */
export function draftOf(table: string, kind: Kind, key: unknown, value: unknown = {}): Draft {
  if (kind !== 'insert') keyText(key);
  if (typeof value !== 'object' || !value || Array.isArray(value)) throw new TypeError('A record must be an object');
  const members = Object.entries(value), files = members.filter(([, part]) => part instanceof Blob);
  if (files.length === 0) return { table, kind, key, json: stringify(value) };
  return { table, kind, key, json: stringify(Object.fromEntries(members.filter(member => !files.includes(member)))), files: Object.fromEntries(files) };
}
