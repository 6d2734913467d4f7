// Real node processes on loopback addresses, with TLS between them.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

export const admin = { username: 'admin', password: 'Abc1234!' };
export const deadlineMs = 120_000;
export const folder = mkdtempSync(`${tmpdir()}/harper-`);
export const airports = resolve('../Harper.Host/Demo/airports.csv');

const program = process.env.HARPER_DLL ?? resolve('../Harper.Host/bin/Release/net11.0/harper.dll');
const children = [];
process.on('exit', () => {
  killNodes();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

/** Repeats a check until it throws nothing. The pauses grow, because each look takes processor time from the nodes. */
export async function eventually(check) {
  for (const start = Date.now(); ; await pause(Math.min(500, 50 + (Date.now() - start) / 5))) {
    try {
      return await check();
    } catch (failure) {
      if (Date.now() > start + deadlineMs) throw failure;
    }
  }
}

export async function startNode(address, name = address, environment = {}) {
  const [root, url] = [`${folder}/${name}`, `http://${address}:9925/`];
  // The keys that a node would make for itself are longer, and take seconds.
  mkdirSync(`${root}/keys`, { recursive: true });
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const files = {
    'privateKey.pem': privateKey.export({ type: 'pkcs8', format: 'pem' }),
    '.jwtPrivate.key': privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: admin.password }),
    '.jwtPublic.key': publicKey.export({ type: 'spki', format: 'pem' }),
    '.jwtPass': admin.password,
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(`${root}/keys/${file}`, text, { mode: 0o600 });
  const env = {
    ...process.env, ROOTPATH: root, NODE_HOSTNAME: name, HDB_ADMIN_USERNAME: admin.username, HDB_ADMIN_PASSWORD: admin.password,
    OPERATIONSAPI_NETWORK_PORT: `${address}:9925`, HTTP_PORT: `${address}:9926`, REPLICATION_SECUREPORT: `${address}:9933`, ...environment,
  };
  let child;
  const node = {
    name, url,
    /** Sends and returns JSON as text, which keeps all digits. */
    async send(body) {
      const headers = { 'content-type': 'application/json', authorization: `Basic ${btoa(`${admin.username}:${admin.password}`)}` };
      const answer = await fetch(url, { method: 'POST', headers, body, signal: AbortSignal.timeout(deadlineMs) });
      const text = await answer.text();
      assert.ok(answer.ok, `${body.slice(0, 200)}: ${text}`);
      return text;
    },
    call: async (operation, fields) => JSON.parse(await node.send(JSON.stringify({ operation, ...fields }))),
    /** A busy node asks its caller to try again. */
    join: other => eventually(() => node.call('add_node', { hostname: other.name, verify_tls: false, authorization: admin })),
    kill: async () => child.kill('SIGKILL') && once(child, 'exit'),
    async start() {
      children.push(child = spawn('dotnet', [program], { env, stdio: ['ignore', 'ignore', 'inherit'] }));
      await eventually(() => node.call('user_info'));
      return node;
    },
  };
  return node.start();
}

export const killNodes = () => children.forEach(child => child.kill('SIGKILL'));
