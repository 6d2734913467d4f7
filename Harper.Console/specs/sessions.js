// An open transaction holds up a migration and a writer, and the operator ends it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { desktop, openBrowser, phone } from './browser.js';
import { admin, killNodes, startNode } from './nodes.js';

const address = `${process.env.PREFIX ?? '127.16.3'}.9`;
const [tab, node] = await Promise.all([openBrowser(), startNode(address, undefined, { POSTGRES_PORT: `${address}:5432` })]);
const { page, role, press, see, row, visit, audit } = tab;
const clients = [];

/** The session stays open until the returned function is called, which gives all its output. */
function connect(statements) {
  const client = spawn('psql', ['-X', '-h', address, '-p', '5432', '-U', admin.username, 'data'], { env: { ...process.env, PGPASSWORD: admin.password } });
  const output = Promise.all([text(client.stdout), text(client.stderr)]);
  clients.push(client);
  client.stdin.write(`${statements};\n`);
  return async () => {
    client.stdin.end();
    return (await output).join('');
  };
}

after(async () => {
  for (const client of clients) client.kill();
  killNodes();
  await tab.browser.close();
});

test('the session that blocks others should be shown first, and ending it should free them', async () => {
  await page.goto(node.url);
  await tab.signIn();
  await visit('Sessions and locks');
  await see('No sessions');
  assert.match(await connect('CREATE TABLE seat (id int PRIMARY KEY, guest text); INSERT INTO seat VALUES (1)')(), /INSERT 0 1/);

  connect("BEGIN; UPDATE seat SET guest = 'Ann' WHERE id = 1");
  await row('Locks', /Held.*RowExclusiveLock.*data.seat/).waitFor();
  const migration = connect('ALTER TABLE seat ADD price int');
  await row('Locks', /Waiting.*AccessExclusiveLock/).waitFor();
  const writer = connect('DELETE FROM seat');
  const first = row('Sessions', 'psql');
  await see('Idle in transaction', first);
  await see(`Waits for ${await first.locator('strong').first().innerText()}`, row('Sessions', 'ALTER TABLE'));
  await see('Waiting for a lock', row('Sessions', 'DELETE FROM'));
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await audit();
  }

  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/sessions.png` });
  await press('Stop', row('Sessions', 'DELETE FROM'));
  await press('Stop the statement', role('dialog'));
  assert.match(await writer(), /canceling statement/);
  await press('End', first);
  await press('End the session', role('dialog'));
  assert.equal(await migration(), 'ALTER TABLE\n');
  await see('No locks');
  assert.deepEqual(await node.call('sql', { sql: 'SELECT id, guest FROM data.seat' }), [{ id: 1, guest: null }]);
  assert.deepEqual(tab.faults, []);
});
