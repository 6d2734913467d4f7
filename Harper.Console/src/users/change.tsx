import { useCluster } from '../cluster/ClusterWatch';
import { reachOf } from '../cluster/OnAllNodes';
import { ask } from '../node/ask';
import { Choice } from '../parts/Form';
import type { Outcome } from '../parts/Warnings';

interface Answer { incomplete?: string; skipped_hashes?: string[]; replicated?: { node: string; status?: string; reason?: string }[] }

/** Users stay on their node unless the operator asks for more. */
export function Reach() {
  if (useCluster().data?.nodes.length === 1) return null;
  return <Choice name="replicated" label="On all nodes" hint="A node takes it if it has replication.usersFromPeers. Those that do not are named." />;
}

export async function change(question: { operation: string; [field: string]: unknown }, field: (name: string) => string, message: string): Promise<Outcome> {
  const answer = await ask<Answer>({ ...question, ...reachOf(field) });
  if (answer.skipped_hashes?.length) throw new Error('Nothing was saved: the user has been removed meanwhile.');
  const missed = answer.replicated?.filter(({ status }) => status === 'failed' || status === 'pending') ?? [];
  const reasons = missed.map(({ node, status, reason }) => `${status === 'pending' ? 'Not yet' : 'Not'} on ${node}: ${reason}`);
  return missed.length > 0 ? { message, incomplete: `${message.slice(0, -1)} on this node.`, warnings: reasons } : { message, incomplete: answer.incomplete };
}
