// Names a write, so that the cluster runs it once however often it is sent (ADR 28).

/** A node takes a first attempt only within two seconds of the time in its name. The rest is for the clocks of the nodes. */
const freshMs = 2250;

/** A browser sends a request again by itself when a kept connection breaks, and tells no script. */
const resendsUnseen = 'isSecureContext' in globalThis;

export class Attempts {
  /** An attempt may have run, so all further ones keep its name. */
  inDoubt = false;
  #name?: string;
  /** The node that lets only one of the nodes run the write, to which the browser may send it. */
  #arbiter?: string;
  #began = 0;
  #sentAt = 0;
  #isOut = false;

  /** @param clock How far the nodes' clocks are ahead of this one. The writes of a client share it. */
  constructor(private readonly clock: { aheadMs: number }) {}

  headers(): Record<string, string> {
    this.#isOut = true;
    if (!this.#name) {
      [this.#began, this.#sentAt] = [Date.now() + this.clock.aheadMs, Date.now()];
      this.#name = `${this.#began}-${Array.from(crypto.getRandomValues(new Uint32Array(4)), part => part.toString(36)).join('')}`;
    }
    const unseen = this.#arbiter ? `browser ${this.#arbiter}` : 'browser';
    return { 'x-harper-request': this.#name, 'x-harper-attempt': this.inDoubt ? 'repeat' : resendsUnseen ? unseen : 'first' };
  }

  /** Whether a node has done nothing but name an arbiter, so that the write is sent again at once. */
  takesArbiter(outcome: string | null): boolean {
    const [word, node] = outcome?.split(' ') ?? [];
    if (word !== 'arbiter' || !node || this.#arbiter) return false;
    // Nothing can run under the old name, and a slow upload may have used up its two seconds.
    [this.#arbiter, this.#name, this.#isOut] = [node, undefined, false];
    return true;
  }

  /** Notes a failure after which the write is sent again. `outcome` is that of `X-Harper-Outcome`. */
  failed(outcome: string | null): void {
    if (!this.#isOut || this.inDoubt) return;
    this.#isOut = false;
    const [word, nodeTime] = outcome?.split(' ') ?? [];
    if (word === 'late') this.#late(Number(nodeTime));
    else if (word !== 'untouched' && word !== 'behind') this.inDoubt = true;
    else if (!resendsUnseen) this.#name = undefined;
  }

  #late(nodeTime: number): void {
    this.clock.aheadMs = nodeTime - Date.now();
    const wasNeverFresh = this.#began > nodeTime + freshMs || this.#began < this.#sentAt + this.clock.aheadMs - freshMs;
    if (wasNeverFresh || !resendsUnseen) this.#name = this.#arbiter = undefined;
    else this.inDoubt = true;
  }
}
