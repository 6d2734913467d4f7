// Signs people in at an OpenID provider, with the authorization code and PKCE. The browser keeps all of it, so the way back may lead to any node.
import * as oauth from 'oauth4webapi';
import { type Change, Copies } from './copies.js';
import { parse } from './json.js';
import { removeStores, type SignOutOptions, storage, storesOf } from './stores.js';

/** What a node answers at `/.well-known/harper-sign-in`. */
export interface ProviderSettings {
  issuer: string;
  clientId: string;
  scope?: string;
  /** What the provider needs to make a token for the cluster, such as `resource` or `audience`. */
  parameters?: Record<string, string>;
  userClaim?: string;
  /** Where the provider sends people back to. By default this page, without its query. */
  redirectUri?: string;
}

interface Begun { verifier: string; state: string; nonce: string; redirectUri: string; page: string }
interface Tokens {
  access: string; refresh?: string; identity?: string; renewAt: number; endsAt: number;
  /** What the provider has granted. */
  scope?: string;
  /** Where the refresh token is revoked. A page that reloads after its sign-out has no time to look that up. */
  revokeUrl?: string;
}

const deadlineMs = 10_000, keptDeadlineMs = 2000, pauseAfterFailureMs = 5000;

/** By the key of the tokens, because a page may make several logins for one sign-in. */
const signOuts = new Map<string, AbortController>();

/** The sign-in of one tab. Its tokens lie in `sessionStorage`. Pass it to `connect` as `auth`. */
export class ProviderLogin {
  readonly #settings: ProviderSettings;
  readonly #client: oauth.Client;
  readonly #copies: Copies<Tokens>;
  #server?: oauth.AuthorizationServer;
  #renewal?: Promise<void>;
  /** Where `of` has asked for the settings. */
  #source?: string;
  /** The person whose offline store this page uses, although no node is in reach. */
  #keptUser?: string;

  constructor(settings: ProviderSettings) {
    this.#settings = settings;
    // The nodes judge the age of a token. The clock of a person's device may be hours off.
    this.#client = { client_id: settings.clientId, [oauth.clockTolerance]: 86_400 };
    this.#copies = new Copies(this.#keyOf('copies'), change => this.#follow(change));
  }

  /** Asks a node for its provider. Undefined: it has none at which people sign in. */
  static async of(node: string = location.origin, own: Partial<ProviderSettings> = {}): Promise<ProviderLogin | undefined> {
    const address = `${node.replace(/\/$/, '')}/.well-known/harper-sign-in`;
    const kept = keptAt(address);
    const answer = kept ? await fetch(address, { credentials: 'omit', signal: AbortSignal.timeout(keptDeadlineMs) }).catch(() => undefined)
      : await fetchPatiently(address);
    if (!answer || (kept && answer.status >= 500)) return ProviderLogin.#from(address, { ...kept!.settings, ...own }, kept!.user);
    if (!answer.ok && answer.status !== 404) throw new Error(`${address} answered ${answer.status}`);
    const settings: ProviderSettings = { ...(answer.ok && await answer.json()), ...own };
    return settings.issuer && settings.clientId ? ProviderLogin.#from(address, settings) : undefined;
  }

  static #from(source: string, settings: ProviderSettings, keptUser?: string): ProviderLogin {
    const login = new ProviderLogin(settings);
    [login.#source, login.#keptUser] = [source, keptUser];
    return login;
  }

