import { Cable, LockOpen } from 'lucide-preact';
import { useState } from 'preact/hooks';
import type { Condition } from '../cluster/health';
import { capital, duration, matches, plural } from '../format';
import { mayCall, useAccess } from '../node/access';
import { ask } from '../node/ask';
import { useLive } from '../node/live';
import { Answer, Card, Empty, Notice, SearchBox, Status } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';

interface Session {
  pid: number;
  node: string;
  user: string;
  database: string;
  state: string;
  application: string;
  client_address: string;
  state_change: number;
  query?: string;
  blocked_by: number[];
}

interface Lock { pid?: number; database: string; table: string; type: string; mode: string; granted: boolean }
interface Activity { sessions: Session[]; locks: Lock[]; warnings: string[] }

const lockTypes: Record<string, string> = { relation: 'Table', tuple: 'Row' };
const listOf = (pids: number[]) => (pids.length > 3 ? plural(pids.length, 'session') : pids.map(pid => pid || 'an unknown session').join(', '));

function conditionOf({ state, blocked_by: blockers }: Session): Condition {
  if (blockers.length > 0) return { tone: 'error', text: 'Waiting for a lock' };
  if (state === 'active') return { tone: 'busy', text: 'Active' };
  return { tone: state === 'idle' ? 'neutral' : 'warning', text: capital(state) };
}

function Actions({ session: { pid, state }, onDone }: { session: Session; onDone(): void }) {
  return (
    <>
      {state === 'active' && (
        <Command label="Stop" title={`Stop the statement of session ${pid}?`} submit="Stop the statement" danger
          action={() => ask({ operation: 'end_session', pid, cancel_only: true })} onDone={onDone}>
          <p>The statement fails, and the client stays connected.</p>
        </Command>
      )}
      <Command label="End" title={`End session ${pid}?`} submit="End the session" danger action={() => ask({ operation: 'end_session', pid })} onDone={onDone}>
        <p>Its transaction is rolled back, its locks are released, and its client is disconnected.</p>
      </Command>
    </>
  );
}

function SessionList({ sessions, wanted, onChange }: { sessions: Session[]; wanted: string; onChange(): void }) {
  const mayEnd = mayCall(useAccess(), 'end_session');
  const rows = sessions
    .filter(one => matches([one.pid, one.user, one.database, one.node, one.application, one.query].join(' '), wanted))
    .map(one => ({ ...one, ...conditionOf(one), blocks: sessions.filter(other => other.blocked_by.includes(one.pid)).map(other => other.pid) }));
  // The head of a chain comes first, because ending it frees the others.
  const urgency = (row: (typeof rows)[number]) => {
    if (row.blocked_by.length > 0) return 2;
    return row.blocks.length > 0 ? 3 : Number(row.state !== 'idle');
  };
  return (
    <Table label="Sessions" stacks keyOf={row => `${row.node} ${row.pid}`} rows={rows.toSorted((a, b) => urgency(b) - urgency(a))}
      empty={<Empty Icon={Cable} title={wanted ? 'No session matches' : 'No sessions'}>Clients connect to <code>postgres.port</code>.</Empty>} columns={[
        { title: 'Session', cell: row => <><strong>{row.pid}</strong><small>on {row.node}</small></> },
        { title: 'Client', cell: row => <>{row.user} in {row.database}<small>{row.application} {row.client_address}</small></> },
        { title: 'State', cell: row => <><Status tone={row.tone}>{row.text}</Status><small>{duration(Math.max(0, Date.now() - row.state_change))}</small></> },
        {
          title: 'Blocking', cell: row => (
            <>
              {row.blocked_by.length > 0 && <div>Waits for {listOf(row.blocked_by)}</div>}
              {row.blocks.length > 0 && <strong>Blocks {listOf(row.blocks)}</strong>}
            </>
          ),
        },
        { title: 'Statement', kind: 'prose', cell: row => (typeof row.query === 'string' ? <code>{row.query}</code> : 'Shown only on its own node') },
        { title: 'Actions', kind: 'buttons', cell: row => mayEnd && <Actions session={row} onDone={onChange} /> },
      ]} />
  );
}

function LockList({ locks }: { locks: Lock[] }) {
  return (
    <Table label="Locks" stacks rows={locks} empty={<Empty Icon={LockOpen} title="No locks">Plain reads take none.</Empty>} columns={[
      { title: 'Session', cell: lock => <strong>{lock.pid ?? 'Unknown'}</strong> },
      { title: 'State', cell: lock => <Status tone={lock.granted ? 'good' : 'error'}>{lock.granted ? 'Held' : 'Waiting'}</Status> },
      { title: 'Type', cell: lock => lockTypes[lock.type] ?? capital(lock.type) },
      { title: 'Mode', cell: lock => lock.mode },
      { title: 'Object', kind: 'prose', cell: lock => [lock.database, lock.table].filter(Boolean).join('.') },
    ]} />
  );
}

export function Sessions() {
  const activity = useLive<Activity>({ operation: 'list_sessions' }, 2000);
  const [wanted, setWanted] = useState('');
  return (
    <Page title="Sessions and locks" about="Clients of the PostgreSQL ports of all nodes">
      <Answer of={activity}>
        {({ sessions, locks, warnings }) => (
          <>
            {warnings.map(warning => <Notice key={warning} tone="warning">{capital(warning)}</Notice>)}
            <Card title="Sessions" actions={<SearchBox label="Find a session" value={wanted} onInput={setWanted} />}>
              <SessionList sessions={sessions} wanted={wanted} onChange={activity.refresh} />
            </Card>
            <Card title="Locks" about="A row lock is listed only while a session waits for it"><LockList locks={locks} /></Card>
          </>
        )}
      </Answer>
    </Page>
  );
}
