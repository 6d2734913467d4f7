import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { Select } from '../parts/basics';
import type { FileAddress } from './blobs';
import { type Draft, type Kind, kindOfText } from './drafts';
import { FileField } from './FileField';

interface DraftProps { draft: Draft; locked: boolean; isKey: boolean; first: boolean; address?: FileAddress; onEdit(change: Partial<Draft>): void }

export function DraftField({ draft, locked, isKey, first, address, onEdit }: DraftProps) {
  const [id, nameField] = [useId(), useRef<HTMLInputElement>(null)];
  const { text, kind, kinds, guesses } = draft;
  const name = draft.name || 'the new attribute';
  useLayoutEffect(() => nameField.current?.focus(), []);

  const type = (text: string) =>
    onEdit({ text, differs: false, ...(guesses && { kind: kindOfText(text) }), ...(kind === 'Null' && { kind: kinds.find(one => one !== 'File') }) });
  const choose = (kind: Kind) => onEdit({ kind, guesses: false, differs: false, text: kind === 'Null' ? '' : text });
  const field = { id, 'aria-label': name, autofocus: first, value: text };
  const isEmptyText = kind === 'Text' && (draft.edited || draft.stored);
  const placeholder = isKey ? 'made by the node' : draft.differs ? 'several values' : isEmptyText ? undefined : 'null';
  return (
    <div data-edited={draft.edited}>
      {draft.added
        ? <input ref={nameField} aria-label="Name of the new attribute" placeholder="name" required={draft.edited} value={draft.name}
          onInput={event => onEdit({ name: event.currentTarget.value })} />
        : <label for={id}>{name}</label>}
      {kind === 'File' ? (
        <FileField draft={draft} locked={locked} address={address} onEdit={onEdit} />
      ) : !locked && kind === 'Boolean' && !guesses ? (
        <select {...field} onChange={event => type(event.currentTarget.value)}>
          <option value="">{draft.differs ? 'several values' : 'null'}</option><option>true</option><option>false</option>
        </select>
      ) : !locked && kind === 'Date' ? (
        <input {...field} type="datetime-local" step="0.001" max="9999-12-31T23:59" onInput={event => type(event.currentTarget.value)} />
      ) : (
        <textarea {...field} class={kind === 'JSON' ? 'mono' : undefined} rows={Math.min(12, text.split('\n').length)} readOnly={locked} spellcheck={false}
          placeholder={placeholder} onInput={event => type(event.currentTarget.value)} />
      )}
      {!locked && (
        <Select label={`Type of ${name}`} value={kind} onChange={kind => choose(kind as Kind)}
          options={[...new Set([...kinds, kind])].map(kind => [kind, kind === 'Date' ? 'UTC' : kind])} />
      )}
    </div>
  );
}
