import { Download, Upload } from 'lucide-preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytes } from '../format';
import { save } from '../node/files';
import { useAction, useLive } from '../node/live';
import { Answer, Failure } from '../parts/basics';
import { type FileAddress, type FilePiece, maxUploadBytes, readFile } from './blobs';
import type { Draft } from './drafts';

const maxPreviewBytes = 20_000_000, maxTextBytes = 2000;

interface FileFieldProps {
  draft: Draft;
  locked: boolean;
  /** Absent for a new record, and for several records. */
  address?: FileAddress;
  onEdit(change: Partial<Draft>): void;
}

/** The file of a Blob attribute. A chosen file is uploaded when the record is saved. */
export function FileField({ draft, locked, address, onEdit }: FileFieldProps) {
  const input = useRef<HTMLInputElement>(null);
  const [error, setError] = useState<string>();
  const { file, name } = draft;
  const isStored = draft.stored && !draft.edited;

  function choose() {
    const chosen = input.current!.files?.[0];
    input.current!.value = '';
    if (!chosen) return;
    const fits = chosen.size <= maxUploadBytes;
    setError(fits ? undefined : `The console uploads files of up to ${bytes(maxUploadBytes)}. Send ${chosen.name} by REST.`);
    if (fits) onEdit({ file: chosen, differs: false });
  }
  return (
    <div class="file-field" role="group" aria-label={`File in ${name}`}>
      {file && <>
        <Preview source={file} type={file.type} read={async () => file} />
        <p>{file.name} <span class="muted">{bytes(file.size)}, not saved yet</span></p>
      </>}
      {isStored && address && <Stored address={address} />}
      {!file && !(isStored && address) && <p class="muted">{draft.differs ? 'Several values' : isStored ? 'The same file' : 'No file'}</p>}
      {!locked && <>
        <input ref={input} type="file" hidden onChange={choose} />
        <button type="button" onClick={() => input.current!.click()}><Upload />{file || isStored ? 'Replace' : 'Choose a file'}</button>
      </>}
      <Failure error={error} />
    </div>
  );
}

function Stored({ address }: { address: FileAddress }) {
  const first = useLive<FilePiece>({ operation: 'read_blob', ...address });
  const { busy, error, run } = useAction();
  return (
    <Answer of={first}>{piece => {
      const { contentType, size } = piece.file;
      const name = piece.file.name || address.attribute;
      return <>
        {size <= maxPreviewBytes && <Preview source={piece} type={contentType} read={stop => readFile(address, piece, stop)} />}
        <p>{name} <span class="muted">{bytes(size)}, {contentType}</span></p>
        <Failure error={error} />
        <button type="button" aria-busy={busy} onClick={() => run(async () => save(name, await readFile(address, piece)))}>
          <Download />Download
        </button>
      </>;
    }}</Answer>
  );
}

/** Anybody may have uploaded the file, so types that can hold scripts are shown as text or not at all. */
function Preview({ source, type, read }: { source: object; type: string; read(stop: AbortSignal): Promise<Blob> }) {
  const [shown, setShown] = useState<{ url?: string; text?: string; error?: string }>({});
  useEffect(() => {
    setShown({});
    const isMedia = /^(image\/(png|jpeg|gif|webp|avif|bmp)|(audio|video)\/[a-z0-9-]+)$/.test(type);
    if (!isMedia && !/^text\/|[/+](json|xml)$/.test(type)) return;
    const stop = new AbortController();
    async function load() {
      const content = await read(stop.signal);
      const text = await content.slice(0, maxTextBytes).text();
      if (stop.signal.aborted) return;
      if (!isMedia) return setShown({ text: content.size > maxTextBytes ? `${text}…` : text });
      const url = URL.createObjectURL(new Blob([content], { type }));
      stop.signal.addEventListener('abort', () => URL.revokeObjectURL(url));
      setShown({ url });
    }
    load().catch((failure: Error) => stop.signal.aborted || setShown({ error: failure.message }));
    return () => stop.abort();
  }, [source]);

  if (shown.text) return <pre tabIndex={0}>{shown.text}</pre>;
  if (!shown.url) return <Failure error={shown.error} />;
  const media = { src: shown.url, onError: () => setShown({ error: 'The browser cannot show this file.' }) };
  if (type.startsWith('image/')) return <img {...media} alt="Preview" />;
  return type.startsWith('audio/') ? <audio {...media} controls /> : <video {...media} controls />;
}
