// "Duplicate" and `window.open` copy a tab's tokens. A provider may take each refresh token only once, and end the whole sign-in at a second use.
// So one tab at a time renews, and hands the new tokens to those that have the same old ones.

/** Messages and `localStorage` reach other tabs later than a lock does. */
const spreadMs = 500;
const lockDeadlineMs = 30_000, mostRemembered = 500;

/** `next` takes the place of the tokens that hold `secret`. Without it the person has signed out. */
export interface Change<Tokens> { secret: string; next?: Tokens }

/** The tabs that may have the same tokens as this one. */
export class Copies<Tokens> {
  readonly #channel?: BroadcastChannel & { unref?(): void };

  constructor(private readonly key: string, hear: (change: Change<Tokens>) => void) {
    // The simulated browsers of test runners have none.
    if (!globalThis.BroadcastChannel) return;
    this.#channel = new BroadcastChannel(key);
    this.#channel.onmessage = ({ data }) => hear(data);
    // In Node.js an open channel would keep the process alive.
    this.#channel.unref?.();
  }

  tell(change: Change<Tokens>): void {
    this.#channel?.postMessage(change);
  }

  /** Runs `renew` while no other tab uses the refresh token with this hash. */
  alone(hash: string, renew: () => Promise<void>): Promise<void> {
    const locks = globalThis.navigator?.locks;
    if (!locks) return renew();
    return new Promise((resolve, reject) => {
      locks.request(`${this.key} ${hash}`, { signal: AbortSignal.timeout(lockDeadlineMs) }, async () => {
        resolve(await renew());
        await new Promise(resume => setTimeout(resume, spreadMs));
      }).catch(reject);
    });
  }

  /** A tab that showed another page has missed the new tokens. It must at least not use its old ones. */
  isReplaced(hash: string): boolean {
    return this.#replaced().includes(hash);
  }

  noteReplaced(hash: string): void {
    localStorage.setItem(this.key, [hash, ...this.#replaced()].slice(0, mostRemembered).join(' '));
  }

  #replaced(): string[] {
    return localStorage.getItem(this.key)?.split(' ') ?? [];
  }
}
