// What component_status answers, and where the data port is.
import { useLive } from '../node/live';

export interface Component {
  name: string;
  in_step: boolean;
  nodes: { node: string; status: string; message?: string; version?: string; changed_at?: number }[];
  serves?: { tables: { database: string; table: string; path?: string }[]; resources: string[]; site?: string };
}

export interface Components { components: Component[] }

export const declaredBy = (status?: Components) => status?.components.flatMap(({ serves }) => serves?.tables ?? []) ?? [];

/** The data port, on the host under which the browser reaches this node. */
export function useDataOrigin(mayAsk: boolean) {
  const { port, securePort } = useLive<{ http: Record<string, number | string | null> }>(mayAsk && { operation: 'get_configuration' }).data?.http ?? {};
  const isSecure = !!securePort && (location.protocol === 'https:' || !port);
  return `${isSecure ? 'https' : 'http'}://${location.hostname}:${String((isSecure ? securePort : port) ?? 9926).split(':').at(-1)}`;
}

/** A table's path with the slash that stands for all its records. */
export const urlOf = (origin: string, path: string) => origin + encodeURI(path).replace(/\/?$/, '/');
