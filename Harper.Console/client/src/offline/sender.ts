// Sends the queue in rounds (ADR 37). A round is stored before it is sent, and is then sent again until a node has said how it ended.
import { errorOf, HarperError, refusalOf } from '../error.js';
import { parse } from '../json.js';
import type { Nodes } from '../nodes.js';
import type { Requests } from '../requests.js';
import { type Facts, jsonOf, sizeOf, type Stamp, type Write } from './changes.js';
import { latestOf } from './place.js';
import type { Queue } from './queue.js';
import type { Parts, Refused, Round, State } from './store.js';

interface Outcome extends Stamp { taken: number; node: string | null; status?: number; refusal?: string }

const path = '/.well-known/harper-device';
const headers = { 'content-type': 'application/vnd.harper.device', accept: 'application/json, application/problem+json' };

/** Many proxies take bodies of a megabyte. */
const mostWrites = 1000, mostBytes = 900_000;

/** A round may wait for other nodes, and gets a second more for each 20 kB. */
const greetingMs = 10_000, roundMs = 30_000;

export class Sender {
  /** A round ends at a refusal, so the writes after one go in small rounds at first. */
  #most = mostWrites;
  /** How many addresses are still to be asked for a table that one of them has refused. Undefined: none has. */
  #unasked?: number;

  constructor(private readonly queue: Queue, private readonly nodes: Nodes, private readonly requests: Requests, private readonly closed: AbortSignal) {}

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

  /** Ends when no write is waiting, and fails when a node cannot take them now. Only one tab at a time may run it. */
  async sendAll(): Promise<void> {
    await this.queue.read();
    // Only a node that has answered just now gets a round, since nobody else can end that round while the node is away.
    for (let answering: Partial<Round> = {}; this.queue.waitingCount > 0;) {
      const round = this.queue.state.sending ?? await this.#bind(answering);
      if (round) answering = { database: round.database, node: await this.#send(round) ?? undefined };
    }
  }

  /** Undefined: the node has no such table for the person. When no address has it, the first write is refused without a round. */
  async #bind(answering: Partial<Round>): Promise<Round | undefined> {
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
      return undefined;
    }
    this.#unasked = undefined;
    if (!database || !node) {
      await this.queue.change((state, stores) => refuse(state, stores, waiting[0]!, new HarperError(facts.status!, facts.refusal!)));
      return undefined;
    }
    let bytes = 0;
    const end = waiting.findIndex((write, at) => ((bytes += sizeOf(write)) > mostBytes || databaseOf(write) !== database) && at > 0);
    const sending = { database, node, tag: crypto.randomUUID().slice(0, 8), count: end < 0 ? waiting.length : end };
    await this.queue.change(state => Object.assign(state, { sending, round: state.round + 1 }));
    return sending;
  }

  /** Returns the node for the next round, if its answer names one. */
  async #send({ count, ...round }: Round): Promise<string | null> {
    const { state } = this.queue, writes = this.queue.waiting(count);
    const head = { ...round, device: state.device, round: state.round, after: latestOf([state.written[round.database], ...writes.map(write => write.seen)]) };
    let outcome: Outcome;
    try {
      outcome = await this.#sendOrEnd(head, writes);
    } catch (failure) {
      if (!(failure instanceof HarperError) || failure.status !== 409) throw failure;
      await this.#beginAnew(failure);
      return null;
    }
    const { taken, origin, version, status, refusal } = outcome;
    this.#most = Math.min(mostWrites, taken === count ? this.#most * 8 : Math.max(1, taken || count >> 1));
    await this.queue.change((stored, stores) => {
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
      if (!(failure instanceof HarperError) || (failure.status !== 400 && failure.status !== 413)) throw failure;
      const outcome = await this.#post<Outcome>(head, roundMs, ',"writes":[]');
      return outcome.taken === 0 && writes.length === 1 ? { ...outcome, status: failure.status, refusal: failure.message } : outcome;
    }
  }

  /** The nodes know a later round, so this store is a copy or a backup. Its twin may have sent any of its writes. */
  #beginAnew({ status, message }: HarperError): Promise<void> {
    const waiting = this.queue.waiting();
    return this.queue.change((state, stores) => {
      Object.assign(state, { device: crypto.randomUUID(), sending: undefined });
      for (const write of waiting) refuse(state, stores, write, new HarperError(status, message, true));
    });
  }

  /** `more` are further members as JSON. */
  async #post<T>(members: object, deadlineMs: number, more: string = ''): Promise<T> {
    const [url, late] = [this.nodes.current, new AbortController()];
    const body = `${JSON.stringify({ ...members, user: this.queue.state.user }).slice(0, -1)}${more}}`;
    const timer = setTimeout(() => late.abort(new Error(`${url} is silent`)), deadlineMs + body.length / 20);
    try {
      const answer = await this.nodes.send(url + path, { method: 'POST', body, signal: AbortSignal.any([late.signal, this.closed]) }, () => headers);
      const text = await answer.text();
      // A 409 takes back the whole queue, so that of a proxy or of a resource must not count.
      if (answer.status === 409 && !text.includes('"DeviceSetBack"')) throw new Error(`${url} is no node`);
      if (!answer.ok) throw refusalOf(answer, text);
      const told = parse<T & { taken?: number; tables?: object }>(text);
      // A portal of a public network may answer anything.
      if (typeof told.taken !== 'number' && !told.tables) throw new Error(`${url} is no node`);
      this.requests.saw(answer.headers.get('x-harper-session'));
      return told;
    } catch (failure) {
      this.nodes.leave(url);
      throw errorOf(failure);
    } finally {
      clearTimeout(timer);
    }
  }
}

function refuse(state: State, stores: Parts, write: Write, { status, message, mayHaveWritten }: HarperError): void {
  stores.writes.delete(state.answered = write.number);
  stores.refused.put({ write, status, message, mayHaveWritten } satisfies Refused);
}
