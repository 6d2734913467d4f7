import { stringify } from './json.js';

/** A body that is sent as it is. */
export class Form extends Blob {}

/**
 * A record with files as a multipart form; undefined: it has none. FormData would choose a new boundary for each attempt, and the nodes would then not
 * know a repeated write by its bytes.
 */
export function formOf(record: unknown): Form | undefined {
  const members = Object.entries(record ?? {});
  const files = members.filter((member): member is [string, Blob] => member[1] instanceof Blob);
  if (files.length === 0) return undefined;
  const boundary = Array.from(crypto.getRandomValues(new Uint32Array(6)), part => part.toString(36)).join('');
  const part = (name: string) => `--${boundary}\r\nContent-Disposition: form-data; name="${name.replace(/["\r\n]/g, encodeURIComponent)}"`;
  return new Form([
    part('@record'), '\r\n\r\n', stringify(Object.fromEntries(members.filter(([, value]) => !(value instanceof Blob)))), '\r\n',
    ...files.flatMap(([name, file]) => [part(name), `; filename*=utf-8''${nameOf(file)}\r\nContent-Type: ${file.type}\r\n\r\n`, file, '\r\n']),
    `--${boundary}--\r\n`,
  ], { type: `multipart/form-data; boundary=${boundary}` });
}

export function fileOf(bytes: ArrayBuffer, disposition: string, type: string): File {
  return new File([bytes], decodeURIComponent(/filename\*=utf-8''(.*)/.exec(disposition)?.[1] ?? ''), { type });
}

/** A blob URL has the origin of the page, so a type that can hold scripts must not be shown from one. A data URL has no origin. */
export async function localUrlOf(file: Blob): Promise<string> {
  if (file.type.startsWith('image/svg+xml')) return `data:image/svg+xml,${encodeURIComponent(await file.text())}`;
  const [passive] = /^(image\/(png|jpeg|gif|webp|avif|bmp|heic)|(audio|video)\/[a-z0-9-]+)(?=;|$)/.exec(file.type) ?? [];
  return URL.createObjectURL(new Blob([file], { type: passive ?? 'application/octet-stream' }));
}

/** A Blob without a name is called as FormData calls it. */
const nameOf = (file: Blob): string =>
  encodeURIComponent((file as File).name || 'blob').replace(/['()*]/g, letter => `%${letter.charCodeAt(0).toString(16)}`);
