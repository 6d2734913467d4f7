import { X } from 'lucide-preact';
import { useState } from 'preact/hooks';
import { parse, stringify, type Value } from '../node/json';
import { IconButton, SearchBox, Select } from '../parts/basics';
import { attributeOf, type Description, holdsText } from './schema';

export interface Condition { attribute: string; comparator: string; value: Value }

const ofTexts = { contains: 'contains', starts_with: 'starts with', ends_with: 'ends with' };
const comparators: Record<string, string> = { equals: 'is', not_equal: 'is not', ...ofTexts, greater_than: '>', greater_than_equal: '≥', less_than: '<', less_than_equal: '≤' };

/** What reads as JSON is taken as JSON, so `7` is a number and `"7"` a text. */
function guess(text: string): Value {
  try {
    return parse(text);
  } catch {
    return text;
  }
}

export function Filters({ table, names, conditions, onChange }: { table: Description; names: string[]; conditions: Condition[]; onChange(all: Condition[]): void }) {
  const [attribute, setAttribute] = useState(table.primary_key);
  const [comparator, setComparator] = useState('equals');
  const [text, setText] = useState('');
  function add(event: Event) {
    event.preventDefault();
    if (text === '') return;
    onChange([...conditions, { attribute, comparator, value: comparator in ofTexts || holdsText(attributeOf(table, attribute)) ? text : guess(text) }]);
    setText('');
  }
  return (
    <form class="toolbar" role="search" onSubmit={add}>
      <Select label="Attribute" value={attribute} options={names} onChange={setAttribute} />
      <Select label="Comparison" value={comparator} options={Object.entries(comparators)} onChange={setComparator} />
      <SearchBox label="Value" value={text} onInput={setText} />
      <button>Add filter</button>
      {conditions.length > 0 && (
        <ul class="chips">
          {conditions.map((condition, index) => (
            <li>
              <span class="cut"><b>{condition.attribute}</b> {comparators[condition.comparator]} <b>{stringify(condition.value)}</b></span>
              <IconButton Icon={X} label={`Remove the filter on ${condition.attribute}`} onClick={() => onChange(conditions.toSpliced(index, 1))} />
            </li>
          ))}
        </ul>
      )}
    </form>
  );
}
