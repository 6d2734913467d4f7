/** Keeps a token and renews it, as `ProviderLogin` does. */
export interface TokenSource {
  /** Is asked before each request. `refused` is a token that a node has just refused. Undefined: nobody is signed in. */
  token(refused?: string): Promise<string | undefined> | string | undefined;
  /** Is aborted when the present person signs out. That ends the live queries and calls that have begun before, with 401. */
  readonly signedOut?: AbortSignal;
  /** Whose tokens they are. The option `offline` keeps a store for each. */
  readonly user?: string;
  /** Is called when a client has opened that store. The login should then know its person also without a network. */
  keep?(): void;
  /**
   * Gives the login a check that fails while the client with the store is offline.
   * @internal
   */
  useConnection?(requireOnline: () => Promise<unknown>, closed: AbortSignal): void;
}

/** A user of the nodes, a key or token, a function that fetches a new token, or a source of tokens. */
export type Auth = { username: string; password: string } | string | (() => Promise<string> | string) | TokenSource;

/** Gives the header `Authorization`, if possible another one than the refused. */
export type Authorize = (refused?: string) => Promise<string | undefined>;

export function authorizeBy(auth: Auth | undefined): Authorize {
  if (typeof auth === 'function') return authorizeBy(keeping(auth));
  if (typeof auth !== 'object') return authorizeBy({ token: () => auth });
  if ('username' in auth) return async () => `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${auth.username}:${auth.password}`)))}`;
  return async refused => {
    const token = await auth.token(refused?.slice('Bearer '.length));
    return token ? `Bearer ${token}` : undefined;
  };
}

/** Requests that are refused together share one new token. */
function keeping(fetchToken: () => Promise<string> | string): TokenSource {
  let kept: string | undefined, coming: Promise<string> | undefined;
  return {
    async token(refused) {
      if (kept === undefined || kept === refused) kept = await (coming ??= Promise.resolve(fetchToken()).finally(() => coming = undefined));
      return kept;
    },
  };
}
