import { type HarperError, isPassing, signedOutError } from './error.js';
import { apart } from './events.js';
import { type Entry, orderBy, textOfKey } from './order.js';

export interface LiveOptions {
  /** The query has ended, because it was refused or its person must sign in again. Without this a refusal is thrown as an uncaught error. */
  onError?(error: HarperError): void;
  /** The records have not been followed for two seconds (true), or are followed again (false). */
  onStale?(isStale: boolean): void;
  /** False: a client with the option `offline` does not store this result, as for a search that changes with each key. */
  keep?: boolean;
}

export type Listener = (records: any[], mayBePartial: boolean) => void;

/**
 * What the stream says of one query. `event` is its place, and `own` what the code of an application has sent. `whole` is false before the first records of
 * code that passes a table's subscription on, and true after them.
 */
export interface LiveEvent extends Entry {
  query: number; type?: string; event?: string; own?: LiveEvent | null; whole?: boolean; status: number; reason: string;
}

const staleAfterMs = 2000, mostRefusals = 3;

/** The records of one live query. Its listener sees a new beginning only when that is whole, or is told that nobody knows. */
export class LiveResult {
  /** Where the query goes on, at any node. Undefined: it begins anew. */
  place?: string;
  protected entries = new Map<string, Entry>();
  #isWhole = false;
  #hasMarks = false;
  #hasChanged = false;
  #wasServed = false;
  #refusals = 0;
  #isStale = false;
  #staleTimer?: ReturnType<typeof setTimeout>;

  constructor(
    readonly path: string, private readonly terms: string[], private readonly limit: number | undefined,
    private readonly listener: Listener, private readonly options: LiveOptions,
  ) {}

  /** All first records have come on the present connection. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  apply(happened: LiveEvent): void {
    if (happened.own !== undefined) {
      // Code gives no places, so it begins anew even where a table has served the query before.
      if (this.place) this.beginAnew();
      if (happened.own) this.#change(happened.own);
      this.#hasMarks ||= happened.whole !== undefined;
      // Without marks there is no end of the first records to wait for.
      this.#isWhole = this.#hasMarks ? happened.whole ?? this.#isWhole : true;
      return;
    }
    this.#change(happened);
    if (happened.event && happened.event !== this.place) this.#refusals = 0;
    if (happened.event) [this.place, this.#isWhole] = [happened.event, true];
  }

  /** Tells the listener what the events since the last call have done. */
  tell(): void {
    if (!this.#isWhole) return;
    this.#wasServed = true;
    this.#stopTimer();
    if (this.#isStale) apart(() => this.options.onStale?.(this.#isStale = false));
    if (!this.#hasChanged) return;
    this.#hasChanged = false;
    this.show(!this.place && !this.#hasMarks);
  }

  /** Notes that no events come for now. */
  interrupt(): void {
    if (!this.place) this.beginAnew();
    this.#isWhole = this.#hasMarks = false;
    this.#staleTimer ??= setTimeout(() => this.options.onStale?.(this.#isStale = true), staleAfterMs);
  }

  /** A query that was served gets further tries, since its token may have ended, or one node may lack a new table or role. */
  outlasts(error: HarperError): boolean {
    if (isPassing(error.status)) return true;
    if (error.status === 401 && this.#isWhole) this.#refusals = 0;
    return this.#wasServed && ++this.#refusals <= mostRefusals;
  }

  end(error?: HarperError): void {
    this.#stopTimer();
    if (!error) return;
    apart(() => {
      if (!this.options.onError) throw error;
      this.options.onError(error);
    });
  }

  /** The page has asked for this end, so without `onError` it is no uncaught error. */
  tellSignedOut(): void {
    apart(() => this.options.onError?.(signedOutError()));
  }

  protected show(mayBePartial: boolean): void {
    // A record enters a limited result before the one that it pushes out leaves.
    const records = [...this.entries.values()].sort(orderBy(this.terms)).slice(0, this.limit).map(entry => entry.value);
    apart(() => this.listener(records, mayBePartial));
  }

  /** Goes on from records that a node has sent earlier. */
  protected resume(entries: Map<string, Entry>, place: string | undefined): void {
    [this.entries, this.place, this.#wasServed] = [entries, place, true];
  }

  protected put(key: string, entry: Entry): void {
    this.entries.set(key, entry);
    this.#hasChanged = true;
  }

  protected remove(key: string): void {
    this.entries.delete(key);
    this.#hasChanged = true;
  }

  protected beginAnew(): void {
    [this.entries, this.place, this.#isWhole, this.#hasChanged] = [new Map(), undefined, false, true];
  }

  #change({ type, id, value, version }: LiveEvent): void {
    if (type === 'reset') this.beginAnew();
    if (type === 'delete' && this.entries.has(textOfKey(id))) this.remove(textOfKey(id));
    if (type === 'put') this.put(textOfKey(id), { id, value, version });
  }

  #stopTimer(): void {
    clearTimeout(this.#staleTimer);
    this.#staleTimer = undefined;
  }
}
