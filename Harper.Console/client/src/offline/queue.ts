import { HarperError } from '../error.js';
import { textOfKey } from '../order.js';
import type { Progress } from '../transfer.js';
import type { Change, Facts, Write } from './changes.js';
import { resultOf, type State, type Store } from './store.js';

/** All tabs hold the queue in memory. */
const mostWaiting = 100_000;

/** `replaces` is the number of the refused write that this one sends again. */
export type NewWrite = Omit<Write, 'number'> & { replaces?: number };

/** This tab's copy of the stored writes. Whichever tab changes them tells the others to read on. */
export class Queue {
  state!: State;
  /** The committed writes that a result may still lack, and then the waiting ones. */
  writes: Write[] = [];
  /** The numbers of the refused writes. */
  refused: number[] = [];
  /** The writes up to this number were stored before this tab opened. */
  lastInherited?: number;
  #committed = 0;
  #lastRead = 0;
  #reading: Promise<unknown> = Promise.resolve();
  readonly #lastChanges = new Map<string, { change: Change; write: Write }>();
  readonly #tabs: BroadcastChannel;

  constructor(private readonly store: Store, private readonly onChange: () => void, private readonly onUpload: (upload?: Progress) => void) {
    this.#tabs = new BroadcastChannel(store.name);
    this.#tabs.onmessage = ({ data }) => (data ? onUpload(data.upload) : this.read().catch(() => undefined));
  }

  /** How many writes a sign-out must warn of. An application without a list could never discard those that it has been told of. */
  get unsavedCount(): number {
    return this.waitingCount + (this.state.listsRefused ? this.refused : this.unreported).length;
  }

  get unreported(): number[] {
    const reported = new Set(this.state.reported);
    return this.refused.filter(number => !reported.has(number));
  }

  factsOf(table: string): Facts {
    return this.state.tables[table] ?? {};
  }

  reportUpload(upload?: Progress): void {
    if (this.#tabs.onmessage) this.#tabs.postMessage({ upload });
    this.onUpload(upload);
  }

  get waitingCount(): number {
    return this.writes.length - this.#committed;
  }

  waiting(most: number = Infinity): Write[] {
    return this.writes.slice(this.#committed, this.#committed + most);
  }

  lastChangeOf(table: string, key: unknown): { change: Change; write: Write } | undefined {
    return this.#lastChanges.get(nameOf(table, key));
  }

  async add(writes: NewWrite[]): Promise<void> {
    if (this.waitingCount + writes.length > mostWaiting)
      throw new HarperError(507, `The store of this device is full: at most ${mostWaiting} writes can wait, so connect first`);
    await this.store.writeQueue(async stores => {
      for (const { replaces, ...write } of writes) {
        // Another tab may have resent or discarded it.
        if (replaces && !await resultOf(stores.refused.count(replaces))) continue;
        if (replaces) stores.refused.delete(replaces);
        stores.writes.add(write);
      }
    });
    await this.#changed();
  }

  async change(change: Parameters<Store['changeState']>[0]): Promise<void> {
    try {
      await this.store.changeState(change);
    } catch (failure) {
      if ((failure as HarperError).status !== 507) throw failure;
      // Writes cannot leave without room for their round, and results can be fetched again.
      await this.store.forget();
      await this.store.changeState(change);
    }
    await this.#changed();
  }

  /** One reading follows the other, so that each begins where the last has ended. */
  read(): Promise<void> {
    const reading = this.#reading.then(async () => {
      const [state, added, refused] = await this.store.read(['state', 'writes', 'refused'], stores => Promise.all([
        resultOf<State>(stores.state.get(0)),
        resultOf<Write[]>(stores.writes.getAll(IDBKeyRange.lowerBound(this.#lastRead, true))),
        resultOf(stores.refused.getAllKeys()),
      ]));
      if (this.state && this.state.id !== state.id) return this.store.onRemoved();
      this.refused = refused as number[];
      this.lastInherited ??= added.at(-1)?.number ?? 0;
      this.#take(state, added);
      this.onChange();
    });
    this.#reading = reading.catch(() => undefined);
    return reading;
  }

  close(): void {
    this.#tabs.onmessage = null;
    this.#tabs.close();
  }

  #changed(): Promise<void> {
    if (this.#tabs.onmessage) this.#tabs.postMessage(0);
    return this.read();
  }

  #take(state: State, added: Write[]): void {
    const hasAnswers = state.answered !== this.state?.answered || state.committed.length !== this.state.committed.length;
    this.state = state;
    this.#lastRead = added.at(-1)?.number ?? this.#lastRead;
    for (const write of added) this.writes.push(write);
    if (hasAnswers) {
      const stampOf = ({ number }: Write) => state.committed.find(({ first, last }) => first <= number && number <= last);
      this.writes = this.writes.filter(write => write.number > state.answered || (write.stamp = stampOf(write)));
      this.#committed = this.writes.findLastIndex(write => write.stamp) + 1;
      this.#lastChanges.clear();
    }
    for (const write of hasAnswers ? this.writes : added)
      for (const change of write.changes) this.#lastChanges.set(nameOf(change.table, change.key), { change, write });
  }
}

export const nameOf = (table: string, key: unknown): string => `${table}\n${textOfKey(key)}`;
