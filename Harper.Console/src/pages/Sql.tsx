import { Play, SearchX, SquareCode } from 'lucide-preact';
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { columnOf } from '../data/Cell';
import { capital, duration, plural } from '../format';
import { ask, type Question } from '../node/ask';
import type { Row } from '../node/json';
import { openQuestions, useAction } from '../node/live';
import { Card, Empty, Failure } from '../parts/basics';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';

interface Result { question: Question; answer: Row[] | { message: string }; tookMs: number }

/** A statement runs only when the user says so, and never comes from the address: it may write. */
export function Sql() {
  const [text, setText] = useState('');
  const [result, setResult] = useState<Result>();
  const { busy, error, run } = useAction();
  const execute = (sql: string) => run(async () => {
    setResult(undefined);
    const [question, began] = [{ operation: 'sql', sql }, performance.now()];
    setResult({ question, answer: await ask<Result['answer']>(question), tookMs: performance.now() - began });
  });
  useLayoutEffect(() => {
    if (!result) return;
    openQuestions.add(result);
    return () => void openQuestions.delete(result);
  }, [result]);

  return (
    <Page title="SQL" about="One statement at a time, with the rights of your role. Changes take effect at once.">
      <div class="card statement">
        <textarea class="mono" aria-label="Statement" placeholder="SELECT * FROM database.table LIMIT 100" rows={6} spellcheck={false} autocapitalize="none" value={text}
          onInput={event => setText(event.currentTarget.value)} onKeyDown={event => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && execute(text)} />
        <div class="toolbar">
          <small role="status">{result ? `Answered in ${duration(result.tookMs)}` : 'Ctrl+Enter runs it'}</small>
          <button onClick={() => execute(`EXPLAIN ${text.replace(/^\s*EXPLAIN\b/i, '')}`)}>Explain</button>
          <button class="primary" aria-busy={busy} onClick={() => execute(text)}>{!busy && <Play />}Run</button>
        </div>
      </div>
      <Failure error={error} />
      {result ? <Rows answer={result.answer} /> : !error && !busy && <Empty Icon={SquareCode} title="The answer appears here">SELECT, INSERT, UPDATE or DELETE</Empty>}
    </Page>
  );
}

function Rows({ answer }: Pick<Result, 'answer'>) {
  const columns = useMemo(() => (Array.isArray(answer) ? Object.keys(answer[0] ?? {}).map(name => columnOf(name, answer)) : []), [answer]);
  if (!Array.isArray(answer)) return <Card title={capital(answer.message)} />;
  return (
    <Card title={plural(answer.length, 'row')}>
      <Table label="Answer" rows={answer} columns={columns} empty={<Empty Icon={SearchX} title="No row matches" />} />
    </Card>
  );
}
