// Signs people in at an OpenID provider, with the authorization code and PKCE. The browser keeps all of it, so the way back may lead to any node.
import * as oauth from 'oauth4webapi';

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
interface Tokens { access: string; refresh?: string; identity?: string; renewAt: number; endsAt: number }

const deadlineMs = 10_000, pauseAfterFailureMs = 5000;

/** The sign-in of one tab. Its tokens lie in `sessionStorage`. Pass it to `connect` as `auth`. */
export class ProviderLogin {
  readonly #settings: ProviderSettings;
  readonly #client: oauth.Client;
  #server?: oauth.AuthorizationServer;
  #renewal?: Promise<void>;

  constructor(settings: ProviderSettings) {
    this.#settings = settings;
    // The nodes judge the age of a token. The clock of a person's device may be hours off.
    this.#client = { client_id: settings.clientId, [oauth.clockTolerance]: 86_400 };
  }

  /** Asks a node for its provider. Undefined: it has none at which people sign in. */
  static async of(node: string = location.origin, own: Partial<ProviderSettings> = {}): Promise<ProviderLogin | undefined> {
    const address = `${node.replace(/\/$/, '')}/.well-known/harper-sign-in`;
    const answer = await fetchPatiently(address);
    if (!answer.ok && answer.status !== 404) throw new Error(`${address} answered ${answer.status}`);
    const settings: ProviderSettings = { ...(answer.ok && await answer.json()), ...own };
    return settings.issuer && settings.clientId ? new ProviderLogin(settings) : undefined;
  }

  /** What the provider says of the person. It is for showing: only the nodes check it. */
  get claims(): Record<string, unknown> | undefined {
    const tokens = this.#read<Tokens>('tokens');
    return tokens && { ...claimsOf(tokens.identity), ...claimsOf(tokens.access) };
  }

  /** The name that rules know as `$user`. */
  get user(): string | undefined {
    return this.claims?.[this.#settings.userClaim ?? 'sub']?.toString();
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
    return await this.token() !== undefined;
  }

  /** The access token, renewed in the last quarter of its life or if it is the `refused` one. Undefined: the person must sign in. */
  async token(refused?: string): Promise<string | undefined> {
    const tokens = this.#read<Tokens>('tokens');
    if (!tokens) return undefined;
    const isSpent = tokens.access === refused || Date.now() >= tokens.endsAt;
    if (tokens.refresh && (isSpent || Date.now() >= tokens.renewAt)) {
      // All callers share one renewal, because a provider may take each refresh token only once.
      this.#renewal ??= this.#renew(tokens).finally(() => this.#renewal = undefined);
      if (isSpent) await this.#renewal;
      else this.#renewal.catch(() => undefined);
    } else if (isSpent) {
      this.#write('tokens', undefined);
    }
    return this.#read<Tokens>('tokens')?.access;
  }

  /** Forgets the tokens of this tab. The next sign-in asks who is there. */
  signOut(): void {
    this.#write('tokens', undefined);
    localStorage.setItem(this.#keyOf('left'), 'true');
  }

  async #redeem({ state, nonce, redirectUri, verifier }: Begun, address: URL): Promise<void> {
    const server = await this.#discover();
    const code = oauth.validateAuthResponse(server, this.#client, address, state);
    const answer = await oauth.authorizationCodeGrantRequest(server, this.#client, oauth.None(), code, redirectUri, verifier, this.#options());
    this.#write('tokens', tokensOf(await oauth.processAuthorizationCodeResponse(server, this.#client, answer, { expectedNonce: nonce })));
    localStorage.removeItem(this.#keyOf('left'));
  }

  async #renew(before: Tokens): Promise<void> {
    let next: Tokens | undefined;
    try {
      const server = await this.#discover();
      const answer = await oauth.refreshTokenGrantRequest(server, this.#client, oauth.None(), before.refresh!, this.#options());
      next = tokensOf(await oauth.processRefreshTokenResponse(server, this.#client, answer), before);
    } catch (failure) {
      // Only the provider's refusal ends a sign-in. Its absence does not.
      if (failure instanceof oauth.ResponseBodyError && failure.status !== 429) return;
      next = { ...before, renewAt: Date.now() + pauseAfterFailureMs };
      throw failure;
    } finally {
      // The person may have signed out meanwhile.
      if (this.#read<Tokens>('tokens')?.access === before.access) this.#write('tokens', next);
    }
  }

  async #discover(): Promise<oauth.AuthorizationServer> {
    const issuer = new URL(this.#settings.issuer);
    return this.#server ??= await oauth.processDiscoveryResponse(issuer, await oauth.discoveryRequest(issuer, this.#options()));
  }

  #options(): oauth.TokenEndpointRequestOptions & oauth.DiscoveryRequestOptions {
    const { issuer, parameters: { resource } = {} } = this.#settings;
    return {
      signal: AbortSignal.timeout(deadlineMs), additionalParameters: resource ? { resource } : {}, [oauth.allowInsecureRequests]: issuer.startsWith('http:'),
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

function tokensOf(answer: oauth.TokenEndpointResponse, before?: Tokens): Tokens {
  const lifeMs = (answer.expires_in ?? 3600) * 1000;
  return {
    access: answer.access_token, refresh: answer.refresh_token ?? before?.refresh, identity: answer.id_token ?? before?.identity,
    renewAt: Date.now() + lifeMs * 0.75, endsAt: Date.now() + lifeMs,
  };
}

function claimsOf(token: string | undefined): object {
  try {
    const bytes = atob(token!.split('.')[1]!.replaceAll('-', '+').replaceAll('_', '/'));
    return JSON.parse(new TextDecoder().decode(Uint8Array.from(bytes, letter => letter.charCodeAt(0))));
  } catch {
    return {};
  }
}

function explained(failure: Error & { error?: string; error_description?: string }): never {
  throw new Error(`The sign-in has failed: ${failure.error_description ?? failure.error ?? failure.message}`, { cause: failure });
}
