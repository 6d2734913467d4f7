import { moment } from '../format';
import { asText, own, type Row, type Value } from '../node/json';
import type { Column } from '../parts/Table';

const mostCharacters = 200;

export function Cell({ value = null }: { value?: Value }) {
  const text = asText(value).slice(0, mostCharacters);
  return <span class={`cut value ${value === null ? 'null' : typeof value}`} title={text}>{text}</span>;
}

const valuesOf = (name: string, rows: Row[]) => rows.map(row => own(row, name)).filter(value => value != null);

export function holdsNumbers(name: string, rows: Row[]) {
  const values = valuesOf(name, rows);
  return values.length > 0 && values.every(value => typeof value === 'number' || typeof value === 'bigint');
}

/** The node gives its times as milliseconds. A column counts as one of times if its name says so and all its values lie in this century. */
export const holdsTimes = (name: string, rows: Row[]) => /time|date|created|updated|now|_at$/i.test(name) && holdsNumbers(name, rows)
  && valuesOf(name, rows).every(value => Number(value) > 946e9 && Number(value) < 4103e9);

export function columnOf(name: string, rows: Row[]): Column<Row> {
  const time = (value?: Value) => <span class="muted" title={String(value ?? '')}>{moment(value as number | undefined)}</span>;
  if (holdsTimes(name, rows)) return { title: name, kind: 'number', cell: row => time(own(row, name)) };
  return { title: name, kind: holdsNumbers(name, rows) ? 'number' : undefined, cell: row => <Cell value={own(row, name)} /> };
}
