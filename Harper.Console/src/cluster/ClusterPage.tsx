import { Plus } from 'lucide-preact';
import { bytes, count, duration, percent, plural, rate } from '../format';
import { useLive } from '../node/live';
import { Answer, Badge, Notice, Status } from '../parts/basics';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';
import { link, useRoute } from '../shell/route';
import { Chart } from './Chart';
import { useCluster } from './ClusterWatch';
import { Connections } from './Connections';
import { byGravity, conditionOfNode, worst } from './health';
import { NodeDetails } from './NodeDetails';
import { type Cluster, isUp, lagOf, linksOf } from './overview';
import { type Consensus, Voters } from './Voters';

export function ClusterPage() {
  const { data: cluster, error } = useCluster();
  const { parameters } = useRoute();
  const chosen = cluster?.nodes.find(node => node.name === parameters.node);
  // A status for one peer stays small however large the cluster is.
  const consensus = useLive<{ consensus?: Consensus }>(!!cluster && { operation: 'cluster_status', peer: cluster.self.name }, 2000).data?.consensus;
  const gravest = cluster?.problems[0];
  return (
    <Page title="Cluster" about={<span role="status">{error ? 'Its state is not known' : cluster && <Verdict cluster={cluster} />}</span>}
      actions={<a class="button primary" href={link('add-node')}><Plus />Add a node</a>}>
      <Answer of={cluster ? { data: cluster } : { error }}>{cluster => <>
        {gravest && (
          <Notice tone={gravest.tone}>
            <strong>{gravest.node}</strong> · {gravest.text} · <a href={link('alarms')}>All alarms</a>
            {gravest.hint && <span>{gravest.hint}</span>}
          </Notice>
        )}
        <div class="overview">
          <Connections cluster={cluster} />
          <Chart title="Throughput" unit="records replicated a second" history={cluster.history} of="replicated" leastTop={10} write={count} />
          <Chart title="Lag" unit="on the slowest connection" history={cluster.history} of="lagMs" leastTop={20} write={duration} />
        </div>
        <Nodes cluster={cluster} />
        {consensus && <Voters consensus={consensus} self={cluster.self.name} />}
        {chosen && <NodeDetails node={chosen} cluster={cluster} />}
      </>}</Answer>
    </Page>
  );
}

function Verdict({ cluster: { nodes, problems } }: { cluster: Cluster }) {
  const troubled = new Set(problems.map(problem => problem.node)).size;
  const copies = nodes.flatMap(node => node.report?.copies ?? []).length;
  if (troubled > 0) return <Status tone={worst(problems)}>{troubled} of {plural(nodes.length, 'node')} {troubled === 1 ? 'needs' : 'need'} attention</Status>;
  if (copies > 0) return <Status tone="busy">{plural(copies, 'database is', 'databases are')} being copied</Status>;
  if (nodes.length === 1) return <Status tone="good">This node runs alone</Status>;
  const reached = new Set(nodes.flatMap(node => linksOf(node).filter(isUp).flatMap(link => [node.name, link.peer]))).size;
  if (reached < nodes.length) return <Status tone="neutral">{reached} of {nodes.length} nodes exchange data</Status>;
  return <Status tone="good">All {nodes.length} nodes are connected</Status>;
}

function Nodes({ cluster }: { cluster: Cluster }) {
  const rows = cluster.nodes.map(node => ({ ...node, ...conditionOfNode(node, cluster) })).sort(byGravity);
  return (
    <div class="card">
      <Table label="Nodes" stacks rows={rows} keyOf={node => node.name} columns={[
        { title: 'Node', cell: ({ name }) => <><a class="name" href={link('cluster', { node: name })}>{name}</a> {name === cluster.self.name && <Badge>this node</Badge>}</> },
        { title: 'State', cell: node => <Status tone={node.tone}>{node.text}</Status> },
        { title: 'Peers', kind: 'number', cell: ({ report }) => (report ? `${report.links.filter(isUp).length} of ${report.links.length}` : '–') },
        { title: 'Lag', kind: 'number', cell: node => duration(lagOf(linksOf(node))) },
        { title: 'Writes', kind: 'number', cell: node => rate(node.report?.rates?.written) },
        { title: 'Records', kind: 'number', cell: node => count(node.report?.records) },
        { title: 'Stored', kind: 'number', cell: node => bytes(node.report?.stored_bytes) },
        { title: 'Memory', kind: 'number', cell: node => bytes(node.report?.memory_bytes) },
        { title: 'CPU', kind: 'number', cell: node => percent(node.report?.rates?.cpu) },
        { title: 'Up for', kind: 'number', cell: ({ report }) => duration(report && report.time - report.started) },
      ]} />
    </div>
  );
}
