import { CircleCheck, Inbox } from 'lucide-preact';
import { useCluster } from '../cluster/ClusterWatch';
import { capital, count, moment } from '../format';
import { mayCall, useAccess } from '../node/access';
import { ask } from '../node/ask';
import { asText, type Value } from '../node/json';
import { useLive } from '../node/live';
import { Answer, Badge, Card, Empty } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';
import { link } from '../shell/route';

interface Held { database: string; timestamp: number; node: string; reason: string; since: number; applied_at: number | null; changes: { table: string; hash_value: Value }[] }

const limit = 200, mostNamed = 3;

const remedies: Record<string, string> = {
  unreachable: 'Start it, or repair the network to it. It catches up automatically.',
  connection: 'The nodes keep reconnecting. Check the network between them, and their logs.',
  lag: 'Check the disk and the CPU of the receiving node.',
  clock: 'Synchronize the clocks, for example with NTP.',
  storage: 'Free some disk space, or repair the disk. Until then, reads on that node may be stale, and those of strongly consistent tables can fail.',
  certificate: 'Renew or replace the certificate.',
  quarantine: 'The console of that node lists them with their reasons.',
  route: 'Correct replication.routes.',
  availability: 'Load balancers skip it until clear_status is called.',
};

export function Alarms() {
  const cluster = useCluster().data;
  return (
    <Page title="Alarms" about="What needs an operator now">
      {cluster && (
        <Card title="Alarms of all nodes">
          <Table label="Alarms" stacks rows={cluster.problems}
            empty={<Empty Icon={CircleCheck} title="All is well">Connections, lag, clocks, disks and certificates give no cause for an alarm.</Empty>} columns={[
              { title: 'Level', cell: problem => <Badge tone={problem.tone}>{capital(problem.tone)}</Badge> },
              { title: 'Node', cell: ({ node }) => <a class="name" href={link('cluster', { node })}>{node}</a> },
              { title: 'What is wrong', kind: 'prose', cell: problem => <>{problem.text}<small>{problem.hint ?? remedies[problem.kind]}</small></> },
            ]} />
        </Card>
      )}
      <Quarantine />
    </Page>
  );
}

function Quarantine() {
  const mayClear = mayCall(useAccess(), 'clear_quarantine');
  const all = useLive<Held[]>({ operation: 'get_quarantine', limit }, 3000);
  return (
    <Card title="Quarantine of this node" about={`${all.data?.length === limit ? `The first ${limit} transactions` : 'Transactions'} that arrived and cannot be applied, or not yet`}>
      <Answer of={all}>{rows => (
        <Table label="Quarantine" stacks rows={rows} keyOf={held => `${held.database} ${held.node} ${held.timestamp}`}
          empty={<Empty Icon={Inbox} title="The quarantine is empty" />} columns={[
          { title: 'Since', cell: held => moment(held.since) },
          { title: 'From', cell: held => held.node },
          {
            title: 'Records', cell: ({ database, changes }) => <>
              {changes.slice(0, mostNamed).map(change => <div class="cut value">{database}.{change.table} <code>{asText(change.hash_value)}</code></div>)}
              {changes.length > mostNamed && <small>and {count(changes.length - mostNamed)} more</small>}
            </>,
          },
          { title: 'Reason', kind: 'prose', cell: held => <>{capital(held.reason)}{held.applied_at && <small>It will be applied at {moment(held.applied_at)}.</small>}</> },
          {
            title: 'Actions', kind: 'buttons', cell: ({ database, timestamp, applied_at }) => mayClear && !applied_at && (
              <Command label="Discard" title="Discard this transaction?" submit="Discard it" danger onDone={all.refresh}
                action={() => ask({ operation: 'clear_quarantine', database, timestamp })}>
                <p>This node will never apply it. Write its records again first, unless you can do without them.</p>
              </Command>
            ),
          },
        ]} />
      )}</Answer>
    </Card>
  );
}
