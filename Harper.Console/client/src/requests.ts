import { Attempts } from './attempts.js';
import { errorOf, HarperError, isPassing, refusalOf, signedOutError } from './error.js';
import { apart, pause, pauseMsAfter } from './events.js';
import { Form } from './files.js';
import { stringify } from './json.js';
import type { Nodes } from './nodes.js';
import { Session } from './session.js';

export interface Answer { node: string; headers: Headers; bytes: ArrayBuffer; readonly text: string; isMissing: boolean }
interface Call { method: string; path: string; body?: string | Form; headers: Record<string, string>; attempts?: Attempts }
interface Failure { error: HarperError; outcome: string | null }

/** A silent node is left after this time, and a second more for each 100 kB sent. By then it may no longer begin the write, which would overtake its repeat. */
const silenceMs = 10_000;

/** Sends reads and writes until a node has answered them. */
export class Requests {
  readonly #session = new Session();
  readonly #clock = { aheadMs: 0 };

  constructor(private readonly nodes: Nodes, readonly timeoutMs: number, private readonly onSessionLost: () => void = warnOfLoss) {}

  get signedOut(): AbortSignal | undefined {
    return this.nodes.signedOut;
  }

  /** Makes later requests see what a node has written for a device. */
  saw(session: string | null): void {
    if (session) this.#session.take(undefined, session);
  }

  async send(method: string, path: string, value?: unknown, headers: Record<string, string> = {}): Promise<Answer> {
    const attempts = method === 'GET' || method === 'HEAD' || method === 'QUERY' ? undefined : new Attempts(this.#clock);
    const call = { method, path, headers, attempts, body: value === undefined || value instanceof Form ? value : stringify(value) };
    const { signedOut } = this, deadline = AbortSignal.timeout(this.timeoutMs);
    const late = signedOut ? AbortSignal.any([deadline, signedOut]) : deadline;
    for (let failures = 0; ; failures++) {
      const url = this.nodes.current;
      const result = await this.#attempt(url, call, late, failures);
      if (!('error' in result)) return result;
      const { error, outcome } = result;
      if (attempts?.takesArbiter(outcome)) continue;
      const hasRun = outcome === 'ran' || outcome === 'replayed';
      if (hasRun || outcome === 'unknown' || !isPassing(error.status))
        throw attempts && (error.status >= 500 || error.status === 410 || (attempts.inDoubt && !hasRun)) ? doubtful(error) : error;
      attempts?.failed(outcome);
      this.nodes.leave(url);
      await pause(pauseMsAfter(Math.min(failures, 4)), late);
      // Reading `deadline` keeps it alive: Node.js 20 collects a timeout that only `AbortSignal.any` refers to.
      const last = signedOut?.aborted ? signedOutError() : deadline.aborted && error;
      if (last) throw attempts?.inDoubt ? doubtful(last) : last;
    }
  }

  async #attempt(url: string, { method, path, body, headers, attempts }: Call, late: AbortSignal, failures: number): Promise<Answer | Failure> {
    const [session, askedAt, silent] = [this.#session.token, performance.now(), new AbortController()];
    // Later attempts wait longer, so that a search that is only slow gets its answer.
    const watch = (bytes: number) => setTimeout(() => silent.abort(new Error(`${url} is silent`)), (failures + 1) * silenceMs + bytes / 100);
    let timer = watch(body instanceof Form ? body.size : body?.length ?? 0);
    // A file may take longer than the call's time, so only its size bounds an attempt.
    const isDownload = path.endsWith('?download'), end = body instanceof Form || isDownload ? this.signedOut : late;
    const signal = end ? AbortSignal.any([end, silent.signal]) : silent.signal;
    try {
      const answer = await this.nodes.send(url + path, { method, body, signal, cache: 'no-store' }, () => ({
        accept: 'application/json, application/problem+json', ...(body && { 'content-type': body instanceof Form ? body.type : 'application/json' }),
        ...(session && { 'x-harper-session': session }), ...attempts?.headers(), ...headers,
      }));
      clearTimeout(timer);
      if (isDownload) timer = watch(Number(answer.headers.get('content-length')));
      const [bytes, outcome, seen] = [await answer.arrayBuffer(), answer.headers.get('x-harper-outcome'), answer.headers.get('x-harper-session')];
      if (outcome === 'behind' && this.#session.lack(askedAt)) apart(this.onSessionLost);
      if (outcome !== 'behind' && seen) this.#session.take(session, seen);
      // A missing record is a 404 without words. A missing table or attribute has some.
      const isMissing = method === 'GET' && answer.status === 404 && bytes.byteLength === 0;
      const whole = { node: url, headers: answer.headers, bytes, isMissing, get text() { return new TextDecoder().decode(bytes); } };
      return answer.ok || isMissing ? whole : { error: refusalOf(answer, whole.text), outcome };
    } catch (failure) {
      // Only Node.js says that no connection came about.
      const code = (failure as { cause?: { code?: string } } | undefined)?.cause?.code;
      return { error: errorOf(failure), outcome: code === 'ECONNREFUSED' || code === 'ENOTFOUND' ? 'untouched' : null };
    } finally {
      clearTimeout(timer);
    }
  }
}

const warnOfLoss = (): void => console.warn('Harper: no node that answers has all that this client has written or read, so it may miss some of that now');

const doubtful = ({ status, message }: HarperError): HarperError => new HarperError(status, message, true);
