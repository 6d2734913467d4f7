// Sends the queue in rounds (ADR 37). A round is stored before it is sent, and is then sent again until a node has said how it ended.
import { errorOf, HarperError, nodeRefusalOf } from '../error.js';
import { parse } from '../json.js';
import type { Nodes } from '../nodes.js';
import type { Requests } from '../requests.js';
import { Transfer } from '../transfer.js';
import { type Facts, jsonOf, sizeOf, type Stamp, type Write } from './changes.js';
import type { FileCache } from './file-cache.js';
import { latestOf } from './place.js';
import type { Queue } from './queue.js';
import { countInDoubt, queuedUntilOf, type Rival, tagOf } from './restore.js';
import type { Parts, Refused, Round, State } from './store.js';

interface Outcome extends Stamp { taken: number; node: string | null; status?: number; refusal?: string }

/** The answer behind a failure, which may be that of a proxy. */
type Failure = HarperError & { httpStatus?: number; rival?: Rival };

const path = '/.well-known/harper-device';
const headers = { 'content-type': 'application/vnd.harper.device', accept: 'application/json, application/problem+json' };

/** Many proxies take bodies of a megabyte. */
const mostWrites = 1000, mostBytes = 900_000;

/** How long a node may be silent. A round may wait for other nodes. */
const greetingMs = 10_000, roundMs = 30_000;

/** A proxy may cut a large body off without an answer. After so many such failures, a round of this size is split. */
const mostBreaks = 3, leastSplitBytes = 50_000;

export class Sender {
  /** A round ends at a refusal, so the writes after one go in small rounds at first. */
  #most = mostWrites;
  /** How many addresses are still to be asked for a table that one of them has refused. Undefined: none has. */
  #unasked?: number;
  #breaks = 0;

  constructor(
    private readonly queue: Queue, private readonly files: FileCache, private readonly nodes: Nodes, private readonly requests: Requests,
    private readonly closed: AbortSignal,
  ) {}

  /** Whether any address leads to a node. One is asked twice, since a balancer may still hand out a lost node. */
  async isReachable(): Promise<boolean> {
    for (let left = this.nodes.count; left >= 0; left--)
      if (await this.#post({ tables: [] }, greetingMs).then(() => true, ({ status }) => status !== 0)) return true;
    return false;
  }

  /** Asks a node about tables, and stores what it says. */
  async greet(tables: string[]): Promise<Record<string, Facts>> {
    const { user, tables: told } = await this.#post<{ user: string; tables: Record<string, Facts> }>({ tables }, greetingMs);
    const { state } = this.queue, lasting = (facts?: Facts) => JSON.stringify({ ...facts, node: undefined });
    // A node that only lacks a table knows nothing of it.
    const known = Object.entries(told).filter(([, facts]) => facts.status !== 503);
    if (state.user !== user || known.some(([table, facts]) => !state.tables[table] || lasting(state.tables[table]) !== lasting(facts)))
      await this.queue.change(stored => Object.assign(stored, { user: stored.user ?? user, tables: { ...stored.tables, ...Object.fromEntries(known) } }));
    return told;
  }

  /** Ends when no write is waiting or another tab has taken over (`stop`), and fails when a node cannot take them now. */
  async sendAll(stop: AbortSignal): Promise<void> {
    await this.queue.read();
    // Only a node that has answered just now gets a round, since nobody else can end that round while the node is away.
    for (let answering: Partial<Round> = {}; this.queue.waitingCount > 0 && !stop.aborted;) {
      const round = this.queue.state.sending;
      if (round) answering = { database: round.database, node: await this.#send(round) ?? undefined };
      else await this.#bind(answering);
    }
  }

  /** A suspended tab resumes with an old state, after another tab has taken over. What it has decided from that state must change nothing. */
  #changeIfStill(expected: State, change: (state: State, stores: Parts) => void): Promise<void> {
    const positionOf = ({ device, round, answered, sending }: State) => [device, round, answered, sending?.tag].join();
    return this.queue.change((state, stores) => positionOf(state) === positionOf(expected) && change(state, stores));
  }

  /** Stores the next round. When no address has its table for the person, the first write is refused without a round. */
  async #bind(answering: Partial<Round>): Promise<void> {
    const before = this.queue.state;
    const waiting = this.queue.waiting(this.#most), { table } = waiting[0]!.changes[0]!;
    const databaseOf = ({ changes }: Write) => this.queue.state.tables[changes[0]!.table]?.database;
    const url = this.nodes.current;
    if (this.#unasked) this.#unasked--;
    const facts: Facts = answering.node && answering.database === databaseOf(waiting[0]!) ? answering
      : (await this.greet([...new Set(waiting.map(write => write.changes[0]!.table))]))[table]!;
    const { database, node } = facts;
    if (facts.status === 503 || (!database && (this.#unasked ??= this.nodes.count - 1) > 0)) {
      this.nodes.leave(url);
      if (facts.status === 503) throw new HarperError(503, facts.refusal!);
      return;
    }
    this.#unasked = undefined;
    if (!database || !node) {
      await this.#changeIfStill(before, (state, stores) => refuse(state, stores, waiting[0]!, new HarperError(facts.status!, facts.refusal!)));
      return;
    }
    let bytes = 0;
    const end = waiting.findIndex((write, at) => ((bytes += sizeOf(write)) > mostBytes || databaseOf(write) !== database) && at > 0);
    await this.queue.read();
    const queuedUntil = queuedUntilOf(this.queue);
    const sending = { database, node, tag: tagOf(queuedUntil), count: end < 0 ? waiting.length : end };
    await this.#changeIfStill(before, state => Object.assign(state, { sending, queuedUntil, round: state.round + 1 }));
  }

  /** Returns the node for the next round, if its answer names one. */
  async #send({ count, ...round }: Round): Promise<string | null> {
    const { state } = this.queue, writes = this.queue.waiting(count);
    const head = { ...round, device: state.device, round: state.round, after: latestOf([state.written[round.database], ...writes.map(write => write.seen)]) };
    let outcome: Outcome;
    try {
      outcome = await this.#sendOrEnd(head, writes);
    } catch (failure) {
      if (!(failure as Failure).rival) throw failure;
      await this.#beginAnew(state, failure as Failure);
      return null;
    }
    const { taken, origin, version, status, refusal } = outcome;
    this.#most = Math.min(mostWrites, taken === count ? this.#most * 8 : Math.max(1, taken || count >> 1));
    this.#breaks = 0;
    await this.files.putUploaded(writes.slice(0, taken));
    await this.#changeIfStill(state, (stored, stores) => {
      stored.sending = undefined;
      if (refusal !== undefined) refuse(stored, stores, writes[0]!, new HarperError(status!, refusal));
      if (taken === 0) return;
      stored.committed.push({ origin, version, first: writes[0]!.number, last: stored.answered = writes[taken - 1]!.number });
      stored.written[round.database] = latestOf([stored.written[round.database], { [origin]: version }]);
    });
    return outcome.node;
  }

  /** A body that a node or a proxy does not take would stop the queue for good. The same round without its writes ends it, or tells how it has ended. */
  async #sendOrEnd(head: object, writes: Write[]): Promise<Outcome> {
    try {
      const texts = [];
      for (const write of writes) texts.push(await jsonOf(write));
      return await this.#post(head, roundMs, `,"writes":[${texts}]`);
    } catch (failure) {
      const { status, message, httpStatus = status } = failure as Failure;
      const bytes = Math.round(writes.reduce((sum, write) => sum + sizeOf(write), 0));
      const keepsBreaking = status === 0 && writes.length > 1 && bytes > leastSplitBytes && ++this.#breaks >= mostBreaks;
      if (httpStatus !== 400 && httpStatus !== 413 && !keepsBreaking) throw failure;
      const outcome = await this.#post<Outcome>(head, roundMs, ',"writes":[]');
      const refusal = status === 0 ? `A proxy refused this write of about ${bytes} bytes with ${httpStatus}: make it smaller, or raise the limit` : message;
      return outcome.taken === 0 && writes.length === 1 ? { ...outcome, status: httpStatus, refusal } : outcome;
    }
  }

