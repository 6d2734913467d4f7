import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Access } from '../node/access';
import { useLive } from '../node/live';
import { Answer, Failure } from '../parts/basics';
import { useRoute } from '../shell/route';
import { Examples } from './Examples';
import { Records } from './Records';
import type { Description } from './schema';
import { SchemaView } from './SchemaView';
import { searchOf } from './search';
import { TableCard } from './TableCard';

export function TableView({ database, table, onChange }: { database: string; table: string; onChange(): void }) {
  const { parameters } = useRoute();
  const description = useLive<Description>({ operation: 'describe_table', database, table, include_computed: true }, parameters.view ? undefined : 15_000);
  const access = useLive<Access>(`admin/access?${new URLSearchParams({ database, table })}`);
  // Each view draws the tabs anew, which would take the focus from a keyboard.
  const { view = 'records' } = parameters, shown = useRef(view);
  useLayoutEffect(() => {
    if (shown.current !== view) document.getElementById(`view-${view}`)?.focus();
    shown.current = view;
  }, [view]);

  if (!description.data || !access.data) return <div class="card"><Answer of={{ error: description.error ?? access.error }}>{() => null}</Answer></div>;
  const shared = { table: description.data, access: access.data, onChange: () => { description.refresh(); onChange(); } };
  const search = searchOf(parameters);
  if (view === 'schema') return <SchemaView {...shared} onDrop={onChange} />;
  if (view === 'api') return <Examples {...shared} />;
  if (search) return <Records {...shared} search={search} />;
  return (
    <TableCard table={shared.table} view="records">
      <Failure error="The filters in this address cannot be read. “Records” shows the table without them." />
    </TableCard>
  );
}
