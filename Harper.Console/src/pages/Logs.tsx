import { Radio, ScrollText } from 'lucide-preact';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Turn } from '../../client/src/turns';
import { matches, moment } from '../format';
import { useAccess } from '../node/access';
import { listen } from '../node/ask';
import { openQuestions, useLive, useSettled } from '../node/live';
import { Answer, Badge, Empty, SearchBox, Select, type Tone } from '../parts/basics';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';

interface Line { timestamp: string; level: string; tags: string[]; message: string }
interface ActorEvent { at: string; kind: string; path: string; text: string }

const limit = 500;
const levels = ['notify', 'fatal', 'error', 'warn', 'info', 'debug', 'trace'];
const tones: Record<string, Tone> = { fatal: 'error', error: 'error', failed: 'error', warn: 'warning', restarted: 'warning', alarm: 'warning', lost: 'warning', notify: 'busy' };

export function Logs() {
  const [ofActors, setOfActors] = useState(false);
  const [wanted, setWanted] = useState('');
  const [level, setLevel] = useState('');
  const [follows, setFollows] = useState(true);
  return (
    <Page title="Logs" about={`The last ${limit} entries of this node, newest first`}>
      <div class="card log">
        <div class="toolbar">
          {useAccess().super_user && (
            <div class="segments">
              <button aria-pressed={!ofActors} onClick={() => setOfActors(false)}>Log file</button>
              <button aria-pressed={ofActors} onClick={() => setOfActors(true)}>Events of actors</button>
            </div>
          )}
          <SearchBox label="Find a text" value={wanted} onInput={setWanted} />
          {!ofActors && <Select label="Level" value={level} options={[['', 'All levels'], ...levels]} onChange={setLevel} />}
          <label class="choice"><input type="checkbox" checked={follows} onChange={() => setFollows(!follows)} />Follow</label>
        </div>
        {ofActors ? <Events wanted={wanted} follows={follows} /> : <LogFile wanted={wanted} level={level} follows={follows} />}
      </div>
    </Page>
  );
}

function LogFile({ wanted, level, follows }: { wanted: string; level: string; follows: boolean }) {
  const log = useLive<Line[]>({ operation: 'read_log', order: 'desc', limit, level: level || undefined, filter: useSettled(wanted) || undefined }, follows ? 3000 : undefined);
  return <Answer of={log}>{lines => <Lines lines={lines} empty={<Empty Icon={ScrollText} title="No entries"><code>logging.level</code> says how much is written.</Empty>} />}</Answer>;
}

function Events({ wanted, follows }: { wanted: string; follows: boolean }) {
  const { data, error } = useEvents();
  const shown = useRef(data);
  if (follows || !shown.current) shown.current = data;
  return (
    <Answer of={{ data: shown.current, error }}>{lines => (
      <Lines lines={lines.filter(line => matches(`${line.level} ${line.tags} ${line.message}`, wanted))}
        empty={<Empty Icon={Radio} title="Listening">Starts, stops, failures and changes of state appear as they happen.</Empty>} />
    )}</Answer>
  );
}

const pause = (ms: number) => new Promise(resume => setTimeout(resume, ms));
const asLine = ({ at, kind, path, text }: ActorEvent): Line => ({ timestamp: at, level: kind, tags: [path], message: text });

/** A busy node has thousands of events a second, so they are drawn twice a second. */
function useEvents() {
  const [shown, setShown] = useState<{ data?: Line[]; error?: string }>({});
  useEffect(() => {
    const [stop, entry] = [new AbortController(), { question: 'admin/events' }];
    let state = shown;
    const timer = setInterval(() => setShown(state), 500);
    openQuestions.add(entry);
    void (async () => {
      for (; !stop.signal.aborted; await pause(3000)) {
        const turn = new Turn(location.href, stop.signal);
        try {
          for await (const events of listen<ActorEvent>(entry.question, turn.signal)) state = { data: [...events.map(asLine).reverse(), ...(state.data ?? [])].slice(0, limit) };
          state = { ...state, error: 'The node has ended the events. Trying again…' };
        } catch (failure) {
          const reason = turn.isLost ? 'other tabs need the connection' : (failure as Error).message;
          state = { ...state, error: `No events are coming (${reason}). Trying again…` };
        }
        turn.end();
      }
    })();
    return () => {
      openQuestions.delete(entry);
      stop.abort();
      clearInterval(timer);
    };
  }, []);
  return shown;
}

function Lines({ lines, empty }: { lines: Line[]; empty: ComponentChildren }) {
  return (
    <Table label="Entries" stacks rows={lines} empty={empty} columns={[
      { title: 'Time', cell: line => <span class="muted">{moment(Date.parse(line.timestamp))}</span> },
      { title: 'Kind', cell: line => <Badge tone={tones[line.level]}>{line.level}</Badge> },
      { title: 'Message', kind: 'prose', cell: line => <pre>{line.tags.map(tag => <span class="muted">{tag} </span>)}{line.message}</pre> },
    ]} />
  );
}
