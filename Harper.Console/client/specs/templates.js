// Both templates of `harper new` in a browser that loses its network, against one node.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { admin, eventually, folder, killNodes, startNode } from '../../specs/nodes.js';
import { checkWidths } from '../../specs/widths.js';
import { save, type } from './guide.js';
import { startGateway } from './network.js';
import { faults, Profile } from './profile.js';

const { PREFIX: prefix } = process.env, host = `${prefix}.2`;
const [node, gateway] = await Promise.all([
  startNode(host, host, { AUTHENTICATION_SIGNUP_ROLE: 'person' }),
  startGateway(`${prefix}.1`),
  type(`harper new plain/todo
    harper new react/todo --template react
    cd react/todo
    npm install --prefer-offline --ignore-scripts --no-fund
    npm run build`, { npm_config_offline: 'false' }),
]);
const target = { CLI_TARGET: node.url, CLI_TARGET_USERNAME: admin.username, CLI_TARGET_PASSWORD: admin.password };
const picture = `${folder}/plain/todo/web/icon-512.png`;
after(killNodes);

/** @param {string} template */
const deploy = async template => assert.doesNotMatch(await type(`harper deploy ${template}/todo 2>&1`, target), /warning/i);

/** @type {(person: Profile, title: string) => Promise<void>} */
const seesPicture = ({ page }, title) => eventually(async () =>
  assert.equal(await page.getByAltText(`Picture of ${title}`).first().evaluate(image => image.naturalWidth), 512));

/** @type {(person: Profile, title: string) => Promise<void>} */
async function addWithPicture(person, title) {
  await person.page.locator('#new-task [type=file]').setInputFiles(picture);
  await person.submit('New task', title);
  await seesPicture(person, title);
}

/** @param {Profile} person */
async function installAndWork(person) {
  await person.enter('Create an account');
  await person.submit('Name of a new team', 'Home');
  await person.see('Nothing to do yet');
  await addWithPicture(person, 'Fence');
  await person.says('');
  await eventually(async () => assert.match(await person.stored(['pages']), /Fence/));
  await eventually(async () => assert.ok(await person.page.evaluate(async () => !!(await navigator.serviceWorker.getRegistration()).active)));
  const session = await person.context.newCDPSession(person.page);
  assert.match((await session.send('Page.getAppManifest')).data, /"name": "todo"/);
  assert.deepEqual((await session.send('Page.getInstallabilityErrors')).installabilityErrors, []);
}

/** @param {Profile} person */
async function outlastProxy(person) {
  gateway.leadTo();
  for (const page of [{ status: 404, type: 'text/html' }, { status: 200, type: 'text/html' }, { status: 200, type: 'text/javascript' }, undefined]) {
    gateway.page = page;
    await person.page.reload();
    await person.sees(['Fence']);
    await seesPicture(person, 'Fence');
  }
}

/** @type {(person: Profile, template: string) => Promise<void>} */
async function correctRefusedWork(person, template) {
  const { page } = person, teamId = new URL(page.url()).hash.slice(1);
  const giveTeamTo = owner => node.call('update', { table: 'Team', records: [{ id: teamId, owner }] });
  await addWithPicture(person, 'Rof');
  await person.submit('New task', 'Milk');
  await person.says('Offline · 2 changes waiting');
  await page.setViewportSize({ width: 390, height: 844 });
  for (const part of ['h1', '#person span', '#state']) assert.ok((await page.locator(part).boundingBox()).height < 32, `${part} has one line`);
  await checkWidths(person, `${template}-offline`);

  await giveTeamTo('@other');
  gateway.leadTo(host);
  await person.says('');
  await giveTeamTo(`@${person.name}`);
  await page.reload();
  await person.see('The new task “Rof” was not saved. You are not allowed');
  await seesPicture(person, 'Fence');
  assert.doesNotMatch(await page.locator('body').innerText(), /condition|[0-9a-f]{8}-/);
  await checkWidths(person, `${template}-refused`);

  const rowOf = title => page.locator('#unsaved li').filter({ hasText: title });
  await person.press('Discard', rowOf('Milk'));
  await rowOf('Milk').waitFor({ state: 'detached' });
  await rowOf('Rof').getByLabel('Corrected title').fill('Roof');
  await person.press('Send again');
  await page.locator('#unsaved').waitFor({ state: 'hidden' });
  await eventually(async () => {
    const tasks = await node.call('search_by_value', { table: 'Task', attribute: 'teamId', value: teamId });
    const { length } = readFileSync(picture);
    assert.deepEqual(tasks.map(task => [task.title, task.picture?.size]).sort(), [['Fence', length], ['Roof', length]]);
  });
  await person.says('');
}

/** @param {Profile} person */
async function receiveNewBuild(person) {
  const source = 'react/todo/src/App.tsx';
  save(source, readFileSync(`${folder}/${source}`, 'utf8').replace('<h1>todo', '<h1>Second build'));
  await type('cd react/todo; node_modules/.bin/vite build');
  await deploy('react');
  await person.page.evaluate(async () => { await (await navigator.serviceWorker.ready).update(); });
  await person.see('A new version is ready');
  gateway.leadTo();
  await person.press('Reload');
  await person.see('Second build');
  await seesPicture(person, 'Fence');
  assert.equal((await person.page.evaluate(() => caches.keys())).length, 1);
  gateway.leadTo(host);
}

for (const [template, name] of [['plain', 'ann@example.org'], ['react', 'bob@example.org']]) {
  test(`the ${template} template should install, outlast a proxy's pages, and keep pictures and refused work`, async context => {
    await deploy(template);
    const person = new Profile(name, gateway, 0);
    gateway.leadTo(host);
    try {
      await person.start();
      await installAndWork(person);
      await outlastProxy(person);
      await correctRefusedWork(person, template);
      if (template === 'react') await receiveNewBuild(person);
      await person.press('Sign out');
      await person.see('Get things done together');
      await checkWidths(person, `${template}-welcome`);
      assert.deepEqual(faults, []);
    } catch (failure) {
      context.diagnostic(`${faults} The page said: ${await person.page?.locator('body').innerText()}`);
      throw failure;
    } finally {
      await person.context?.close();
    }
  });
}