  /** The nodes know a later round, so this store is a copy or a backup. It goes on as a new device, without the writes that the other copy may have sent. */
  #beginAnew(before: State, { status, message, rival }: Failure): Promise<void> {
    const inDoubt = this.queue.waiting(countInDoubt(this.queue, rival!));
    return this.#changeIfStill(before, (state, stores) => {
      Object.assign(state, { device: crypto.randomUUID(), sending: undefined });
      for (const write of inDoubt) refuse(state, stores, write, new HarperError(status, message, true));
    });
  }

  /** `more` are further members as JSON. */
  async #post<T>(members: object, silenceMs: number, more: string = ''): Promise<T> {
    const url = this.nodes.current;
    const body = `${JSON.stringify({ ...members, user: this.queue.state.user }).slice(0, -1)}${more}}`;
    const transfer = new Transfer(url, silenceMs, more.length, progress => this.queue.reportUpload(progress));
    try {
      const signal = AbortSignal.any([transfer.signal, this.closed]);
      const answer = await this.nodes.send(url + path, { method: 'POST', body, signal }, () => headers, transfer);
      const text = new TextDecoder().decode(await transfer.receive(answer));
      if (!answer.ok) {
        const rival = answer.status === 409 && text.includes('"DeviceSetBack"') ? parse<Rival>(text) : undefined;
        throw Object.assign(nodeRefusalOf(answer, text), { httpStatus: answer.status, rival });
      }
      if (!text.startsWith('{')) throw new Error(`${url} is no node`);
      const told = parse<T & { taken?: number; tables?: object }>(text);
      // A portal of a public network may answer anything.
      if (typeof told.taken !== 'number' && !told.tables) throw new Error(`${url} is no node`);
      this.requests.saw(answer.headers.get('x-harper-session'));
      return told;
    } catch (failure) {
      this.nodes.leave(url);
      throw errorOf(failure);
    } finally {
      transfer.end();
      if (transfer.isLarge) this.queue.reportUpload();
    }
  }
}

function refuse(state: State, stores: Parts, write: Write, { status, message, mayHaveWritten }: HarperError): void {
  stores.writes.delete(state.answered = write.number);
  stores.refused.put({ write, status, message, mayHaveWritten } satisfies Refused);
}
