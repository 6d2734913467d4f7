import { X } from 'lucide-preact';
import { useState } from 'preact/hooks';
import { IconButton, SearchBox, Select } from '../parts/basics';
import { comparators, type Filter } from './search';

export function Filters({ names, filters, onChange }: { names: string[]; filters: Filter[]; onChange(all: Filter[]): void }) {
  const [attribute, setAttribute] = useState(names[0] ?? '');
  const [comparator, setComparator] = useState('equals');
  const [text, setText] = useState('');
  function add(event: Event) {
    event.preventDefault();
    if (text === '') return;
    onChange([...filters, [attribute, comparator, text]]);
    setText('');
  }
  return (
    <form class="toolbar" role="search" onSubmit={add}>
      <Select label="Attribute" value={attribute} options={names} onChange={setAttribute} />
      <Select label="Comparison" value={comparator} options={Object.entries(comparators)} onChange={setComparator} />
      <SearchBox label="Value" value={text} onInput={setText} />
      <button>Add filter</button>
      {filters.length > 0 && (
        <ul class="chips">
          {filters.map(([attribute, comparator, text], index) => (
            <li>
              <span class="cut"><b>{attribute}</b> {comparators[comparator]} <b>{text}</b></span>
              <IconButton Icon={X} label={`Remove the filter on ${attribute}`} onClick={() => onChange(filters.toSpliced(index, 1))} />
            </li>
          ))}
        </ul>
      )}
    </form>
  );
}
