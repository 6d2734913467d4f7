// Fifty processes with a thousand databases each do not fit a small machine. These answers are those of a real node, multiplied.
const times = (length, make) => Array.from({ length }, (_, index) => make(index + 1));

export async function largeAnswers(node) {
  const [{ nodes: [member] }, described] = [await node.call('cluster_overview'), await node.call('describe_all')];
  const [table] = Object.values(described).flatMap(Object.values);
  const names = [member.name, ...times(49, number => `node-${number}`)];
  const isCut = (...ends) => ends.includes('node-7') && ends.includes('node-30');
  const link = (name, peer) => ({
    ...member.report.links[0], peer, lag_ms: 0, records_received: Math.floor(Date.now() / 100), databases: 1000,
    ...(isCut(name, peer) ? { state: 'down', connected: 0 } : { state: 'connected', connected: 1000 }),
  });
  const report = name => ({ ...member.report, time: Date.now(), databases: 1000, links: names.filter(peer => peer !== name).map(peer => link(name, peer)) });
  return {
    cluster_overview: () => ({ node_name: member.name, nodes: names.map(name => ({ ...member, name, report: report(name) })) }),
    describe_all: () => ({ ...described, ...Object.fromEntries(times(1000, number => [`tenant${number}`, { orders: { ...table, name: 'orders' } }])) }),
  };
}
