import { errorOf, HarperError, isPassing, refusalOf } from './error.js';
import { pause, pauseMsAfter } from './events.js';
import { stringify } from './json.js';
import { Nodes, type Options } from './nodes.js';
import { removeStores, type SignOutOptions, storage, storesOf } from './stores.js';

interface Session { user: string; token: string; expires: number }

/** Proves an earlier sign-in, so that a stranger's wrong passwords do not keep this browser out. It outlasts a sign-out. */
interface Known { device: string }

const calls = '/.well-known/harper-people/', attemptMs = 15_000;

/** Only these words say that a session is over. A node of an earlier release refuses every session, and that must sign nobody out. */
const ended = 'The session has ended';

/** The sign-in of a person who has a password at the nodes. All tabs share it, through `localStorage`. Pass it to `connect` as `auth`. */
export class PasswordLogin {
  readonly #nodes: Nodes;
  readonly #timeoutMs: number;
  readonly #key: string;
  #session?: Session;
  #signOut = new AbortController();
  #isOffered = false;
  #requireOnline?: () => Promise<unknown>;

  private constructor(options: Options) {
    this.#nodes = new Nodes(options);
    this.#timeoutMs = options.timeoutMs ?? 30_000;
    this.#key = `harper-person ${[options.url ?? this.#nodes.current].flat().sort()}`;
    this.#session = this.#stored();
    if (storage()) addEventListener('storage', ({ key }) => (key === this.#key || key === null) && this.#follow(this.#stored()));
  }

  /** Goes on with the session that this browser has, and asks a node whether people can sign up. `url` is as for `connect`. */
  static async of(url?: Options['url'], options: Pick<Options, 'fetch' | 'timeoutMs'> = {}): Promise<PasswordLogin> {
    const login = new PasswordLogin({ ...options, url });
    const asking = login.#ask<{ signUp?: boolean }>('/.well-known/harper-sign-in').then(({ signUp }) => login.#isOffered = signUp === true);
    // A person with an offline store goes on at once, since there may be no network.
    login.#isOffered = storesOf(login.user).length > 0;
    if (login.#isOffered) asking.catch(() => undefined);
    else await asking;
    return login;
  }

  /** False: the node has no `authentication.signUp.role`, or lacks that role. */
  get isOffered(): boolean {
    return this.#isOffered;
  }

  /** The person as rules by row know it, such as `@ann`. Undefined: nobody is signed in. */
  get user(): string | undefined {
    return this.#session?.user;
  }

  /** Is aborted when the person signs out, also in another tab, and when the nodes have ended the session. */
  get signedOut(): AbortSignal {
    return this.#signOut.signal;
  }

  /** Creates a person, and signs in. Fails with 409 if the name is taken. `details` are for the application's check. */
  async signUp(name: string, password: string, details?: unknown): Promise<void> {
    try {
      this.#begin(await this.#ask(`${calls}sign-up`, { name: plain(name), password, details }));
    } catch (failure) {
      // An attempt whose answer was lost may have taken the name.
      if (!(failure instanceof HarperError && failure.mayHaveWritten && failure.status === 409)) throw failure;
      await this.signIn(name, password).catch(() => Promise.reject(failure));
    }
  }

  async signIn(name: string, password: string): Promise<void> {
    this.#begin(await this.#ask(`${calls}sign-in`, { name: plain(name), password, device: storage()?.getItem(this.#deviceKey(name)) }));
  }

  /** Ends all other sessions of the person. */
  async changePassword(password: string, newPassword: string): Promise<void> {
    const session = this.#session;
    const { device } = await this.#ask<Known>(`${calls}password`, { password, newPassword }, session);
    if (session) storage()?.setItem(this.#deviceKey(session.user), device);
  }

  /** The user of the person with this name, for an invitation. Undefined: there is no such person. */
  async find(name: string): Promise<string | undefined> {
    await this.#requireOnline?.();
    return (await this.#ask<{ user: string | null }>(`${calls}find`, { name: plain(name) }, this.#session)).user ?? undefined;
  }

  /**
   * Forgets the session at once, and removes the person's offline store. Fails with 409, and does nothing, while writes are waiting there.
   * Fails also if no node could be told, since a copy of its token then still holds.
   */
  async signOut(options: SignOutOptions = {}): Promise<void> {
    const session = this.#session;
    if (!session) return;
    removeStores(session.user, options);
    this.#keep(undefined);
    await this.#ask(`${calls}sign-out`, {}, session).catch((failure: HarperError) => failure.message.startsWith(ended) || Promise.reject(failure));
  }

  async token(refused?: string): Promise<string | undefined> {
    if (refused !== undefined && refused === this.#session?.token) await this.#ask(`${calls}find`, { name: '' }, this.#session).catch(() => undefined);
    // A refused request is not sent again, since somebody else may have signed in by now.
    return refused === undefined ? this.#session?.token : undefined;
  }

  /** @internal */
  useConnection(requireOnline: () => Promise<unknown>, closed: AbortSignal): void {
    this.#requireOnline = async () => closed.aborted || requireOnline();
  }

  /** Tries the nodes in turn. Without a body it is a GET. */
  async #ask<T>(path: string, value?: object, session?: Session): Promise<T> {
    const late = AbortSignal.timeout(this.#timeoutMs);
    for (let failures = 0; ; failures++) {
      const url = this.#nodes.current;
      try {
        return await this.#attempt(url + path, value, session);
      } catch (failure) {
        const { status, message } = errorOf(failure);
        if (message.startsWith(ended) && session === this.#session) this.#keep(undefined);
        if (!isPassing(status) || status === 429 || late.aborted) throw new HarperError(status, message, failures > 0);
      }
      this.#nodes.leave(url);
      await pause(pauseMsAfter(Math.min(failures, 4)), late);
    }
  }

  async #attempt<T>(address: string, value?: object, session?: Session): Promise<T> {
    const request = { method: value ? 'POST' : 'GET', body: value && stringify(value), signal: AbortSignal.timeout(attemptMs) };
    const answer = await this.#nodes.send(address, request, () => ({
      accept: 'application/json, application/problem+json', ...(value && { 'content-type': 'application/json' }),
      ...(session && { authorization: `Bearer ${session.token}` }),
    }));
    if (!answer.ok) throw refusalOf(answer, await answer.text());
    return answer.json();
  }

  #stored(): Session | undefined {
    const session: Session | null = JSON.parse(storage()?.getItem(this.#key) ?? 'null');
    // The clock of a device must not lock a person out of its store, so a node says when that session has ended.
    return session && (session.expires > Date.now() || storesOf(session.user).length > 0) ? session : undefined;
  }

  #deviceKey(name: string): string {
    return `${this.#key} device ${plain(name).trim().replace(/^@/, '').toLowerCase()}`;
  }

  #begin({ device, ...session }: Session & Known): void {
    storage()?.setItem(this.#deviceKey(session.user), device);
    this.#keep(session);
  }

  #keep(session: Session | undefined): void {
    if (session) storage()?.setItem(this.#key, JSON.stringify(session));
    else storage()?.removeItem(this.#key);
    this.#follow(session);
  }

  #follow(session: Session | undefined): void {
    const [before, signOut] = [this.#session, this.#signOut];
    this.#session = session;
    if (!before || before.user === session?.user) return;
    this.#signOut = new AbortController();
    signOut.abort();
  }
}

/** Keyboards for Chinese and Japanese give wide forms of the letters that names have. */
const plain = (name: string): string => name.normalize('NFKC');
