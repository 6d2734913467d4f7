import { History as Clock, Undo2 } from 'lucide-preact';
import { count, moment } from '../format';
import { asText, type Row, stringify, type Value } from '../node/json';
import { useLive } from '../node/live';
import { Answer, Badge, Empty, Facts } from '../parts/basics';
import { Cell } from './Cell';
import { attributeOf, type Description, isAssigned, placeOf } from './schema';

interface Entry { operation: string; user?: string; node: string; timestamp: number; hash_values: Value[]; records: (Row | null)[] }

const mostShown = 100;

const addendOf = (value: Value) => ((value as Row | null)?.__op__ === 'add' ? (value as Row).value : undefined);

/** What each write in this node's log set, the newest first. */
export function History({ table, id, onTake }: { table: Description; id: Value; onTake?(values: Row): void }) {
  const log = useLive<Record<string, Entry[]>>({ operation: 'read_audit_log', ...placeOf(table), search_type: 'hash_value', search_values: [id] });
  // The log's search takes the key 7 and the key "7" for the same.
  const writes = Object.values(log.data ?? {}).flat().filter(({ operation }) => operation !== 'message')
    .flatMap(entry => entry.records.flatMap((record, index) => (stringify(entry.hash_values[index]) === stringify(id) ? { ...entry, record } : [])))
    .sort((a, b) => a.timestamp - b.timestamp).reverse();
  return (
    <Answer of={log}>{() => writes.length === 0 ? (
      <Empty Icon={Clock} title="No write of this record is in the log">The log keeps changes for <code>logging.auditRetention</code>.</Empty>
    ) : <>
      <ol class="timeline" aria-label="Writes">
        {writes.slice(0, mostShown).map(({ record, user, node, timestamp }, index) => {
          const values = Object.entries(record ?? {}).filter(([name]) => name !== table.primary_key && !isAssigned(attributeOf(table, name)));
          const plain = values.filter(([, value]) => addendOf(value) === undefined);
          return (
            <li>
              <header>
                <div class="two-lines"><strong>{moment(timestamp)}</strong><small>{user ? `by ${user} ` : ''}on {node}</small></div>
                {!record && <Badge tone="error">Deleted</Badge>}
                {onTake && index > 0 && plain.length > 0 && <button onClick={() => onTake(Object.fromEntries(plain))}><Undo2 />Use these values</button>}
              </header>
              <Facts of={values.map(([name, value]) => [name, addendOf(value) === undefined ? <Cell value={value} /> : `added ${asText(addendOf(value)!)}`])} />
            </li>
          );
        })}
      </ol>
      {writes.length > mostShown && <p class="muted">{count(writes.length - mostShown)} older writes are not shown.</p>}
    </>}</Answer>
  );
}
