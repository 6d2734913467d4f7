// Who is connected to whom: a map while its lines can be told apart, and a matrix for any number of nodes.
import { Server } from 'lucide-preact';
import { useMemo, useState } from 'preact/hooks';
import { duration, rate } from '../format';
import { Card, Status } from '../parts/basics';
import { go, link as address } from '../shell/route';
import { byGravity, conditionOfLink, conditionOfNode } from './health';
import { type Cluster, lagOf, type Link, linksOf, type Member, sum } from './overview';

const mostOnMap = 5, mostWithFigures = 10;

export function Connections({ cluster }: { cluster: Cluster }) {
  const [wantsMatrix, setWantsMatrix] = useState(false);
  const fitsMap = cluster.nodes.length <= mostOnMap;
  const views = (
    <div class="segments">
      <button aria-pressed={!wantsMatrix} onClick={() => setWantsMatrix(false)}>Map</button>
      <button aria-pressed={wantsMatrix} onClick={() => setWantsMatrix(true)}>Matrix</button>
    </div>
  );
  return (
    <Card title="Connections" about={cluster.nodes.length > mostWithFigures ? 'Point at a cell for its lag and its records a second' : 'Lag, and records a second'} actions={fitsMap && views}>
      {fitsMap && !wantsMatrix ? <ClusterMap cluster={cluster} /> : <Matrix nodes={cluster.nodes} />}
    </Card>
  );
}

const flowOf = (link: Link) => sum([link.rates?.received, link.rates?.sent]);

/** Places on a ring, stretched to fill the map, in percent. */
function placesOf(nodes: Member[]) {
  const angles = nodes.map((_, index) => (2 * Math.PI * (index - (nodes.length % 2 ? 0 : 0.5))) / nodes.length);
  const stretch = (values: number[]) => {
    const [low, high] = [Math.min(...values), Math.max(...values)];
    return values.map(value => (high - low < 0.01 ? 50 : (100 * (value - low)) / (high - low)));
  };
  const [xs, ys] = [stretch(angles.map(Math.sin)), stretch(angles.map(angle => -Math.cos(angle)))];
  return nodes.map((node, index) => ({ node, x: xs[index]!, y: ys[index]! }));
}

function ClusterMap({ cluster }: { cluster: Cluster }) {
  const places = placesOf(cluster.nodes);
  const between = (from: Member, to: Member) => linksOf(from).filter(link => link.peer === to.name && link.state !== 'unused');
  const edges = places.flatMap((a, index) => places.slice(index + 1).flatMap((b, skipped) => {
    const links = [...between(a.node, b.node), ...between(b.node, a.node)];
    if (links.length === 0) return [];
    // Lines through the middle would all have their labels there.
    const along = places.length > 2 && 2 * (skipped + 1) === places.length ? 0.3 : 0.5;
    const style = { left: `${a.x + along * (b.x - a.x)}%`, top: `${a.y + along * (b.y - a.y)}%` };
    const ends = { x1: `${a.x}%`, y1: `${a.y}%`, x2: `${b.x}%`, y2: `${b.y}%` };
    return { name: `${a.node.name} and ${b.node.name}`, ends, style, lagMs: lagOf(links), flow: links.map(flowOf).find(flow => flow !== undefined), ...links.map(conditionOfLink).sort(byGravity)[0]! };
  }));
  return (
    <div class="map">
      <div>
        <svg aria-hidden="true">
          {edges.map(edge => <g key={edge.name} class={edge.tone}><line {...edge.ends} />{!!edge.flow && <line class="flow" {...edge.ends} />}</g>)}
        </svg>
        {edges.map(({ name, tone, text, style, lagMs, flow }) => (
          <p key={name} class={`edge ${tone}`} style={style}>
            <span class="unseen">{name}: </span>
            <b>{tone === 'good' ? duration(lagMs) : text}</b> {!!flow && <span class="muted">{rate(flow)}</span>}
          </p>
        ))}
        {places.map(({ node, x, y }) => {
          const { tone, text } = conditionOfNode(node, cluster);
          return (
            <a key={node.name} class="place" data-self={node === cluster.self} href={address('cluster', { node: node.name })} style={{ left: `${x}%`, top: `${y}%` }}>
              <Server /><span class="two-lines"><strong title={node.name}>{node.name}</strong><small><Status tone={tone}>{text}</Status></small></span>
            </a>
          );
        })}
      </div>
    </div>
  );
}

/** The table of nodes leads keyboards and screen readers to the same figures. */
function Matrix({ nodes }: { nodes: Member[] }) {
  const [pointed, setPointed] = useState<[string, string]>();
  const roomy = nodes.length <= mostWithFigures;
  const links = useMemo(() => new Map(nodes.map(node => [node.name, new Map(linksOf(node).map(link => [link.peer, link]))])), [nodes]);
  const shown = pointed && links.get(pointed[0])?.get(pointed[1]);
  // A pointer that moves must not draw thousands of cells again.
  const cells = useMemo(() => (
    <div class="matrix" role="img" aria-label="The connections of each node with each other one" data-roomy={roomy} style={{ '--nodes': nodes.length }}
      onPointerLeave={() => setPointed(undefined)}>
      {roomy && <div><span />{nodes.map(node => <span>{node.name}</span>)}</div>}
      {nodes.map(node => (
        <div key={node.name} onClick={() => go('cluster', { node: node.name })}>
          {roomy && <span>{node.name}</span>}
          {nodes.map(peer => {
            const link = links.get(node.name)!.get(peer.name);
            const condition = link && conditionOfLink(link);
            return (
              <i class={condition?.tone} onPointerEnter={() => setPointed([node.name, peer.name])}>
                {roomy && condition && <><b>{condition.tone === 'good' ? duration(link.lag_ms) : condition.text}</b>{rate(flowOf(link))}</>}
              </i>
            );
          })}
        </div>
      ))}
    </div>
  ), [nodes]);
  return (
    <>
      {cells}
      <p class="legend">
        {shown ? `${pointed.join(' with ')}: ${conditionOfLink(shown).text}, ${duration(shown.lag_ms)}, ${rate(flowOf(shown))}` : <>
          <span>Each row is what one node sees</span>
          <Status tone="good">Connected</Status><Status tone="busy">Copying</Status><Status tone="warning">Behind</Status><Status tone="error">Down</Status>
        </>}
      </p>
    </>
  );
}
