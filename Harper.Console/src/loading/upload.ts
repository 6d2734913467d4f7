// A file on its way into a table. The node reads it and finds its types, so the preview is what a load would write.
import { useLayoutEffect, useState } from 'preact/hooks';
import { ask } from '../node/ask';
import { base64Of } from '../node/files';
import type { Row } from '../node/json';

export interface Survey {
  format: string;
  records: number;
  refused: number;
  refused_lines: { line: number; problem: string }[];
  columns: { name: string; type: string }[];
  /** What `create_table` takes for this file. Absent if the table exists. */
  attributes?: { name: string; unchecked_type: string | null; indexed: boolean }[];
  primary_key: string;
  generate_keys: boolean;
  table_exists: boolean;
  preview: Row[];
  notes: string[];
  sheet?: string;
  sheets?: string[];
}

const pieceBytes = 2 ** 21;

/** Sends the file in pieces. The node's copy goes when the page is left, unless `handOver` has given it to a job. */
export function useUpload(file: File) {
  const [state, setState] = useState<{ sent: number; id?: string; error?: string }>({ sent: 0 });
  const [owner] = useState({ isJob: false });
  useLayoutEffect(() => {
    const stop = new AbortController();
    let id: string | undefined;
    async function send() {
      if (file.size === 0) throw new Error(`${file.name} is empty.`);
      for (let offset = 0; offset < file.size; offset += pieceBytes) {
        const data = await base64Of(file.slice(offset, offset + pieceBytes));
        const place: object = id ? { upload_id: id, offset } : { name: file.name };
        id = (await ask<{ upload_id: string }>({ operation: 'upload_file', ...place, data }, undefined, stop.signal)).upload_id;
        setState({ sent: Math.min(file.size, offset + pieceBytes) });
      }
      setState({ sent: file.size, id });
    }
    send().catch((failure: Error) => setState({ sent: 0, error: failure.message }));
    return () => {
      stop.abort();
      // The node removes a forgotten upload by itself after an hour.
      if (id && !owner.isJob) ask({ operation: 'delete_upload', upload_id: id }).catch(() => {});
    };
  }, [file]);
  return { ...state, handOver: (isJob: boolean) => { owner.isJob = isJob; } };
}
