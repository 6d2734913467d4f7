import { Blocks, FileCode } from 'lucide-preact';
import { useState } from 'preact/hooks';
import { bytes, capital, moment } from '../format';
import { useLive } from '../node/live';
import { Answer, Badge, Card, Code, Empty, Select, Status, type Tone } from '../parts/basics';
import { Dialog } from '../parts/Dialog';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';

interface Component { name: string; in_step: boolean; nodes: { node: string; status: string; message?: string; version?: string; changed_at?: number }[] }
interface Entry { name: string; size?: number; entries?: Entry[] }

const tones: Record<string, Tone> = { healthy: 'good', warning: 'warning', error: 'error', unreachable: 'error' };
const mostShownBytes = 500_000;

export function Applications() {
  const status = useLive<{ components: Component[] }>({ operation: 'component_status' }, 5000);
  const [open, setOpen] = useState<string>();
  return (
    <Page title="Applications" about="Which version runs on which node">
      <Answer of={status}>{({ components }) => components.length === 0
        ? <div class="card"><Empty Icon={Blocks} title="No applications yet">Run <code>harper deploy</code> in the folder of one.</Empty></div>
        : components.map(({ name, in_step: inStep, nodes }) => (
          <Card key={name} title={name} actions={<>
            <Badge tone={inStep ? 'good' : 'warning'}>{inStep ? 'In step' : 'Not in step'}</Badge>
            <button aria-label={`Files of ${name}`} onClick={() => setOpen(name)}><FileCode />Files</button>
          </>}>
            <Table label={`Nodes of ${name}`} rows={nodes} columns={[
              { title: 'Node', cell: row => <strong>{row.node}</strong> },
              { title: 'State', kind: 'prose', cell: row => <><Status tone={tones[row.status] ?? 'neutral'}>{capital(row.status)}</Status><small>{row.message}</small></> },
              { title: 'Version', cell: row => <code>{row.version ?? '–'}</code> },
              { title: 'Changed', kind: 'number', cell: row => moment(row.changed_at || undefined) },
            ]} />
          </Card>
        ))}
      </Answer>
      {open && <Dialog title={`Files of ${open} on this node`} side onClose={() => setOpen(undefined)}><Files project={open} /></Dialog>}
    </Page>
  );
}

const filesOf = (entries: Entry[] = [], folder = ''): { path: string; size: number }[] =>
  entries.flatMap(({ name, size = 0, entries }) => (entries ? filesOf(entries, `${folder}${name}/`) : { path: folder + name, size }));

function Files({ project }: { project: string }) {
  const [path, setPath] = useState('config.yaml');
  const tree = useLive<Entry>({ operation: 'get_components' });
  const files = filesOf(tree.data?.entries?.find(({ name }) => name === project)?.entries);
  const file = files.find(file => file.path === path) ?? files[0];
  const content = useLive<{ message: string }>(!!file && file.size <= mostShownBytes && { operation: 'get_component_file', project, file: file.path });
  return (
    <Answer of={tree}>{() => !file ? <p class="muted">This node has none.</p> : <>
      <div class="actions"><Select label="File" value={file.path} options={files.map(({ path }) => path)} onChange={setPath} /><small>{bytes(file.size)}</small></div>
      {file.size > mostShownBytes
        ? <p class="muted">Files beyond {bytes(mostShownBytes)} are not shown.</p>
        : <Answer of={content}>{({ message }) => (message.includes('\0') ? <p class="muted">This file is no text.</p> : <Code text={message} />)}</Answer>}
    </>}</Answer>
  );
}
