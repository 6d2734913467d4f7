// The console's page of people, and the files of records, against one node.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, test } from 'node:test';
import { openBrowser } from './browser.js';
import { eventually, killNodes, startNode } from './nodes.js';
import { checkWidths } from './widths.js';

const host = `${process.env.PREFIX}.2`, ann = '@ann@example.org';
const [tab, node] = await Promise.all([openBrowser(), startNode(host, host, { AUTHENTICATION_SIGNUP_ROLE: 'person' })]);
const { page, press, role, row, see, visit } = tab;
const closed = () => page.locator('dialog').first().waitFor({ state: 'detached' });

/** @type {(call: string, name: string, password: string) => Promise<number>} */
const statusOf = async (call, name, password) => (await fetch(`http://${host}:9926/.well-known/harper-people/${call}`, {
  method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ name, password }),
})).status;

afterEach(() => assert.deepEqual(tab.faults, []));
after(async () => {
  killNodes();
  await tab.browser.close();
});

test('people should be listed, counted, and given a role and a password', async () => {
  for (const name of ['person', 'supervisor']) await node.call('add_role', { role: name, permission: { super_user: false } });
  for (const name of [ann, 'Zoë']) await eventually(async () => assert.notEqual(await statusOf('sign-up', name, 'a long password'), 503));
  await page.goto(node.url);
  await tab.signIn();
  await visit('People');
  await press(`Change the role of ${ann}`);
  await role('dialog').locator('select').selectOption('supervisor');
  await press('Change the role');
  await closed();
  await see('supervisor', row('People', ann));
  await checkWidths(tab, 'console-people');

  await press('Reset password of @zoë');
  await page.getByLabel('New password').fill('password');
  await press('Set the password');
  await see('too common', role('dialog'));
  await checkWidths(tab, 'console-password');
  await page.getByLabel('New password').fill('from the operator');
  await press('Set the password');
  await closed();
  assert.equal(await statusOf('sign-in', 'Zoë', 'from the operator'), 200);

  const records = Array.from({ length: 60 }, (_, index) => ({ id: `@guest${index}`, created: 1, changed: 1, password: 'none' }));
  await node.call('insert', { database: 'hdb_access', table: 'person', records });
  await visit('Users and roles');
  await see('1 person', row('Roles', 'supervisor'));
  await see('61 people', role('table', 'Roles'));
  await press('Remove the role supervisor');
  await press('Remove the role');
  await see('people have it', role('dialog'));
  await press('Cancel');
  await press('Edit the role supervisor');
  await see('No table is here');
  await press('Cancel');

  await visit('People');
  await press('Next page');
  await row('People', '@zoë').waitFor();
  await tab.fill('Name starts with', 'ANN@');
  await press(`Remove ${ann}`);
  await tab.fill(`Type ${ann} to confirm`, ann);
  await press('Remove the person');
  await see('Nobody was found');
});

test('a file should be uploaded, previewed and downloaded whole, and a page should stay text', async () => {
  await node.call('create_table', { table: 'Photo', primary_key: 'id', attributes: [{ name: 'id', type: 'ID' }, { name: 'picture', type: 'Blob' }] });
  const icon = readFileSync('../Harper.Host/Development/Templates/teams/web/icon-512.png');
  const picture = { name: 'Cat 100%.png', mimeType: 'image/png', buffer: Buffer.concat([icon, Buffer.alloc(1_500_000, 'several pieces')]) };
  const field = role('group', 'File in picture');
  await page.goto(`${node.url}#/data?database=data&table=Photo`);
  await press('New record');
  await tab.fill('id', 'cat');
  await field.locator('input').setInputFiles(picture);
  await press('Save');
  await closed();
  await see('Cat 100%.png 1.5 MB', role('table', 'Records'));

  await press('cat');
  await eventually(async () => assert.equal(await field.locator('img').evaluate(image => image.naturalWidth), 512));
  await checkWidths(tab, 'console-file');
  const [download] = await Promise.all([page.waitForEvent('download'), press('Download')]);
  assert.equal(download.suggestedFilename(), picture.name);
  assert.ok(readFileSync(await download.path()).equals(picture.buffer));

  await field.locator('input').setInputFiles({ name: 'page.html', mimeType: 'text/html', buffer: Buffer.from('<b>Text</b>') });
  await press('Save');
  await closed();
  await see('page.html', role('table', 'Records'));
  await press('cat');
  await see('<b>Text</b>', field);
  await page.getByLabel('Type of picture').selectOption('Null');
  await press('Save');
  await closed();
  assert.deepEqual(await node.call('sql', { sql: 'SELECT picture FROM data.Photo' }), [{ picture: null }]);
});
