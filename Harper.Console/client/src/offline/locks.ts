const pingMs = 1500, mostMissedPings = 3;

interface Waiter { name: string; missedPings: number; overdue: AbortController }

/** Web Locks that a suspended tab cannot keep. A tab that waits pings the others, and steals a lock whose holder does not answer. */
export class Locks {
  readonly #held = new Set<Waiter>();
  readonly #waiting = new Set<Waiter>();

  constructor(private readonly store: string, closed: AbortSignal) {
    const tabs = new BroadcastChannel(`${store} locks`);
    // Browsers throttle the timers of a background tab, but not its messages.
    tabs.onmessage = ({ data }: MessageEvent<'ping' | string[]>) => {
      if (data === 'ping') tabs.postMessage([...this.#held].map(({ name }) => name));
      else for (const waiter of this.#waiting) if (data.includes(waiter.name)) waiter.missedPings = 0;
    };
    const timer = setInterval(() => {
      for (const waiter of this.#waiting) if (++waiter.missedPings > mostMissedPings) waiter.overdue.abort();
      if (this.#waiting.size > 0) tabs.postMessage('ping');
    }, pingMs);
    closed.addEventListener('abort', () => {
      clearInterval(timer);
      tabs.close();
    });
  }

  /** Ends when `work` has ended or the lock is stolen. So `work` may overlap with that of the next holder, and must be safe then. */
  async hold(name: string, stop: AbortSignal, work: (lost: AbortSignal) => Promise<unknown>): Promise<void> {
    const waiter = { name, missedPings: 0, overdue: new AbortController() }, lost = new AbortController();
    const onStop = () => [waiter.overdue, lost].forEach(one => one.abort());
    const request = (options: LockOptions) => navigator.locks.request(`${this.store} ${name}`, options, () => {
      this.#waiting.delete(waiter);
      this.#held.add(waiter);
      return work(lost.signal);
    }).catch(failure => failure?.name === 'AbortError' || Promise.reject(failure));
    stop.throwIfAborted();
    stop.addEventListener('abort', onStop);
    this.#waiting.add(waiter);
    try {
      await request({ signal: waiter.overdue.signal });
      if (this.#waiting.has(waiter) && !stop.aborted) await request({ steal: true });
    } finally {
      stop.removeEventListener('abort', onStop);
      this.#waiting.delete(waiter);
      this.#held.delete(waiter);
      lost.abort();
    }
  }
}
