// Without HTTP/2 a browser has six connections to a host, for all tabs together. If streams held them all, every read and write would wait.
// So at most four streams are open, and further ones take turns with them: a visible tab before a hidden one, and a new stream before an old one.
import { pause } from './events.js';

const mostStreams = 4, visibleRestMs = 1500, hiddenRestMs = 10_000;

/** Greater than any time, so that it lifts a visible tab above all hidden ones. */
const visibleRank = 1e14;

/** A rank of 0 says that the stream has ended. */
interface Claim { id: number; rank: number; isReply?: boolean }

/** The right of one stream to a connection. Tabs agree on it by messages, because a page without https has no Web Locks. */
export class Turn {
  readonly #ended = new AbortController();
  /** The open streams that rank above this one. */
  readonly #ahead = new Set<number>();
  readonly #id = Math.random();
  readonly #channel?: BroadcastChannel;
  #rank = 0;
  /** The stream had to make room. That is no failure: `rest`, and open it again. */
  isLost = false;
  /** Ends the stream. */
  readonly signal: AbortSignal = this.#ended.signal;

  constructor(url: string, stop: AbortSignal) {
    const { signal } = this;
    if (stop.aborted) this.end();
    stop.addEventListener('abort', () => this.end(), { signal });
    if (signal.aborted || !globalThis.document || !globalThis.BroadcastChannel || isMultiplexed(url)) return;
    this.#channel = new BroadcastChannel(`harper.streams ${new URL(url).origin}`);
    this.#channel.onmessage = ({ data }) => this.#hear(data);
    document.addEventListener('visibilitychange', () => this.#claim(), { signal });
    // A frozen page would keep its connection, and hear no claim.
    document.addEventListener('freeze', () => this.#lose(), { signal });
    globalThis.addEventListener?.('pagehide', () => this.#lose(), { signal });
    this.#claim();
  }

  end(): void {
    if (this.signal.aborted) return;
    this.#ended.abort();
    this.#channel?.postMessage({ id: this.#id, rank: 0 });
    this.#channel?.close();
  }

  #claim(): void {
    this.#ahead.clear();
    this.#rank = Date.now() + (document.hidden ? 0 : visibleRank);
    this.#channel!.postMessage({ id: this.#id, rank: this.#rank });
  }

  #hear({ id, rank, isReply }: Claim): void {
    if (this.signal.aborted) return;
    if ((rank - this.#rank || id - this.#id) > 0) {
      if (this.#ahead.add(id).size >= mostStreams) this.#lose();
      return;
    }
    this.#ahead.delete(id);
    if (rank > 0 && !isReply) this.#channel!.postMessage({ id: this.#id, rank: this.#rank, isReply: true });
  }

  #lose(): void {
    this.isLost = true;
    this.end();
  }
}

/** Waits for the next turn. A tab that is shown gets it at once. */
export async function rest(stop: AbortSignal, times: number = 1): Promise<void> {
  const ended = new AbortController();
  document.addEventListener('visibilitychange', () => document.hidden || ended.abort(), { signal: ended.signal });
  await pause((document.hidden ? hiddenRestMs : visibleRestMs) * times * (0.75 + Math.random() / 4), AbortSignal.any([stop, ended.signal]));
  ended.abort();
}

/** A browser tells the protocol only for the page's own origin. */
function isMultiplexed(url: string): boolean {
  const [page] = (performance.getEntriesByType?.('navigation') ?? []) as PerformanceNavigationTiming[];
  return /^h[23]/.test(page?.nextHopProtocol ?? '') && new URL(url).origin === location.origin;
}
