import type { LucideIcon } from 'lucide-preact';
import { useState } from 'preact/hooks';
import type { Children } from './basics';

interface ZoneProps extends Children { Icon: LucideIcon; title: string; hint: string; onDrop(all: DataTransfer): void }

export const holdsFiles = (event: DragEvent) => !!event.dataTransfer?.types.includes('Files');

/** A place to drop files on. Its children are the buttons that do the same for a keyboard. */
export function DropZone({ Icon, title, hint, onDrop, children }: ZoneProps) {
  const [over, setOver] = useState(false);
  const follow = (isOver: boolean) => (event: DragEvent) => {
    if (!holdsFiles(event)) return;
    event.preventDefault();
    setOver(isOver);
    if (event.type === 'drop') onDrop(event.dataTransfer!);
  };
  return (
    <div class="empty drop" data-over={over} onDragOver={follow(true)} onDragLeave={follow(false)} onDrop={follow(false)}>
      <Icon /><strong>{title}</strong><p class="muted">{hint}</p>
      <div class="actions">{children}</div>
    </div>
  );
}

export function FileButton({ label, folder, primary, onPick }: { label: string; folder?: boolean; primary?: boolean; onPick(files: File[]): void }) {
  function pick(input: HTMLInputElement) {
    const files = [...input.files ?? []];
    // The same file must be possible again, after it was mended.
    input.value = '';
    if (files.length > 0) onPick(files);
  }
  return (
    <label class={primary ? 'button primary' : 'button'}>
      <input type="file" class="unseen" ref={input => { if (input) input.webkitdirectory = !!folder; }} onChange={event => pick(event.currentTarget)} />{label}
    </label>
  );
}
