// The npm package oidc-provider on a loopback address, with a page to sign in at, and with handles for specs below /spec/.
//   node provider.mjs FOLDER_OF_INSTALL_SH http://127.0.0.9:9400
// It prints a line once it listens, and ends with its standard input.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [installation, issuer] = process.argv.slice(2);
const { default: Provider } = await import(`${installation}/node_modules/oidc-provider/lib/index.js`);
const { default: MemoryAdapter } = await import(`${installation}/node_modules/oidc-provider/lib/adapters/memory_adapter.js`);

const audience = 'urn:harper';
const people = { alice: { org: 'a', roles: ['customer'] }, bob: { org: 'b', roles: ['customer'] }, root: { roles: ['admin'] } };
const state = { seconds: 3600, isAway: false, keyFetches: 0 };
const isLoopback = url => /^127(\.\d+){3}$/.test(new URL(url).hostname);
const page = body => `<!doctype html><html lang="en"><title>Provider</title>${body}</html>`;

function newKey(alg) {
  const { privateKey } = alg === 'ES256' ? generateKeyPairSync('ec', { namedCurve: 'P-256' }) : generateKeyPairSync('rsa', { modulusLength: 2048 });
  return { ...privateKey.export({ format: 'jwk' }), kid: randomUUID(), alg, use: 'sig' };
}

let keys = [newKey('RS256')];
const resourceServer = () => ({ scope: '', audience, accessTokenFormat: 'jwt', jwt: { sign: { alg: keys[0].alg, kid: keys[0].kid } } });

// All instances share one store, so people stay signed in when the keys change. The package's own pages are replaced, because they load fonts from afar.
function newProvider() {
  const made = new Provider(issuer, {
    adapter: name => new MemoryAdapter(name),
    jwks: { keys },
    cookies: { keys: ['only for specs'] },
    clients: [{
      client_id: 'browser', token_endpoint_auth_method: 'none', grant_types: ['authorization_code', 'refresh_token'], redirect_uris: [issuer],
      id_token_signed_response_alg: keys[0].alg,
    }],
    clientBasedCORS: (_, origin) => isLoopback(origin),
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
    extraTokenClaims: (_, token) => people[token.accountId],
    formats: { customizers: { jwt: (_, token, { payload }) => Object.assign(payload, token.wished) } },
    issueRefreshToken: () => true,
    ttl: { AccessToken: () => state.seconds, IdToken: 3600, RefreshToken: 3600, Interaction: 3600, Session: 3600, Grant: 3600 },
    renderError: (context, error) => { context.body = error; },
    features: {
      devInteractions: { enabled: false },
      revocation: { enabled: true },
      resourceIndicators: { defaultResource: () => audience, useGrantedResource: () => true, getResourceServerInfo: resourceServer },
      rpInitiatedLogout: {
        logoutSource: (context, form) => { context.body = page(`${form}<button form="op.logoutForm" name="logout" value="yes">Sign out</button>`); },
        postLogoutSuccessSource: context => { context.body = page('Signed out'); },
      },
    },
  });
  Object.assign(made.Client.prototype, { redirectUriAllowed: isLoopback, postLogoutRedirectUriAllowed: isLoopback });
  return made.on('server_error', (_, error) => console.error(error));
}

let provider = newProvider();

/** Any name may sign in, and consents to everything. */
async function interact(request, response) {
  const { prompt, params, session } = await provider.interactionDetails(request, response);
  const accountId = prompt.name === 'login' ? new URLSearchParams(await text(request)).get('login') : session.accountId;
  if (!accountId) {
    const form = '<form method="post"><label>Name <input name="login"></label><button type="submit">Continue</button></form>';
    return response.setHeader('content-type', 'text/html').end(page(form));
  }
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const handles = {
  async token({ sub, claims, seconds }) {
    const client = await provider.Client.find('browser');
    const token = new provider.AccessToken({ accountId: sub, client, expiresIn: seconds, resourceServer: resourceServer() });
    return Object.assign(token, { wished: claims }).save();
  },
  rotate({ withdraw, alg = 'RS256' }) {
    keys = [newKey(alg), ...(withdraw ? [] : keys)];
    provider = newProvider();
    return keys[0].kid;
  },
  set: changes => JSON.stringify(Object.assign(state, changes)),
};

async function answer(request, response) {
  const [, first, second] = request.url.split('/');
  if (first === 'spec') return response.end(await handles[second](JSON.parse(await text(request))));
  if (state.isAway) return request.socket.destroy();
  if (first === 'jwks') state.keyFetches++;
  return first === 'interaction' ? interact(request, response) : provider.callback()(request, response);
}

const { hostname, port } = new URL(issuer);
createServer((request, response) => answer(request, response).catch(error => response.writeHead(500).end(error.stack)))
  .listen(Number(port), hostname, () => console.log('listening'));
process.stdin.resume().on('end', () => process.exit());
