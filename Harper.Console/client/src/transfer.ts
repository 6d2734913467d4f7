// Transfers of files end when the connection is silent, and never because it is slow.
import { apart } from './events.js';

/** In bytes of the request. */
export interface Progress { sent: number; total: number }

/** A browser counts bytes as sent once they are in a buffer. That much may still be under way, and is expected to drain at this rate. */
const mostBufferedBytes = 4_000_000, drainedBytesPerMs = 20;

/** Where nothing reports the progress of an upload, as in Node.js, this is the slowest link that it survives. */
const untrackedBytesPerMs = 5;

const leastTrackedBytes = 16_000;

/** The idle timeout and the progress of one request. */
export class Transfer {
  readonly #silent = new AbortController();
  readonly #began = performance.now();
  #timer?: ReturnType<typeof setTimeout>;
  readonly signal: AbortSignal = this.#silent.signal;

  constructor(
    private readonly url: string, private readonly silenceMs: number, private readonly uploadBytes: number,
    private readonly onProgress?: (progress: Progress) => void,
  ) {
    this.#restart();
  }

  get isLarge(): boolean {
    return this.uploadBytes >= leastTrackedBytes;
  }

  sendUntracked(): void {
    this.#restart(this.uploadBytes / untrackedBytesPerMs);
  }

  noteSent(sent: number, total: number): void {
    const drainMs = sent / drainedBytesPerMs - (performance.now() - this.#began);
    this.#restart(Math.max(0, Math.min(drainMs, mostBufferedBytes / drainedBytesPerMs)));
    this.#report(sent, total);
  }

  /** The last report, which small and untracked uploads get too. */
  complete(): void {
    if (this.uploadBytes > 0) this.#report(this.uploadBytes, this.uploadBytes);
  }

  async receive(answer: Response): Promise<ArrayBuffer> {
    this.#restart();
    // The fetch of React Native has no streams.
    if (!answer.body?.getReader) return answer.arrayBuffer();
    const reader = answer.body.getReader(), chunks = [];
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      chunks.push(next.value);
      this.#restart();
    }
    const bytes = new Uint8Array(chunks.reduce((sum, chunk) => sum + chunk.length, 0));
    let offset = 0;
    for (const chunk of chunks) {
      bytes.set(chunk, offset);
      offset += chunk.length;
    }
    return bytes.buffer;
  }

  abort(): void {
    this.#silent.abort(new Error(`${this.url} is silent`));
  }

  end(): void {
    clearTimeout(this.#timer);
  }

  #report(sent: number, total: number): void {
    apart(() => this.onProgress?.({ sent, total }));
  }

  #restart(extraMs: number = 0): void {
    this.end();
    this.#timer = setTimeout(() => this.abort(), this.silenceMs + extraMs);
  }
}

/** Stands in for fetch, which does not report the progress of an upload. */
export async function upload(
  address: string, { method, body, signal }: RequestInit & { signal: AbortSignal }, headers: Record<string, string>, transfer: Transfer,
): Promise<Response> {
  signal.throwIfAborted();
  const request = new XMLHttpRequest(), abort = () => request.abort();
  request.open(method!, address);
  request.responseType = 'arraybuffer';
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
  // With this a node's 401 has no challenge, for which the browser would open its password dialog.
  request.setRequestHeader('x-requested-with', 'harper-client');
  request.upload.onloadstart = request.upload.onprogress = ({ loaded, total }) => total > 0 && transfer.noteSent(loaded, total);
  signal.addEventListener('abort', abort);
  await new Promise(resolve => {
    request.onloadend = resolve;
    request.send(body as XMLHttpRequestBodyInit);
  });
  signal.removeEventListener('abort', abort);
  if (request.status === 0) throw signal.reason ?? new Error('The upload was interrupted');
  const received = [...request.getAllResponseHeaders().matchAll(/^(.+?): (.*)/gm)].map(([, name, value]): [string, string] => [name!, value!]);
  return new Response(request.response?.byteLength ? request.response : null, { status: request.status, headers: received });
}
