import { Database, Plus, Table2 } from 'lucide-preact';
import { useMemo, useState } from 'preact/hooks';
import { byName, compact, matches, plural } from '../format';
import { mayCall, useAccess } from '../node/access';
import { ask } from '../node/ask';
import { useLive } from '../node/live';
import { Answer, Empty, SearchBox } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { Field } from '../parts/Form';
import { Page } from '../parts/Page';
import { type Branch, prune, Tree } from '../parts/Tree';
import { go, link, useRoute } from '../shell/route';
import { Records } from './Records';
import type { Databases } from './schema';

interface Entry { database: string; table?: string; records?: number }

const mostOpenAtFirst = 12;
const keyOf = ({ database, table }: Entry) => link('data', { database, table });

function branchesOf(databases: Databases): Branch<Entry>[] {
  const branch = (item: Entry, children: Branch<Entry>[] = []) => ({ key: keyOf(item), item, children });
  return Object.entries(databases).sort(([a], [b]) => byName(a, b)).map(([database, tables]) => branch(
    { database }, Object.values(tables).sort((a, b) => byName(a.name, b.name)).map(table => branch({ database, table: table.name, records: table.record_count }))));
}

export function DataPage() {
  const access = useAccess();
  const { database, table } = useRoute().parameters;
  const all = useLive<Databases>({ operation: 'describe_all' }, 15_000);
  const roots = useMemo(() => branchesOf(all.data ?? {}), [all.data]);
  const tables = roots.flatMap(root => root.children);
  // The first table stays chosen when another one appears before it, because a record may be open.
  const first = useMemo(() => tables[0]?.item, [tables.length > 0]);
  const chosen = database && table ? { database, table } : first;
  const mayCreate = mayCall(access, 'create_table') && (access.structure_user || access.structure_databases.length > 0);
  return (
    <Page title="Data" about={all.data && `${plural(tables.length, 'table')} in ${plural(roots.length, 'database')}`}
      actions={mayCreate && <NewTable database={chosen?.database} onDone={all.refresh} />}>
      <Answer of={all}>{() => chosen?.table ? (
        <div class="panes narrow-first">
          <Catalogue roots={roots} chosen={chosen} />
          <Records key={keyOf(chosen)} database={chosen.database} table={chosen.table} onChange={all.refresh} />
        </div>
      ) : (
        <div class="card"><Empty Icon={Database} title="No tables yet">{mayCreate ? 'Make the first one with “New table”.' : 'Your role shows none.'}</Empty></div>
      )}</Answer>
    </Page>
  );
}

function Catalogue({ roots, chosen }: { roots: Branch<Entry>[]; chosen: Entry }) {
  const [wanted, setWanted] = useState('');
  return (
    <div class="card">
      <div class="toolbar"><SearchBox label="Find a table" value={wanted} onInput={setWanted} /></div>
      <Tree key={wanted} label="Databases and tables" roots={prune(roots, entry => matches(`${entry.database}.${entry.table ?? ''}`, wanted))} selected={keyOf(chosen)}
        opens={({ item }) => !!wanted || roots.length <= mostOpenAtFirst || item.database === chosen.database}
        onSelect={({ database, table }) => table !== undefined && go('data', { database, table })}
        draw={({ database, table, records }) => table === undefined
          ? <><Database /><strong class="cut">{database}</strong></>
          : <><Table2 /><span class="cut">{table}</span><small>{compact(records)}</small></>} />
    </div>
  );
}

function NewTable({ database = 'data', onDone }: { database?: string; onDone(): void }) {
  async function create(field: (name: string) => string) {
    const place = { database: field('database'), table: field('table') };
    const answer = await ask({ operation: 'create_table', ...place, primary_key: field('key') });
    go('data', place);
    return answer;
  }
  return (
    <Command label="New table" Icon={Plus} submit="Create" action={create} onDone={onDone}>
      <Field label="Database" hint="It is made if it does not exist."><input name="database" required defaultValue={database} /></Field>
      <Field label="Name"><input name="table" required autofocus /></Field>
      <Field label="Primary key"><input name="key" required defaultValue="id" /></Field>
    </Command>
  );
}
