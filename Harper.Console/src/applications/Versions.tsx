import { History } from 'lucide-preact';
import { reachOf } from '../cluster/OnAllNodes';
import { moment } from '../format';
import { askFile } from '../node/ask';
import { useLive } from '../node/live';
import { Answer, Badge, Empty } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { deploy } from './archive';
import { Everywhere } from './Deploy';

interface Deployment {
  deployment_id: string;
  status: 'pending' | 'success' | 'failed';
  started_at: number;
  origin_node: string;
  user?: string;
  version?: string;
  payload_blob_present: boolean;
  error?: { message: string };
  peer_results: { node: string; error?: { message: string } }[];
}

/** Going back deploys the old archive anew, so it is a deployment like any other and can itself be taken back. */
export function Versions({ project, running, onDone }: { project: string; running?: string; onDone(): void }) {
  const past = useLive<{ deployments: Deployment[] }>({ operation: 'list_deployments', project });
  async function goBack({ deployment_id: id }: Deployment, field: (name: string) => string) {
    const archive = await askFile({ operation: 'get_deployment_payload', deployment_id: id }, '*/*', AbortSignal.timeout(130_000));
    return deploy(project, archive, reachOf(field));
  }
  const current = past.data?.deployments.find(({ status, version }) => status === 'success' && version === running);
  return (
    <Answer of={past}>{({ deployments }) => deployments.length === 0 ? <Empty Icon={History} title="This node remembers no deployment of it" /> : (
      <ol class="timeline" aria-label="Deployments">
        {deployments.map(each => (
          <li key={each.deployment_id}>
            <header>
              <div class="two-lines">
                <strong>{moment(each.started_at)}</strong>
                <small>{each.user && `by ${each.user} `}on {each.origin_node}{each.version && <> · <code>{each.version}</code></>}</small>
              </div>
              {each === current && <Badge tone="good">Runs now</Badge>}
              {each.status !== 'success' && <Badge tone={each.status === 'failed' ? 'error' : 'busy'}>{each.status === 'failed' ? 'Failed' : 'Loading'}</Badge>}
              {each.status === 'success' && each.version !== running && (!each.payload_blob_present ? <small>Its files are not kept</small> : (
                <Command label="Go back to it" title={`Go back to the version of ${moment(each.started_at)}?`} submit="Go back" onDone={onDone}
                  action={field => goBack(each, field)}>
                  <p>Its code and the rules of its tables take over. Records stay as they are.</p>
                  <Everywhere />
                </Command>
              ))}
            </header>
            {each.error && <p class="muted">{each.error.message}</p>}
            {each.peer_results.map(({ node, error }) => error && <p class="muted">Not on {node}: {error.message}</p>)}
          </li>
        ))}
      </ol>
    )}</Answer>
  );
}
