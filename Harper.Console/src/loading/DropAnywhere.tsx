import { Upload } from 'lucide-preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Empty } from '../parts/basics';
import { holdsFiles } from '../parts/DropZone';
import { go, useRoute } from '../shell/route';

let dropped: File | undefined;

/** The file that was dropped on another page, once. */
export function takeDropped() {
  const file = dropped;
  dropped = undefined;
  return file;
}

/** A file that is dropped on any page leads to its import. A browser would leave the console to show it instead. */
export function DropAnywhere() {
  const { page, parameters: { database } } = useRoute();
  const [over, setOver] = useState(false);
  useLayoutEffect(() => {
    const stop = new AbortController();
    function follow(event: DragEvent) {
      if (!holdsFiles(event) || event.defaultPrevented) return;
      event.preventDefault();
      const isOurs = page !== 'import' && page !== 'applications' && !document.querySelector('dialog[open]');
      if (!isOurs) event.dataTransfer!.dropEffect = 'none';
      setOver(isOurs && (event.type === 'dragover' || (event.type === 'dragleave' && !!event.relatedTarget)));
      if (event.type !== 'drop' || !isOurs) return;
      dropped = event.dataTransfer!.files[0];
      go('import', { database });
    }
    for (const name of ['dragover', 'dragleave', 'drop'] as const) addEventListener(name, follow, { signal: stop.signal });
    return () => stop.abort();
  }, [page, database]);
  return over ? <div class="veil"><Empty Icon={Upload} title="Drop the file to import it">You see its columns before anything is written.</Empty></div> : null;
}
