import { errorOf, HarperError, nodeRefusalOf } from './error.js';
import { linesOf, pause, pauseMsAfter } from './events.js';
import { parse } from './json.js';
import type { Nodes } from './nodes.js';
import type { LiveEvent, LiveResult } from './result.js';
import { rest, Turn } from './turns.js';

const path = '/.well-known/harper-live';
const headers = { 'content-type': 'application/vnd.harper.live', accept: 'text/event-stream, application/problem+json' };
const mostQueries = 100, mostRests = 16;

/** A node sends a line every five seconds. */
const silenceMs = 15_000;

/** A stream that has lasted so long was sound, so the next one is opened at once. */
const soundMs = 10_000;

/** The one connection of all live queries. It is opened anew whenever they change or it ends, and each query goes on from its place. */
export class LiveStream {
  /** Each query, with what ends its wait for a sign-out. */
  readonly #results = new Map<LiveResult, AbortController>();
  #running?: AbortController;
  #failures = 0;
  #rests = 1;

  constructor(private readonly nodes: Nodes) {}

  /** Returns the function that ends the query. */
  add(result: LiveResult): () => void {
    if (this.#results.size >= mostQueries) throw new RangeError(`A client has at most ${mostQueries} live queries: end some, or join them with 'in'`);
    const removed = new AbortController();
    this.#results.set(result, removed);
    this.nodes.signedOut?.addEventListener('abort', () => this.#remove(result) && result.tellSignedOut(), { signal: removed.signal });
    this.#restart();
    return () => {
      if (this.#remove(result)) this.#restart();
    };
  }

  close(): void {
    for (const result of this.#results.keys()) this.#remove(result);
  }

  #remove(result: LiveResult, error?: HarperError): boolean {
    this.#results.get(result)?.abort();
    if (!this.#results.delete(result)) return false;
    if (this.#results.size === 0) this.#running?.abort();
    result.end(error);
    return true;
  }

  #restart(): void {
    this.#running?.abort();
    void this.#run((this.#running = new AbortController()).signal);
  }

  async #run(stop: AbortSignal): Promise<void> {
    for (let pauseMs = 0; this.#results.size > 0 && !stop.aborted; this.#failures++) {
      this.#interrupt();
      // Queries that are made together share a request, so even the first one waits a moment.
      await pause(pauseMs, stop);
      if (stop.aborted) return;
      const [url, began, asked] = [this.nodes.current, performance.now(), [...this.#results.keys()]];
      const turn = new Turn(url, stop);
      const error = await this.#read(url, asked, turn.signal).catch(errorOf);
      turn.end();
      if (stop.aborted) return;
      if (turn.isLost) {
        await this.#rest(asked, stop);
        [pauseMs, this.#failures] = [0, 0];
        continue;
      }
      const lastedMs = performance.now() - began;
      if (lastedMs > soundMs) this.#failures = 0;
      // These pauses grow slowly, because a balancer hands out a lost node for some seconds, between the sound ones.
      pauseMs = Math.max(0, pauseMsAfter(this.#failures / 3) - lastedMs);
      if (error?.status !== 401) this.nodes.leave(url);
      for (const result of asked) if (error && !result.outlasts(error)) this.#remove(result, error);
    }
  }

  #interrupt(): void {
    for (const result of this.#results.keys()) result.interrupt();
  }

  /** Where a turn was too short for the first records, the rests grow. That makes the turns of all tabs longer. */
  #rest(asked: LiveResult[], stop: AbortSignal): Promise<void> {
    this.#rests = asked.every(result => result.isWhole || !this.#results.has(result)) ? 1 : Math.min(mostRests, this.#rests * 2);
    this.#interrupt();
    return rest(stop, this.#rests);
  }

  async #read(url: string, asked: LiveResult[], stop: AbortSignal): Promise<undefined> {
    const ended = new AbortController();
    const end = () => ended.abort();
    let timer: ReturnType<typeof setTimeout> | undefined = setTimeout(end, silenceMs);
    stop.addEventListener('abort', end);
    try {
      const body = JSON.stringify(asked.map(result => ({ path: result.path, after: result.place })));
      const answer = await this.nodes.send(url + path, { method: 'POST', body, signal: ended.signal }, () => headers);
      if (!answer.ok) throw nodeRefusalOf(answer, await answer.text());
      timer = void clearTimeout(timer);
      for await (const lines of linesOf(answer, silenceMs)) {
        if (stop.aborted) return;
        // The other queries go on until it is time to try the failed one again.
        if (!this.#deliver(lines, asked)) timer ??= setTimeout(end, pauseMsAfter(this.#failures));
      }
    } finally {
      clearTimeout(timer);
      stop.removeEventListener('abort', end);
    }
  }

  /** False: a query has failed, and is to be tried again. */
  #deliver(lines: string[], asked: LiveResult[]): boolean {
    const events = lines.filter(line => line.startsWith('data:')).map(line => parse<LiveEvent>(line.slice('data:'.length)));
    for (const happened of events) asked[happened.query]!.apply(happened);
    for (const result of asked) if (this.#results.has(result)) result.tell();
    let isSound = true;
    for (const { query, status, reason } of events.filter(happened => happened.type === 'error')) {
      const [result, error] = [asked[query]!, new HarperError(status, reason)];
      if (!result.outlasts(error)) this.#remove(result, error);
      if (!this.#results.has(result)) continue;
      result.interrupt();
      isSound = false;
    }
    return isSound;
  }
}
