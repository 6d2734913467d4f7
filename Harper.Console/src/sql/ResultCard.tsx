import { SearchX } from 'lucide-preact';
import { useMemo, useState } from 'preact/hooks';
import { columnOf, holdsNumbers } from '../data/Cell';
import { capital, count, plural } from '../format';
import { Export } from '../loading/Export';
import { asText, type Row, type Value } from '../node/json';
import { Badge, Card, Empty, Segments } from '../parts/basics';
import { Table } from '../parts/Table';
import { isPlan } from './language';
import { ResultChart } from './ResultChart';

export interface Result { question: { operation: string; sql: string }; answer: Row[] | { message: string; skipped_hashes?: Value[] }; tookMs: number }

export function ResultCard({ result: { question, answer } }: { result: Result }) {
  if (Array.isArray(answer)) return isPlan(question.sql) ? <Plan steps={answer as unknown as Step[]} /> : <Rows rows={answer} question={question} />;
  const skipped = answer.skipped_hashes ?? [];
  return <Card title={capital(answer.message)} about={skipped.length > 0 ? `Skipped: ${skipped.slice(0, 20).map(asText).join(', ')}` : undefined} />;
}

function Rows({ rows, question }: { rows: Row[]; question: Result['question'] }) {
  const [view, setView] = useState<'Table' | 'Chart'>('Table');
  const { names, columns, figures } = useMemo(() => {
    const names = Object.keys(rows[0] ?? {});
    return { names, columns: names.map(name => columnOf(name, rows)), figures: names.filter(name => holdsNumbers(name, rows)) };
  }, [rows]);
  return (
    <Card title={plural(rows.length, 'row')} actions={rows.length > 0 && <>
      {figures.length > 0 && <Segments label="View" value={view} options={['Table', 'Chart']} onChange={setView} />}
      <Export name="result" what="the result" question={question} />
    </>}>
      {view === 'Chart'
        ? <ResultChart rows={rows} names={names} figures={figures} />
        : <Table label="Answer" rows={rows} columns={columns} empty={<Empty Icon={SearchX} title="No row matches" />} />}
    </Card>
  );
}

interface Step { step: string; table?: string; how?: string; estimate?: number; rows?: number; read?: number }

/** A step that reads far more than it gives would gain from an index. */
const isWasteful = ({ read, rows }: Step) => (read ?? 0) > 1000 && read! > 20 * (rows ?? 0);

function Plan({ steps }: { steps: Step[] }) {
  const isMeasured = steps.some(step => step.rows != null);
  return (
    <Card title="Plan" about={isMeasured ? 'The statement ran, and each step counted its rows' : 'The steps in their order. Nothing was run'}>
      <ol class="plan" aria-label="Steps">
        {steps.map((step, index) => (
          <li>
            <span>{index + 1}</span>
            <div>
              <strong>{capital(step.step)}</strong> {step.table && <code>{step.table}</code>} {isWasteful(step) &&
                <Badge tone="warning">An index may help</Badge>}
              <small>{step.how}</small>
            </div>
            {step.rows != null && (
              <div>
                <strong>{plural(step.rows, 'row')}</strong>
                <small>{step.read != null && `${count(step.read)} read, `}{count(step.estimate)} expected</small>
              </div>
            )}
          </li>
        ))}
      </ol>
    </Card>
  );
}
