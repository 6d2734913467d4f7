import { CircleCheck } from 'lucide-preact';
import { Cell } from '../data/Cell';
import { count } from '../format';
import { own, type Row } from '../node/json';
import { useLive } from '../node/live';
import { Answer, Badge, Card, Empty, Notice } from '../parts/basics';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';

interface Violation {
  database: string; table: string; constraint: string | null; type: string; columns: string[]; detail: string; row_count: number; rows: Row[];
}
interface Listed { violations: Violation[]; more: boolean; warnings: string[] }

const limit = 200, maxRows = 5, maxOtherColumns = 4;

export function Violations() {
  const listed = useLive<Listed>({ operation: 'get_constraint_violations', limit }, 5000);
  return (
    <Page title="Constraint violations" about="Writes on different nodes can together violate a local constraint. Update or delete the rows to repair it">
      <Answer of={listed}>{({ violations, more, warnings }) => <>
        {warnings.map(warning => <Notice tone="warning">{warning}</Notice>)}
        <Card title="On this node" about={`${more ? `The first ${count(limit)}. ` : ''}The SQL view harper_constraint_violations has all rows and columns`}>
          <Table label="Violations" stacks rows={violations}
            empty={<Empty Icon={CircleCheck} title={warnings.length > 0 ? 'None found so far' : 'No violations'} />} columns={[
              { title: 'Constraint', cell: ({ database, table, constraint, columns }) =>
                <><strong>{constraint ?? columns.join(', ')}</strong><small>{database}.{table}</small></> },
              { title: 'Problem', cell: ({ type, detail }) => <><Badge tone="error">{type}</Badge><small>{detail}</small></> },
              { title: 'Rows', kind: 'prose', cell: violation => <Rows of={violation} /> },
            ]} />
        </Card>
      </>}</Answer>
    </Page>
  );
}

function Rows({ of: { rows, columns, row_count: total } }: { of: Violation }) {
  const shown = (row: Row) => Object.keys(row).filter((name, index) => index < maxOtherColumns || columns.includes(name));
  return (
    <>
      {rows.slice(0, maxRows).map(row => (
        <div class="named-row">{shown(row).map(name => <div class="named"><span class="muted">{name}</span><Cell value={own(row, name)} /></div>)}</div>
      ))}
      {total > maxRows && <small>and {count(total - maxRows)} more</small>}
    </>
  );
}