  /** Lets `of` and `resume` go on with this person when no node is in reach, also after a restart of the browser. */
  keep(): void {
    if (this.#source) storage()?.setItem(`harper.kept ${this.#source}`, JSON.stringify({ settings: this.#settings, user: this.user }));
  }

  /** What the provider says of the person. It is for showing: only the nodes check it. */
  get claims(): Record<string, unknown> | undefined {
    return this.#claims(JSON.parse);
  }

  /** The name that rules know as `$user`. */
  get user(): string | undefined {
    // The name may be a number with more digits than `JSON.parse` keeps.
    return this.#claims(parse)?.[this.#settings.userClaim ?? 'sub']?.toString() ?? this.#keptUser;
  }

  /** Is aborted at the next sign-out. */
  get signedOut(): AbortSignal {
    const key = this.#keyOf('tokens');
    if (!signOuts.has(key)) signOuts.set(key, new AbortController());
    return signOuts.get(key)!.signal;
  }

  /** Leaves this page for that of the provider. */
  async signIn(): Promise<void> {
    if (!isSecureContext) throw new Error('Browsers sign in only on pages with https, or on those of this machine');
    const { clientId, scope = 'openid', parameters, redirectUri = location.origin + location.pathname } = this.#settings;
    const [verifier, state, nonce] = [oauth.generateRandomCodeVerifier(), oauth.generateRandomState(), oauth.generateRandomNonce()];
    const address = new URL((await this.#discover()).authorization_endpoint!);
    if (!/^https?:$/.test(address.protocol)) throw new Error('The provider names no page for signing in');
    const query = {
      ...parameters,
      // The provider still knows who has signed out here, and would let the next person in under that name.
      ...(localStorage.getItem(this.#keyOf('left')) && { prompt: `login ${parameters?.prompt?.includes('consent') ? 'consent' : ''}`.trim() }),
      response_type: 'code', client_id: clientId, redirect_uri: redirectUri, scope, state, nonce,
      code_challenge: await oauth.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256',
    };
    for (const [name, value] of Object.entries(query)) address.searchParams.set(name, value);
    this.#write('begun', { verifier, state, nonce, redirectUri, page: location.href });
    location.assign(address);
  }

  /** Call this when the page loads. It ends a sign-in that has come back from the provider, and says whether somebody is signed in. */
  async resume(): Promise<boolean> {
    const [begun, address] = [this.#read<Begun>('begun'), new URL(location.href)];
    if (begun?.state === address.searchParams.get('state')) {
      this.#write('begun', undefined);
      history.replaceState(history.state, '', begun.page);
      await this.#redeem(begun, address).catch(explained);
    }
    return this.#keptUser !== undefined || await this.token() !== undefined;
  }

  /** The access token, renewed in the last quarter of its life or if it is the `refused` one. Undefined: the person must sign in. */
  async token(refused?: string): Promise<string | undefined> {
    const tokens = this.#read<Tokens>('tokens');
    if (!tokens) return undefined;
    const isSpent = tokens.access === refused || Date.now() >= tokens.endsAt;
    if (tokens.refresh && (isSpent || Date.now() >= tokens.renewAt)) {
      // All callers share one renewal, because a provider may take each refresh token only once.
      this.#renewal ??= this.#renewAlone(tokens).finally(() => this.#renewal = undefined);
      if (isSpent) await this.#renewal;
      else this.#renewal.catch(() => undefined);
    }
    const now = this.#read<Tokens>('tokens');
    if (isSpent && now?.access === tokens.access && !now.refresh) this.#write('tokens', undefined);
    return this.#read<Tokens>('tokens')?.access;
  }

  /**
   * Ends the live queries and calls of this sign-in, forgets its tokens, and revokes the refresh token. The next sign-in asks who is there.
   * It also removes the person's offline store. While writes are waiting there, it throws an error with the status 409, and does nothing.
   */
  signOut(options: SignOutOptions = {}): void {
    removeStores(this.user, options);
    if (this.#source) storage()?.removeItem(`harper.kept ${this.#source}`);
    const tokens = this.#read<Tokens>('tokens');
    localStorage.setItem(this.#keyOf('left'), 'true');
    this.#end();
    if (!tokens) return;
    this.#copies.tell({ secret: secretOf(tokens) });
    this.#revoke(tokens);
  }

  #end(): void {
    const key = this.#keyOf('tokens'), ending = signOuts.get(key);
    this.#write('tokens', undefined);
    this.#keptUser = undefined;
    signOuts.delete(key);
    ending?.abort();
  }

  /** The sign-out holds also if the provider does not hear of it. */
  #revoke({ refresh, revokeUrl }: Tokens): void {
    if (!refresh || !revokeUrl) return;
    const body = new URLSearchParams({ token: refresh, token_type_hint: 'refresh_token', client_id: this.#settings.clientId });
    fetch(revokeUrl, { method: 'POST', body, credentials: 'omit', redirect: 'error', keepalive: true }).catch(() => undefined);
  }

  #follow({ secret, next }: Change<Tokens>): void {
    const tokens = this.#read<Tokens>('tokens');
    if (!tokens || secretOf(tokens) !== secret) return;
    if (next) this.#write('tokens', next);
    else this.#end();
  }

  #claims(read: (json: string) => object): Record<string, unknown> | undefined {
    const tokens = this.#read<Tokens>('tokens');
    return tokens && { ...claimsOf(tokens.identity, read), ...claimsOf(tokens.access, read) };
  }

  async #redeem({ state, nonce, redirectUri, verifier }: Begun, address: URL): Promise<void> {
    const [signedOut, server] = [this.signedOut, await this.#discover()];
    const code = oauth.validateAuthResponse(server, this.#client, address, state);
    const answer = await oauth.authorizationCodeGrantRequest(server, this.#client, oauth.None(), code, redirectUri, verifier, this.#options());
    const granted = await oauth.processAuthorizationCodeResponse(server, this.#client, answer, { expectedNonce: nonce });
    const tokens = { ...tokensOf(granted, server), scope: granted.scope ?? this.#settings.scope };
    if (signedOut.aborted) return this.#revoke(tokens);
    this.#write('tokens', tokens);
    localStorage.removeItem(this.#keyOf('left'));
  }

  async #renewAlone(before: Tokens): Promise<void> {
    const hash = (await oauth.calculatePKCECodeChallenge(before.refresh!)).slice(0, 16);
    await this.#copies.alone(hash, async () => {
      // Meanwhile another tab may have renewed, or the person may have signed out.
      if (!this.#holds(before)) return;
      const { signedOut } = this;
      const next = this.#copies.isReplaced(hash) ? undefined : await this.#renew(before).catch(failure => this.#postpone(before, failure));
      if (next && signedOut.aborted) return this.#revoke(next);
      // Without a renewal the access token is still good until its end.
      if (this.#holds(before)) this.#write('tokens', next ?? { ...before, refresh: undefined });
      if (!next) return;
      this.#copies.tell({ secret: secretOf(before), next });
      if (next.refresh !== before.refresh) this.#copies.noteReplaced(hash);
    });
  }

  /** Undefined: the provider refuses. */
  async #renew(before: Tokens): Promise<Tokens | undefined> {
    try {
      const server = await this.#discover();
      const answer = await oauth.refreshTokenGrantRequest(server, this.#client, oauth.None(), before.refresh!, this.#options(before.scope));
      return tokensOf(await oauth.processRefreshTokenResponse(server, this.#client, answer), server, before);
    } catch (failure) {
      if (!(failure instanceof oauth.ResponseBodyError) || failure.status === 429) throw failure;
      // Entra ID demands the scope in a renewal. Another provider may take none.
      const mindsScope = before.scope && (failure.error === 'invalid_scope' || failure.error === 'invalid_request');
      return mindsScope ? this.#renew({ ...before, scope: undefined }) : undefined;
    }
  }

  /** Only the provider's refusal ends the renewals. Its absence does not. */
  #postpone(before: Tokens, failure: unknown): never {
    if (this.#holds(before)) this.#write('tokens', { ...before, renewAt: Date.now() + pauseAfterFailureMs });
    throw failure;
  }

  #holds({ access, refresh }: Tokens): boolean {
    const now = this.#read<Tokens>('tokens');
    return now?.access === access && now.refresh === refresh;
  }

  async #discover(): Promise<oauth.AuthorizationServer> {
    const issuer = new URL(this.#settings.issuer);
    return this.#server ??= await oauth.processDiscoveryResponse(issuer, await oauth.discoveryRequest(issuer, this.#options()));
  }

  #options(scope?: string): oauth.TokenEndpointRequestOptions & oauth.DiscoveryRequestOptions {
    const { issuer, parameters: { resource } = {} } = this.#settings;
    return {
      signal: AbortSignal.timeout(deadlineMs),
      additionalParameters: { ...(resource && { resource }), ...(scope && { scope }) },
      [oauth.allowInsecureRequests]: issuer.startsWith('http:'),
    };
  }

  #keyOf(name: string): string {
    return `harper.${name} ${this.#settings.issuer} ${this.#settings.clientId}`;
  }

  #read<T>(name: 'begun' | 'tokens'): T | undefined {
    return JSON.parse(sessionStorage.getItem(this.#keyOf(name)) ?? 'null') ?? undefined;
  }

  #write(name: 'begun' | 'tokens', value: Begun | Tokens | undefined): void {
    if (value) sessionStorage.setItem(this.#keyOf(name), JSON.stringify(value));
    else sessionStorage.removeItem(this.#keyOf(name));
  }
}

/** Undefined: nobody who has signed in by this node has an offline store. */
function keptAt(address: string): { settings: ProviderSettings; user: string } | undefined {
  const kept = JSON.parse(storage()?.getItem(`harper.kept ${address}`) ?? 'null');
  return storesOf(kept?.user).length > 0 ? kept : undefined;
}

/** A balancer may hand a request to a node that it does not yet know to be lost. */
async function fetchPatiently(address: string): Promise<Response> {
  const ask = () => fetch(address, { credentials: 'omit', signal: AbortSignal.timeout(deadlineMs) });
  for (const pauseMs of [100, 300, 900]) {
    const answer = await ask().catch(() => undefined);
    if (answer && answer.status < 500) return answer;
    await new Promise(resolve => setTimeout(resolve, pauseMs));
  }
  return ask();
}

/** What a tab and its copies have in common. */
const secretOf = ({ refresh, access }: Tokens): string => refresh ?? access;

function tokensOf(answer: oauth.TokenEndpointResponse, { issuer, revocation_endpoint: url }: oauth.AuthorizationServer, before?: Tokens): Tokens {
  const lifeMs = (answer.expires_in ?? 3600) * 1000;
  return {
    access: answer.access_token, refresh: answer.refresh_token ?? before?.refresh, identity: answer.id_token ?? before?.identity,
    renewAt: Date.now() + lifeMs * 0.75, endsAt: Date.now() + lifeMs,
    scope: before?.scope, revokeUrl: url?.startsWith('https:') || issuer.startsWith('http:') ? url : undefined,
  };
}

function claimsOf(token: string | undefined, read: (json: string) => object): object {
  try {
    const bytes = atob(token!.split('.')[1]!.replaceAll('-', '+').replaceAll('_', '/'));
    return read(new TextDecoder().decode(Uint8Array.from(bytes, letter => letter.charCodeAt(0))));
  } catch {
    return {};
  }
}

function explained(failure: Error & { error?: string; error_description?: string }): never {
  throw new Error(`The sign-in has failed: ${failure.error_description ?? failure.error ?? failure.message}`, { cause: failure });
}
