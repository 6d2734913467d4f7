import { Archive, CircleCheck, ListChecks } from 'lucide-preact';
import { useMemo, useState } from 'preact/hooks';
import { useCluster } from '../cluster/ClusterWatch';
import { Copies } from '../cluster/Copies';
import type { Condition } from '../cluster/health';
import { dayMs, duration, moment } from '../format';
import { mayCall, useAccess } from '../node/access';
import { ask } from '../node/ask';
import { type Job, shareOf } from '../node/jobs';
import { useLive } from '../node/live';
import { Answer, Card, Empty, Progress, Select, Status } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';

const conditions = {
  CREATED: { tone: 'neutral', text: 'Waiting' },
  IN_PROGRESS: { tone: 'busy', text: 'Running' },
  COMPLETE: { tone: 'good', text: 'Complete' },
  ERROR: { tone: 'error', text: 'Failed' },
} satisfies Record<string, Condition>;

const subjectOf = ({ result: { file, database, table } = {}, user }: Job) =>
  [file, table && `into ${database}.${table}`, user && `by ${user}`].filter(Boolean).join(' ');

export function Jobs() {
  const access = useAccess();
  const cluster = useCluster().data;
  const [days, setDays] = useState('7');
  const from = useMemo(() => new Date(Date.now() - Number(days) * dayMs).toISOString(), [days]);
  const jobs = useLive<Job[]>({ operation: 'search_jobs_by_start_date', from_date: from, to_date: '9999-01-01T00:00:00Z' }, 1500);
  const backup = mayCall(access, 'create_backup') && (
    <Command label="Back up now" Icon={Archive} submit="Start the backup" action={() => ask({ operation: 'create_backup' })} onDone={jobs.refresh}>
      <p>A job writes all databases of this node into a file in <code>storage.backupPath</code>. The node goes on serving meanwhile.</p>
    </Command>
  );
  return (
    <Page title="Copies and jobs" about="Work that takes a while" actions={backup}>
      {cluster && (
        <Card title="Copies in the cluster">
          <Copies nodes={cluster.nodes} empty={<Empty Icon={CircleCheck} title="No copy is running">A node copies a database when it joins, or was away for long.</Empty>} />
        </Card>
      )}
      <Card title="Jobs of this node" actions={<Select label="Started" value={days} options={[['1', 'Last day'], ['7', 'Last week'], ['365', 'Last year']]} onChange={setDays} />}>
        <Answer of={jobs}>{all => (
          <Table label="Jobs" stacks keyOf={job => job.id}
            rows={all.toSorted((a, b) => +!b.end_datetime - +!a.end_datetime || b.start_datetime - a.start_datetime)}
            empty={<Empty Icon={ListChecks} title="No jobs in this time">Loads, exports and backups run as jobs.</Empty>} columns={[
              { title: 'Job', cell: job => <><strong title={job.id}>{job.type}</strong><small class="cut value">{subjectOf(job)}</small></> },
              { title: 'State', cell: job => <Status tone={conditions[job.status].tone}>{conditions[job.status].text}</Status> },
              {
                title: 'Progress', kind: 'prose',
                cell: job => (job.status === 'IN_PROGRESS' ? <><Progress label={job.type} share={shareOf(job)} /><small>{job.message}</small></> : job.message),
              },
              { title: 'Started', kind: 'number', cell: job => moment(job.start_datetime) },
              { title: 'Took', kind: 'number', cell: job => duration(job.end_datetime && job.end_datetime - job.start_datetime) },
              {
                title: 'Actions', kind: 'buttons', cell: ({ id, type, end_datetime: end }) => !end && mayCall(access, 'cancel_job') && (
                  <Command label="Stop" title={`Stop ${type}?`} submit="Stop the job" danger action={() => ask({ operation: 'cancel_job', id })}
                    onDone={jobs.refresh}>
                    <p>What the job has done so far stays done.</p>
                  </Command>
                ),
              },
            ]} />
        )}</Answer>
      </Card>
    </Page>
  );
}
