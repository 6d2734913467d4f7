import { Choice } from '../parts/Form';
import { useCluster } from './ClusterWatch';

/** The field `replicated` of a form. A node that runs alone does not ask, and `alone` is its answer. */
export function OnAllNodes({ hint, alone = false }: { hint: string; alone?: boolean }) {
  if (useCluster().data?.nodes.length === 1) return alone ? <input type="hidden" name="replicated" value="on" /> : null;
  return <Choice name="replicated" defaultChecked label="On all nodes" hint={hint} />;
}

export const reachOf = (field: (name: string) => string) => (field('replicated') ? { replicated: true } : {});
