import { Plus, Trash2 } from 'lucide-preact';
import { useId, useState } from 'preact/hooks';
import { moment } from '../format';
import { type Access, mayWrite } from '../node/access';
import { ask } from '../node/ask';
import { asText, own, parse, type Row, stringify, type Value } from '../node/json';
import { Command, Dialog } from '../parts/Dialog';
import { Form } from '../parts/Form';
import { toast } from '../parts/Toast';
import { attributeOf, type Description, holdsText, inOrder, isAssigned, placeOf } from './schema';

/** An attribute as it is typed: a text as it stands, any other value as JSON. */
interface Draft { name: string; text: string; isJson: boolean; edited?: boolean; added?: boolean }

interface EditorProps {
  table: Description;
  access: Access;
  /** Left out for a new record. */
  record?: Row;
  /** Other records show what kind of value an empty attribute usually has. */
  others: Row[];
  onClose(): void;
  onChange(): void;
}

function draftsOf({ table, record, others }: EditorProps): Draft[] {
  const declared = table.attributes.filter(attribute => !isAssigned(attribute)).map(({ attribute }) => attribute);
  return inOrder(table, [...Object.keys(record ?? {}), ...declared]).map(name => {
    const [value, attribute] = [own(record, name), attributeOf(table, name)];
    if (isAssigned(attribute) && typeof value === 'number') return { name, isJson: false, text: moment(value) };
    const example = value ?? others.map(row => own(row, name)).find(other => other != null);
    const isJson = example == null ? !!attribute.type && attribute.type !== 'Date' && !holdsText(attribute) : typeof example !== 'string';
    return { name, isJson, text: value == null ? '' : isJson ? stringify(value, 2) : asText(value) };
  });
}

function valueOf({ name, text, isJson }: Draft): Value {
  try {
    return isJson ? parse(text.trim() || 'null') : text;
  } catch (failure) {
    throw new Error(`The value of ${name} is not JSON: ${(failure as Error).message}`);
  }
}

/** Sends only the attributes that were edited, so that what others change meanwhile stays, and so do values that JSON cannot show. */
export function RecordEditor(props: EditorProps) {
  const { table, access, record, onClose, onChange } = props;
  const [drafts, setDrafts] = useState(() => draftsOf(props));
  const [operation, key] = [record ? 'update' as const : 'insert' as const, own(record, table.primary_key)];
  const maySave = mayWrite(access, operation);
  const mayEdit = (name: string) => (name === table.primary_key ? !record : !isAssigned(attributeOf(table, name)) && mayWrite(access, operation, name));
  const done = () => { onClose(); onChange(); };

  async function save() {
    const twice = drafts.find((draft, index) => draft.added && drafts.findIndex(({ name }) => name === draft.name) < index);
    if (twice) throw new Error(`The attribute ${twice.name} stands here twice.`);
    const changes = drafts.filter(draft => draft.edited && (record || draft.text !== '')).map(draft => [draft.name, valueOf(draft)]);
    if (record && changes.length === 0) return onClose();
    const records = [{ [table.primary_key]: key, ...Object.fromEntries(changes) }];
    const answer = await ask<{ skipped_hashes: Value[] }>({ operation, ...placeOf(table), records });
    if (answer.skipped_hashes.length > 0) throw new Error(`Nothing was saved: ${record ? 'the record has been deleted meanwhile' : 'a record with this key exists already'}.`);
    toast('The record is saved.');
    done();
  }

  const remove = key !== undefined && mayWrite(access, 'delete') && (
    <Command label="Delete" title={`Delete ${asText(key)}?`} Icon={Trash2} submit="Delete the record" danger onDone={done}
      action={() => ask({ operation: 'delete', ...placeOf(table), ids: [key] })}>
      <p>The record is deleted on all nodes that replicate this table.</p>
    </Command>
  );
  return (
    <Dialog title={key === undefined ? `New record in ${table.name}` : `${table.name} ${asText(key)}`} side onClose={onClose}>
      <Form submit={maySave ? 'Save' : undefined} action={save} buttons={remove}>
        <div class="drafts">
          {drafts.map((draft, index) => (
            <DraftField draft={draft} locked={!draft.added && !mayEdit(draft.name)} isKey={draft.name === table.primary_key}
              onEdit={change => setDrafts(all => all.with(index, { ...all[index]!, ...change, edited: true }))} />
          ))}
        </div>
        {maySave && !table.sealed && !access.attributes && (
          <div><button type="button" class="quiet" onClick={() => setDrafts([...drafts, { name: '', text: '', isJson: false, added: true }])}><Plus />Add an attribute</button></div>
        )}
      </Form>
    </Dialog>
  );
}

function DraftField({ draft, locked, isKey, onEdit }: { draft: Draft; locked: boolean; isKey: boolean; onEdit(change: Partial<Draft>): void }) {
  const id = useId();
  const name = draft.name || 'the new attribute';
  return (
    <div data-edited={draft.edited}>
      {draft.added
        ? <input aria-label="Name of the new attribute" placeholder="name" required={draft.edited} value={draft.name} onInput={event => onEdit({ name: event.currentTarget.value })} />
        : <label for={id}>{name}</label>}
      <textarea id={id} aria-label={name} class={draft.isJson ? 'mono' : undefined} rows={Math.min(12, draft.text.split('\n').length)} readOnly={locked} spellcheck={false}
        placeholder={isKey ? 'made by the node' : draft.isJson ? 'null' : undefined} value={draft.text} onInput={event => onEdit({ text: event.currentTarget.value })} />
      {!locked && (
        <button type="button" class="quiet" aria-label={`${draft.isJson ? 'JSON' : 'Text'}: switch the form of ${name}`} onClick={() => onEdit({ isJson: !draft.isJson })}>
          {draft.isJson ? 'JSON' : 'Text'}
        </button>
      )}
    </div>
  );
}
