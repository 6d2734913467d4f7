// One server of HTTP/1.1 that serves the client, and stands in for a node and for a strict provider.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const bundle = '../Harper.Host/Development/Templates/bundle';
const page = `<!doctype html><script type="module">
  import { connect } from './index.js';
  import { ProviderLogin } from './provider.js';
  const login = await ProviderLogin.of();
  await login.resume();
  Object.assign(window, { login, harper: connect({ auth: login }) });
</script>`;

const jwtOf = json => ['{"alg":"RS256"}', json, 'unsigned'].map(part => Buffer.from(part).toString('base64url')).join('.');

/**
 * The provider takes each refresh token once, and its access tokens have a long number as `sub`.
 * `renewals` is 'with scope' as at Entra ID, 'without scope', or 'refused'.
 */
export async function startStandIn(address) {
  const url = `http://${address}:9926`;
  const state = { url, renewals: 'with scope', issued: 0, used: [], revoked: [], streams: new Set(), busy: 0, place: 1, beforeRenewal: undefined };
  const event = () => `data: ${JSON.stringify({ query: 0, type: 'put', id: 1, value: { n: state.place }, event: `${state.place}` })}\n\n`;
  state.write = () => {
    state.place++;
    for (const stream of state.streams) stream.write(event());
  };

  function grant(nonce) {
    const claims = JSON.stringify({ iss: url, aud: 'pages', iat: 1, exp: 4e9, nonce, jti: ++state.issued });
    const [access, identity] = ['12345678901234567891', '"ann"'].map(sub => jwtOf(`{"sub":${sub},${claims.slice(1)}`));
    return { token_type: 'Bearer', access_token: access, id_token: identity, refresh_token: `refresh-${state.issued}`, expires_in: 600, scope: 'api' };
  }

  async function renew(form) {
    await state.beforeRenewal?.();
    if (state.renewals === 'refused') return { error: 'invalid_grant' };
    if (form.get('scope') !== (state.renewals === 'with scope' ? 'api' : null)) return { error: 'invalid_scope' };
    const isSecondUse = state.used.includes(form.get('refresh_token'));
    state.used.push(form.get('refresh_token'));
    return isSecondUse ? { error: 'invalid_grant' } : grant();
  }

  async function answer(request, response) {
    const [{ pathname, searchParams: query }, form] = [new URL(request.url, url), new URLSearchParams(await text(request))];
    const send = (type, body, status = 200) => response.writeHead(status, { 'content-type': type }).end(body);
    const json = value => send('application/json', JSON.stringify(value), value.error ? 400 : 200);
    switch (pathname) {
      case '/': return send('text/html', page);
      case '/index.js': case '/provider.js': return send('text/javascript', readFileSync(bundle + pathname));
      case '/.well-known/harper-sign-in': return json({ issuer: url, clientId: 'pages', scope: 'openid api' });
      case '/.well-known/openid-configuration':
        return json({ issuer: url, authorization_endpoint: `${url}/authorize`, token_endpoint: `${url}/token`, revocation_endpoint: `${url}/revoke` });
      case '/authorize': return response.writeHead(302, { location: `/?code=${query.get('nonce')}&state=${query.get('state')}` }).end();
      case '/token': return json(form.has('code') ? grant(form.get('code')) : await renew(form));
      case '/revoke': return json(state.revoked.push(form.get('token')));
      case '/Content': return send(query.get('type'), Buffer.from(query.get('hex'), 'hex'));
      case '/Busy': return send('text/plain', `${++state.busy}`, 503);
      case '/.well-known/harper-live':
        state.streams.add(response.on('close', () => state.streams.delete(response)));
        return response.writeHead(200, { 'content-type': 'text/event-stream' }).write(event());
      default: return send('text/plain', 'Not found', 404);
    }
  }

  const server = createServer(answer).listen(9926, address);
  await once(server, 'listening');
  state.stop = () => server.close().closeAllConnections();
  return state;
}
