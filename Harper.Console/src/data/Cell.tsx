import { asText, own, type Row, type Value } from '../node/json';
import type { Column } from '../parts/Table';

const mostCharacters = 200;

export function Cell({ value = null }: { value?: Value }) {
  const text = asText(value).slice(0, mostCharacters);
  return <span class={`cut value ${value === null ? 'null' : typeof value}`} title={text}>{text}</span>;
}

export function columnOf(name: string, rows: Row[]): Column<Row> {
  const values = rows.map(row => own(row, name)).filter(value => value != null);
  const isNumber = values.length > 0 && values.every(value => typeof value === 'number' || typeof value === 'bigint');
  return { title: name, kind: isNumber ? 'number' : undefined, cell: row => <Cell value={own(row, name)} /> };
}
