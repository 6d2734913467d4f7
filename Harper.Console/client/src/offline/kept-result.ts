import type { HarperError } from '../error.js';
import { apart } from '../events.js';
import { type Entry, orderBy, textOfKey } from '../order.js';
import { termsOf } from '../query.js';
import { type Listener, type LiveOptions, LiveResult } from '../result.js';
import type { LiveStream } from '../stream.js';
import type { Known, Row } from './changes.js';
import { type RelatedRows, withRelated } from './joins.js';
import type { Locks } from './locks.js';
import { matches } from './matching.js';
import { hasAllAttributes, overlaid, type Overlay, overlayOf, selectedOf } from './overlay.js';
import { Pages } from './pages.js';
import { type Place, placeOf } from './place.js';
import type { Queue } from './queue.js';
import { type Head, resultOf, type Store } from './store.js';
import type { StoredRows } from './stored-rows.js';

export type Asked = Pick<Head, 'path' | 'table' | 'query'>;

export interface Surroundings {
  store: Store;
  queue: Queue;
  stream: LiveStream;
  locks: Locks;
  rows: StoredRows;
  /** Rows may have left the store. */
  onRemoval(): void;
  isOffline(): boolean;
  /** The stream of a result has paused (true), or goes on. */
  onStale(isStale: boolean): void;
  onEnd(result: KeptResult): void;
}

interface Reader {
  listener: Listener;
  options: LiveOptions;
  /** It has got its first records. */
  isTold?: boolean;
}

const retrySaveMs = 60_000;

/** A larger result takes at most a fifth of the page's time, and shows the changes in between together. */
const mostDrawnAtOnce = 5000, restFactor = 4;

/** A live query that begins with its stored records, and shows the queue on top of them. Of all tabs that follow it, one stores its changes. */
export class KeptResult extends LiveResult {
  readonly readers = new Set<Reader>();
  usedAt = 0;
  /** This tab has the lock of the result. */
  isWriter = false;
  readonly #closed = new AbortController();
  #pages = new Pages();
  /** The last whole records. They stay while a new beginning arrives. */
  #base?: { entries: Map<string, Entry>; sorted?: Entry[]; place?: string; mayBePartial: boolean };
  #decoded?: [string | undefined, Place];
  #overlay: Overlay = new Map();
  #shown?: { rows: Row[]; mayBePartial: boolean };
  #started?: Promise<void>;
  #unfollow?: () => void;
  #saved?: { place?: string; usedAt: number };
  #isSaving = false;
  #isBorrowing = false;
  #hasRemovals = false;
  #related: RelatedRows = new Map();
  /** Is set while a large result rests after a drawing, and says whether another one is due. */
  #resting?: { isDue: boolean };

  /** @param isKept False: it is neither loaded nor stored. */
  constructor(readonly asked: Asked, private readonly around: Surroundings, readonly isKept: boolean) {
    super(asked.path, termsOf(asked.query), asked.query.limit, () => undefined, {
      onError: error => this.#refuse(error),
      onStale: isStale => {
        around.onStale(isStale);
        for (const { options } of this.readers) apart(() => options.onStale?.(isStale));
      },
    });
    if (isKept) this.#saveWhileLocked().catch(() => undefined);
  }

