import { Download } from 'lucide-preact';
import { useRef } from 'preact/hooks';
import { bytes } from '../format';
import { askFile, type Question } from '../node/ask';
import { save } from '../node/files';
import { Command } from '../parts/Dialog';
import { Choice } from '../parts/Form';

/** The node writes the file, so it has all that the question finds and not only what is on the screen. */
export function Export({ name, what, question }: { name: string; what: string; question: Question }) {
  const stop = useRef<AbortController | undefined>(undefined);
  async function download(field: (name: string) => string) {
    const format = field('format');
    stop.current = new AbortController();
    const content = await askFile(question, format === 'csv' ? 'text/csv' : 'application/json', stop.current.signal);
    save(`${name}.${format}`, content);
    return { message: `The file ${name}.${format} has ${bytes(content.size)}.` };
  }
  return (
    <Command label="Export" title={`Export ${what}`} Icon={Download} submit="Download" action={download} onClose={() => stop.current?.abort()}>
      <Choice type="radio" name="format" value="csv" defaultChecked autofocus label="CSV"
        hint="For spreadsheets. A text that they would run as a formula gets an apostrophe before it." />
      <Choice type="radio" name="format" value="json" label="JSON" hint="A list of records. It keeps lists, objects and null as they are." />
    </Command>
  );
}
