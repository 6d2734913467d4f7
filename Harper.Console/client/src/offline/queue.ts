import { HarperError } from '../error.js';
import { textOfKey } from '../order.js';
import type { Change, Write } from './changes.js';
import { resultOf, type State, type Store } from './store.js';

/** All tabs hold the queue in memory. */
const mostWaiting = 100_000;

/** This tab's copy of the stored writes. Whichever tab changes them tells the others to read on. */
export class Queue {
  state!: State;
  /** The committed writes that a result may still lack, and then the waiting ones. */
  writes: Write[] = [];
  /** The refused writes that the application has not taken yet. */
  refusedCount = 0;
  #committed = 0;
  #lastRead = 0;
  #reading: Promise<unknown> = Promise.resolve();
  readonly #lastChanges = new Map<string, { change: Change; write: Write }>();
  readonly #tabs: BroadcastChannel;

  constructor(private readonly store: Store, private readonly onChange: () => void) {
    this.#tabs = new BroadcastChannel(store.name);
    this.#tabs.onmessage = () => this.read().catch(() => undefined);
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

  async add(writes: Omit<Write, 'number'>[]): Promise<void> {
    if (this.waitingCount + writes.length > mostWaiting)
      throw new HarperError(507, `The store of this device is full: at most ${mostWaiting} writes can wait, so connect first`);
    await this.store.writeQueue(stores => writes.forEach(write => stores.writes.add(write)));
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
      const [state, added, refusedCount] = await this.store.read(['state', 'writes', 'refused'], stores => Promise.all([
        resultOf<State>(stores.state.get(0)),
        resultOf<Write[]>(stores.writes.getAll(IDBKeyRange.lowerBound(this.#lastRead, true))),
        resultOf(stores.refused.count()),
      ]));
      this.refusedCount = refusedCount;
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
