import { createContext } from 'preact';
import { useContext, useMemo, useRef } from 'preact/hooks';
import { mayCall, useAccess } from '../node/access';
import { type Live, useLive } from '../node/live';
import type { Children } from '../parts/basics';
import { advance, type Cluster, type Overview } from './overview';

const Context = createContext<Live<Cluster>>(null!);
const everyMs = 1500, deadlineMs = 10_000;

export const useCluster = () => useContext(Context);

/** Watches the cluster for all pages, so that alarms show everywhere and the charts keep their past. */
export function ClusterWatch({ children }: Children) {
  const live = useLive<Overview>(mayCall(useAccess(), 'cluster_overview') && { operation: 'cluster_overview' }, everyMs, deadlineMs);
  const last = useRef<Cluster | undefined>(undefined);
  last.current = useMemo(() => live.data && advance(last.current, live.data, Date.now()), [live.data]);
  return <Context.Provider value={{ ...live, data: last.current }}>{children}</Context.Provider>;
}