  async #saveWhileLocked(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      await this.around.locks.hold(this.path, signal, async lost => {
        this.isWriter = true;
        await this.start();
        this.#save();
        if (!lost.aborted) await new Promise(release => lost.addEventListener('abort', release));
      });
      this.isWriter = false;
    }
  }

  /** Loads the stored rows of the relationships that the query selects. True: they have changed. */
  async loadRelated(): Promise<boolean> {
    if (this.readers.size === 0) return false;
    const before = this.#related;
    this.#related = await this.around.rows.relatedTo(this.asked).catch(() => before);
    return [...this.#related].some(([name, rows]) => rows !== before.get(name));
  }

  /** How far the records have come that are shown. */
  get reached(): Place {
    const place = this.#base?.place;
    return (this.#decoded = this.#decoded && this.#decoded[0] === place ? this.#decoded : [place, placeOf(place)])[1];
  }

  /** Loads the records, and follows them from their place. */
  start(): Promise<void> {
    return this.#started ??= (async () => {
      const stored = this.isKept ? await this.around.store.load(this.path).catch(() => undefined) : undefined;
      if (this.around.queue.writes.length > 0) await this.loadRelated();
      if (this.#closed.signal.aborted) return;
      // Another tab has dropped the result while this one waited for its lock.
      if (!stored && this.readers.size === 0) return this.close();
      if (stored) this.#take(stored.head, stored.pages);
      try {
        this.#unfollow = this.around.stream.add(this);
      } catch (failure) {
        return this.#refuse(failure as HarperError);
      }
      this.draw();
    })();
  }

  /** Gives a new reader what the others have. */
  greet(reader: Reader): void {
    this.draw();
    if (!reader.isTold) this.#tell(reader);
    this.#save();
  }

  /** The record as the readers see it, or without readers as the node has sent it. */
  knownOf(key: unknown): Known | undefined {
    const text = textOfKey(key), entry = this.#overlay.has(text) ? this.#overlay.get(text) : this.#base?.entries.get(text);
    return entry && { row: entry.value, isWhole: hasAllAttributes(this.asked.query) };
  }

  /** Tells the readers if the queue or the records have changed what they see. */
  draw(): void {
    if (this.readers.size === 0) return void ([this.#overlay, this.#shown] = [new Map(), undefined]);
    if (!this.#base) return void (this.#unfollow && this.around.isOffline() && this.#borrow());
    if (this.#resting) return void (this.#resting.isDue = true);
    const [{ table, query }, { entries, mayBePartial }, { state, writes }, began] = [this.asked, this.#base, this.around.queue, performance.now()];
    const sorted = this.#base.sorted ??= [...entries.values()].sort(orderBy(termsOf(query)));
    const overlay = overlayOf(table, query, state.tables[table] ?? {}, entries, this.reached.whole, writes);
    for (const [key, entry] of overlay) {
      const last = this.#overlay.get(key) ?? entries.get(key);
      if (entry && last && areEqual(entry.value, last.value)) overlay.set(key, { ...entry, value: last.value });
    }
    this.#overlay = overlay;
    const shown = (overlay.size === 0 ? sorted : overlaid(sorted, overlay).sort(orderBy(termsOf(query)))).slice(0, query.limit);
    const rows = withRelated(this.asked, shown, { stored: entries, related: this.#related, queue: this.around.queue, reached: this.reached.whole });
    if (writes.length > 0) void this.loadRelated().then(hasChanged => hasChanged && !this.#closed.signal.aborted && this.draw());
    if (sorted.length + overlay.size > mostDrawnAtOnce) this.#rest(restFactor * (performance.now() - began));
    if (this.#shown?.mayBePartial === mayBePartial && areEqual(this.#shown.rows, rows)) return;
    this.#shown = { rows, mayBePartial };
    for (const reader of Array.from(this.readers)) if (this.readers.has(reader)) this.#tell(reader);
  }

  close(): void {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort();
    this.#unfollow?.();
    this.around.onEnd(this);
  }

  override tell(): void {
    super.tell();
    if (!this.isWhole || !this.#base) return;
    // A place without a change may still say that the records have a committed write.
    if (this.#base.place !== this.place) {
      this.#base.place = this.place;
      if (this.#overlay.size > 0 || (this.#related.size > 0 && this.around.queue.writes.length > 0)) this.draw();
    }
    this.#save();
  }

  override tellSignedOut(): void {
    // The device tells the readers, also those of results that the stream does not have yet.
  }

  protected override show(mayBePartial: boolean): void {
    this.#base = { entries: this.entries, place: this.place, mayBePartial };
    this.draw();
  }

  protected override put(key: string, entry: Entry): void {
    super.put(key, entry);
    this.#pages.put(key, entry);
  }

  protected override remove(key: string): void {
    super.remove(key);
    this.#pages.remove(key);
    this.#hasRemovals = true;
  }

  protected override beginAnew(): void {
    super.beginAnew();
    this.#pages = new Pages();
    this.#hasRemovals = true;
  }

  #rest(ms: number): void {
    const resting = this.#resting = { isDue: false };
    setTimeout(() => {
      this.#resting = undefined;
      if (resting.isDue && !this.#closed.signal.aborted) this.draw();
    }, ms);
  }

  #tell(reader: Reader): void {
    const shown = this.#shown;
    reader.isTold = !!shown;
    if (shown) apart(() => reader.listener([...shown.rows], shown.mayBePartial));
  }

  #take(head: Head, pages: Entry[][]): void {
    const keyed = pages.map(page => page.map((entry): [string, Entry] => [textOfKey(entry.id), entry]));
    this.#pages.load(keyed, head.revision);
    this.resume(new Map(keyed.flat()), head.place);
    [this.#saved, this.usedAt] = [head, Math.max(this.usedAt, head.usedAt)];
    this.#base = { entries: this.entries, place: this.place, mayBePartial: !head.place };
  }

  /** A query that was never answered shows, without a network, what other results have for it. */
  async #borrow(): Promise<void> {
    if (this.#isBorrowing) return;
    this.#isBorrowing = true;
    const { table, query } = this.asked, facts = this.around.queue.factsOf(table);
    const stored = query.offset ? [] : await this.around.rows.of(table).catch(() => []);
    const entries = new Map([...stored].filter(([, { value }]) => matches(query.where ?? {}, { row: value, isWhole: true }, facts))
      .map(([key, entry]) => [key, { ...entry, value: selectedOf(entry.value, query, facts), source: entry.value }]));
    await this.loadRelated();
    this.#base ??= { entries, mayBePartial: true };
    this.draw();
  }

  #save(): void {
    const isDue = () => this.isWriter && !this.#closed.signal.aborted && (this.place !== undefined || this.isWhole)
      && (this.#pages.hasChanged || this.#saved?.place !== this.place || this.#saved?.usedAt !== this.usedAt);
    if (this.#isSaving || !isDue()) return;
    this.#isSaving = true;
    this.around.store.writeResults(async stores => {
      const stored = await resultOf<Head | undefined>(stores.heads.get(this.path));
      if (isDue()) this.#pages.save(stores, stored, this.#saved = { ...this.asked, place: this.place, usedAt: this.usedAt });
    }).then(() => {
      this.#isSaving = false;
      if (this.#hasRemovals) this.around.onRemoval();
      this.#save();
      this.#hasRemovals &&= this.#isSaving;
    }, () => {
      // Without room the result is only live. What is stored of it would grow old, and keep rows that the person has lost.
      this.around.store.forget(this.path).catch(() => undefined);
      setTimeout(() => this.#isSaving = false, retrySaveMs);
    });
  }

  /** The person may not have these records any more. */
  #refuse(error: HarperError): void {
    this.close();
    if (this.isKept && error.name === 'HarperError') this.around.store.forget(this.path).then(this.around.onRemoval, () => undefined);
    this.endReaders(error, false);
  }

  /** `isAsked`: the page has asked for this end, so without `onError` it is no uncaught error. */
  endReaders(error: HarperError, isAsked: boolean): void {
    for (const { listener, options: { onError } } of Array.from(this.readers)) {
      if (this.#shown?.rows.length) apart(() => listener([], false));
      apart(() => {
        if (!onError && !isAsked) throw error;
        onError?.(error);
      });
    }
    this.readers.clear();
  }
}

function areEqual(one: any, other: any): boolean {
  if (one === other) return true;
  if (Array.isArray(one)) return Array.isArray(other) && one.length === other.length && one.every((part, at) => areEqual(part, other[at]));
  if (one?.constructor !== Object || other?.constructor !== Object) return false;
  const names = Object.keys(one);
  return names.length === Object.keys(other).length && names.every(name => areEqual(one[name], other[name]));
}
