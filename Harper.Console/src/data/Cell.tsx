import { Paperclip } from 'lucide-preact';
import { bytes, moment } from '../format';
import { asText, own, type Row, type Value } from '../node/json';
import type { Column } from '../parts/Table';
import { isStoredFile } from './blobs';
import { type Attribute, isAssigned, shownTypeOf } from './schema';

const mostCharacters = 200;

export function Cell({ value = null }: { value?: Value }) {
  if (isStoredFile(value)) return <span class="cut file-cell"><Paperclip /> {value.name} <span class="muted">{bytes(value.size)}</span></span>;
  const text = asText(value).slice(0, mostCharacters);
  // Only decimals may be cut short: without its last digits or its exponent a number would read as another.
  const kind = value === null ? 'null' : typeof value === 'number' && /^-?\d{1,6}\.\d+$/.test(text) ? 'decimal' : typeof value;
  return <span class={`cut value ${kind}`} title={text}>{text}</span>;
}

const valuesOf = (name: string, rows: Row[]) => rows.map(row => own(row, name)).filter(value => value != null);

export function holdsNumbers(name: string, rows: Row[]) {
  const values = valuesOf(name, rows);
  return values.length > 0 && values.every(value => typeof value === 'number' || typeof value === 'bigint');
}

/** The type of a column. Where the table knows none, it adds what the values in sight are. */
export function typeNote(attribute: Attribute, rows: Row[]) {
  const [name, type] = [attribute.attribute, shownTypeOf(attribute)], values = valuesOf(name, rows);
  if (isAssigned(attribute)) return 'Time';
  if (type !== 'Any' || values.length === 0) return type;
  return holdsNumbers(name, rows) ? 'Any (number)' : values.every(value => typeof value === 'string') ? 'Any (text)' : type;
}

/** The node gives its times as milliseconds. A column counts as one of times if its name says so and all its values lie in this century. */
export const holdsTimes = (name: string, rows: Row[]) => /time|date|created|updated|now|_at$/i.test(name) && holdsNumbers(name, rows)
  && valuesOf(name, rows).every(value => Number(value) > 946e9 && Number(value) < 4103e9);

export function columnOf(name: string, rows: Row[]): Column<Row> {
  const time = (value?: Value) => <span class="muted" title={String(value ?? '')}>{moment(value as number | undefined)}</span>;
  if (holdsTimes(name, rows)) return { title: name, kind: 'number', cell: row => time(own(row, name)) };
  return { title: name, kind: holdsNumbers(name, rows) ? 'number' : undefined, cell: row => <Cell value={own(row, name)} /> };
}
