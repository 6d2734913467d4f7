// One node with the application, an nginx in front of it, and a phone.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { eventually, folder, killNodes, startNode } from '../../../specs/nodes.js';
import { save } from '../guide.js';
import { faults, password, Profile } from '../profile.js';

const host = `${process.env.PREFIX}.2`, front = `${process.env.PREFIX}.1:9926`;
export const mostBodyBytes = 100_000;

/** What nginx can answer in place of the node. With 444 it closes the connection. */
export const outages = [444, 400, 401, 403, 404, 409, 502, 503, 200];

cpSync('client/specs/field/schema.graphql', `${folder}/field/schema.graphql`);
const rights = ['Site', 'Inspection', 'Photo', 'Box', 'Item'].map(table => `    ${table}: { read: true, insert: true, update: true, delete: true }\n`);
save('field/roles.yaml', `person:\n  data:\n${rights.join('')}`);
cpSync('../Harper.Host/Development/Templates/bundle', `${folder}/nginx/app/current`, { recursive: true });
cpSync('client/specs/field/c732892a/bundle', `${folder}/nginx/app/released`, { recursive: true });
save('nginx/app/index.html', '<!doctype html><title>Inspections</title>');
mkdirSync(`${folder}/nginx/outage`);
save('nginx/nginx.conf', `
  daemon off; master_process off; pid nginx.pid; error_log error.log;
  events {}
  http {
    ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(kind => `${kind}_temp_path temp;`).join(' ')}
    log_format short '$status $request_uri';
    access_log access.log short;
    types { text/javascript js; }
    default_type text/html;
    server {
      listen ${front};
      root ${folder}/nginx;
      client_max_body_size ${mostBodyBytes};
      proxy_http_version 1.1;
      proxy_buffering off;
      location /app/ {}
      location /unlimited/ { client_max_body_size 0; proxy_pass http://${host}:9926/; }
      location / {
        ${outages.map(status => `if (-f $document_root/outage/${status}) { return ${status} ${status === 200 ? '"<h1>Maintenance</h1>"' : ''}; }`).join('\n')}
        proxy_pass http://${host}:9926;
      }
    }
  }`);

let nginx;
process.on('exit', () => nginx?.kill('SIGKILL'));

/** Restarts nginx, which breaks all connections. Without a status it passes requests on again. */
export async function outage(status) {
  if (nginx) await new Promise(resolve => nginx.once('exit', resolve).kill('SIGKILL'));
  for (const one of outages) rmSync(`${folder}/nginx/outage/${one}`, { force: true });
  if (status) save(`nginx/outage/${status}`, '');
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  nginx = spawn('nginx', ['-p', `${folder}/nginx`, '-e', 'error.log', '-c', 'nginx.conf'], { env, stdio: ['ignore', 'ignore', 'inherit'] });
  nginx.unref();
  await eventually(async () => assert.ok((await fetch(`http://${front}/app/`, { method: 'HEAD' })).ok));
}

export const node = await startNode(host, host, { AUTHENTICATION_SIGNUP_ROLE: 'person' });
await node.call('deploy_component', { package: `${folder}/field` });
await outage();

export const phone = new Profile('Ann', { url: `http://${front}/app/` }, 0);
await phone.start();
await phone.page.evaluate(async secret => {
  const { PasswordLogin } = await import('./current/index.js');
  await (await PasswordLogin.of()).signUp('ann', secret);
}, password);

export async function stop() {
  killNodes();
  await phone.context.close();
}

/** Gives the page `app`. `app.shown` has the latest rows of each of the live queries, which are pairs of a table and a query by name. */
export function openApp(queries, { page = phone.page, version = 'current', offline } = {}) {
  return page.evaluate(async given => {
    window.app?.harper.close();
    const client = await import(`./${given.version}/index.js`), login = await client.PasswordLogin.of();
    const shown = {}, uploads = [], reported = [];
    const onStatus = ({ upload }) => upload && uploads.push(upload), onRefused = ({ id }) => void reported.push(id);
    const harper = client.connect({ auth: login, offline: { ...given.offline, onStatus, onRefused } });
    for (const [name, [table, query]] of Object.entries(given.queries)) harper.table(table).live(query, rows => shown[name] = rows);
    const photo = (id, size) => new File([Uint8Array.from({ length: size }, (_, at) => at % 251)], `${id} (ü).jpg`, { type: 'image/jpeg' });
    window.app = { ...client, login, harper, shown, uploads, reported, photo, table: harper.table, device: await harper.device };
  }, { queries, version, offline });
}

/** Runs a function in the page, with `app` and one argument. */
export async function inPage(work, argument, page = phone.page) {
  await page.evaluate(given => void (window.argument = given), argument);
  return page.evaluate(`(${work})(window.app, window.argument)`);
}

export const until = (look, expected, page) => eventually(async () => assert.deepEqual(await inPage(look, undefined, page), expected));

export async function goOffline(status = 444) {
  await outage(status);
  await inPage(({ table }) => table('Site').getVersioned('any').catch(() => undefined));
  await until(({ device }) => device.status.isOnline, false);
}

export async function goOnline() {
  await outage();
  await phone.page.evaluate(() => dispatchEvent(new Event('online')));
  await until(({ device: { status } }) => [status.isOnline, status.waiting, status.problem?.message], [true, 0, undefined]);
}

/** Waits until the store has these many whole results, and the schemas of their tables. */
export const isStored = (count, tables) => eventually(async () => {
  const [, heads, , [state]] = JSON.parse(await phone.stored(['heads', 'state']));
  assert.ok(heads.filter(head => head.place).length >= count && tables.every(table => state.tables[table]));
});

let hasFailed = false;

/** A step builds on those before it, so it is skipped after a failure. */
export const step = (name, body) => test(name, async context => {
  if (hasFailed) return context.skip();
  hasFailed = true;
  await body(context);
  assert.deepEqual(faults, []);
  hasFailed = false;
});
