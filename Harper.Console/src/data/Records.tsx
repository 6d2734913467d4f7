import { Lock, Plus, RefreshCw, SearchX } from 'lucide-preact';
import { useRef, useState } from 'preact/hooks';
import { bytes, moment, plural } from '../format';
import { type Access, mayWrite } from '../node/access';
import { own, type Row } from '../node/json';
import { useLive } from '../node/live';
import { Answer, Card, Empty, IconButton } from '../parts/basics';
import { type Column, Pager, pageSize, Table } from '../parts/Table';
import { Cell, columnOf } from './Cell';
import { type Condition, Filters } from './Filters';
import { RecordEditor } from './RecordEditor';
import { attributeOf, type Description, inOrder, isAssigned, placeOf } from './schema';

interface Search { conditions: Condition[]; sort?: { attribute: string; descending: boolean }; offset: number }

/** A table without a declared schema may have thousands of attributes. An opened record shows all of its own. */
const mostColumns = 60;

export function Records({ database, table, onChange }: { database: string; table: string; onChange(): void }) {
  const description = useLive<Description>({ operation: 'describe_table', database, table });
  const access = useLive<Access>(`admin/access?${new URLSearchParams({ database, table })}`);
  if (!description.data || !access.data) return <div class="card"><Answer of={{ error: description.error ?? access.error }}>{() => null}</Answer></div>;
  return <Browser table={description.data} access={access.data} onChange={() => { description.refresh(); onChange(); }} />;
}

/** One record more than a page shows whether there is a next page. */
function questionOf(table: Description, { conditions, sort, offset }: Search) {
  const which = conditions.length > 0 ? { operation: 'search_by_conditions', conditions } : { operation: 'search_by_value', attribute: table.primary_key, value: '*' };
  return { ...which, ...placeOf(table), get_attributes: ['*'], sort, offset, limit: pageSize + 1 };
}

function Browser({ table, access, onChange }: { table: Description; access: Access; onChange(): void }) {
  const [search, setSearch] = useState<Search>({ conditions: [], offset: 0 });
  const [open, setOpen] = useState<{ record?: Row }>();
  const mayRead = !!access.grants?.includes('read');
  const found = useLive<Row[]>(mayRead && questionOf(table, search));
  // The last page stays until the next one is there, so that the focus and the place on the screen do too.
  const last = useRef(found.data);
  if (found.data || found.error) last.current = found.data;
  const rows = last.current?.slice(0, pageSize) ?? [];
  const declared = inOrder(table, table.attributes.map(({ attribute }) => attribute));
  const refresh = () => { found.refresh(); onChange(); };

  function column(name: string): Column<Row> {
    const sorted = search.sort?.attribute !== name ? undefined : search.sort.descending ? 'descending' : 'ascending';
    const onSort = () => setSearch({ ...search, offset: 0, sort: sorted === 'descending' ? undefined : { attribute: name, descending: !!sorted } });
    const plain = { ...columnOf(name, rows), sorted, onSort } as const;
    if (name === table.primary_key)
      return { ...plain, kind: undefined, cell: record => <button class="plain key" onClick={() => setOpen({ record })}><Cell value={own(record, name)} /></button> };
    return plain.kind === 'number' && isAssigned(attributeOf(table, name)) ? { ...plain, cell: row => <span class="muted">{moment(row[name] as number)}</span> } : plain;
  }

  const names = inOrder(table, rows.flatMap(Object.keys));
  const leftOut = names.length > mostColumns ? ` · ${mostColumns} of ${names.length} attributes shown` : '';
  return (
    <Card title={`${table.schema}.${table.name}`} about={`${plural(table.record_count, 'record')} · ${bytes(table.table_size)}${leftOut}`} actions={<>
      <IconButton Icon={RefreshCw} label="Read again" onClick={refresh} />
      {mayWrite(access, 'insert') && <button class="primary" onClick={() => setOpen({})}><Plus />New record</button>}
    </>}>
      {!mayRead ? <Empty Icon={Lock} title="Your role may not read this table" /> : <>
        <Filters table={table} names={declared} conditions={search.conditions} onChange={conditions => setSearch({ ...search, conditions, offset: 0 })} />
        <Answer of={{ data: last.current, error: found.error }}>{({ length }) => (
          <div class="records" aria-busy={!found.data}>
            <Table key={search.offset} label="Records" rows={rows} columns={names.slice(0, mostColumns).map(column)}
              empty={<Empty Icon={SearchX} title={search.conditions.length > 0 ? 'No record matches' : 'No records'} />} />
            <Pager first={search.offset} shown={rows.length} total={search.conditions.length > 0 ? undefined : Math.max(table.record_count, search.offset + length)}
              hasMore={length > pageSize} onMove={offset => setSearch({ ...search, offset })} />
          </div>
        )}</Answer>
      </>}
      {open && <RecordEditor table={table} access={access} record={open.record} others={rows} onClose={() => setOpen(undefined)} onChange={refresh} />}
    </Card>
  );
}
