// The application of `harper new` in a browser, against three nodes behind one address. With a folder in SCREENSHOTS, its pages are saved there.
// The manual's picture, docs/images/teams.png, is tasks-1280-light.png.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, test } from 'node:test';
import { openBrowser, tabOf, waitLonger } from '../../specs/browser.js';
import { admin, deadlineMs, eventually, killNodes, startNode } from '../../specs/nodes.js';
import { startBalancer } from './balancer.js';
import { save, type } from './guide.js';

const { PREFIX: prefix, SCREENSHOTS: screenshots } = process.env;
const hosts = [2, 3, 4].map(last => `${prefix}.${last}`), password = 'a long password';
const settingsOf = host => ({ AUTHENTICATION_SIGNUP_ROLE: 'person', MQTT_NETWORK_PORT: `${host}:1883`, POSTGRES_PORT: `${host}:5432` });
const [{ browser, faults }, address, , ...nodes] = await Promise.all([
  openBrowser(), startBalancer(`${prefix}.1`, hosts), type('harper new todo'), ...hosts.map(host => startNode(host, host, settingsOf(host))),
]);
const [ann, bob, eve] = await Promise.all(['Ann', 'Bob', 'Eve'].map(personNamed));
const titles = ['Paint the fence', 'Buy Milk', 'Book a table at the Café Müller'];
const drawing = `<svg xmlns="http://www.w3.org/2000/svg" width="640" height="480"><path d="M0 0h640v480H0z" fill="#9bd4f5"/>
  <circle cx="500" cy="110" r="60" fill="#ffd54a"/><path d="M0 340q320-120 640 0v140H0z" fill="#58a65c"/>
  <path d="M90 230v200m115-200v200m115-200v200m115-200v200m115-200v200M30 290h580M30 380h580" stroke="#fff" stroke-width="36"/></svg>`;
let task;

after(async () => {
  killNodes();
  await browser.close();
});

async function personNamed(name) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 720 }, deviceScaleFactor: screenshots ? 2 : 1 });
  context.setDefaultTimeout(deadlineMs);
  await waitLonger(context);
  const tab = tabOf(browser, await context.newPage(), faults), { page, fill, press } = tab;
  return {
    ...tab, name,
    picture: page.getByAltText('Picture of Paint').first(),
    sees: wanted => eventually(async () => assert.deepEqual(await page.locator('#tasks b').allTextContents(), wanted)),
    token: () => page.evaluate(async () => (await (await import('./harper/index.js')).PasswordLogin.of()).token()),
    async submit(label, text) {
      await fill(label, text);
      await page.keyboard.press('Enter');
      await page.locator('form[aria-busy]').waitFor({ state: 'detached' });
    },
    async enter(button, own = password) {
      await fill('Name', name);
      await fill('Password', own);
      await press(button);
    },
  };
}

async function shoot({ page }, name) {
  if (!screenshots) return;
  for (const [width, height, colorScheme] of [[390, 844, 'dark'], [390, 844, 'light'], [1280, 480, 'dark'], [1280, 480, 'light']]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: `${screenshots}/${name}-${width}-${colorScheme}.png`, fullPage: true });
  }
}

let hasFailed = false;
const step = (name, body) => test(name, async context => {
  if (hasFailed) return context.skip();
  try {
    await body();
    assert.deepEqual(faults, []);
  } catch (failure) {
    hasFailed = true;
    for (const { page, name } of [ann, bob, eve]) context.diagnostic(`${faults} ${name} saw: ${await page.locator('body').innerText()}`);
    throw failure;
  }
});

const ask = (token, path, { body, method = body ? 'POST' : 'GET', accept = 'application/json', url = address } = {}) => fetch(url + path, {
  method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(deadlineMs),
  headers: { accept, ...(body && { 'content-type': 'application/json' }), ...(token && { authorization: `Bearer ${token}` }) },
});

const linkOf = async person => address + (await (await ask(await person.token(), `/Task/${task.id}.picture?link`)).json()).url;

const run = (program, words, environment) => new Promise(resolve =>
  execFile(program, words, { env: { ...process.env, ...environment }, timeout: deadlineMs }, (_, output, errors) => resolve(output + errors)));

/** Streams and MQTT give records in the order of their keys. So this one, which both callers have, marks the end. */
const last = { id: 'zzz', title: 'The last one' };

async function streamOf(token) {
  let text = '';
  for await (const part of (await ask(token, '/Task/?sort(id)', { accept: 'text/event-stream' })).body.pipeThrough(new TextDecoderStream()))
    if ((text += part).includes(last.title)) break;
  return text;
}

/** What each road answers when it is asked for all tasks, or for the one with the picture. */
async function roadsOf(token) {
  const textOf = async (...question) => (await ask(token, ...question)).text();
  const operate = body => textOf('', { url: nodes[1].url, body });
  const mqtt = ['-h', hosts[2], '-u', 'any', '-P', token, '-t', 'Task/#', '-W', '60'];
  const roads = {
    rest: textOf('/Task/'),
    words: textOf('/Task/?search=matches=fence%20last'),
    relationship: textOf('/Task/?select(title,team{name,members{user}})'),
    stream: streamOf(token),
    sql: operate({ operation: 'sql', sql: 'SELECT title FROM data.Task' }),
    operation: operate({ operation: 'search_by_id', table: 'Task', ids: [task.id, last.id], get_attributes: ['title'] }),
    graphql: textOf('/graphql', { body: { query: '{ Task { title } }' } }),
    postgres: run('psql', ['-X', '-h', hosts[0], '-U', 'any', '-d', 'data', '-c', 'SELECT title FROM "Task"'], { PGPASSWORD: token }),
    mqtt: new Promise(resolve => {
      let text = '';
      const child = execFile('mosquitto_sub', mqtt, (_, output, errors) => resolve(output + errors));
      child.stdout.on('data', part => (text += part).includes(last.title) && child.kill());
    }),
  };
  return Promise.all(Object.entries(roads).map(async ([road, text]) => [road, await text]));
}

step('the application should be deployed to all nodes without a warning', async () => {
  for (const node of nodes.slice(1)) await node.join(nodes[0]);
  // These are the parts that it has without this file, and GraphQL as one more road.
  save('todo/config.yaml', '{ graphql: true, roles: { files: roles.yaml }, static: { files: web/** } }');
  const target = { CLI_TARGET: nodes[0].url, CLI_TARGET_USERNAME: admin.username, CLI_TARGET_PASSWORD: admin.password };
  assert.doesNotMatch(await type('harper deploy todo --replicated 2>&1', target), /warning/i);
  for (const host of hosts) await eventually(async () => assert.equal((await ask(null, '/Task/', { url: `http://${host}:9926` })).status, 401));
});

step('three people should sign up, and a name that is taken should be refused in words', async () => {
  await eve.page.route('**/harper-sign-in', route => route.fulfill({ json: {} }), { times: 1 });
  await Promise.all([ann, bob, eve].map(({ page }) => page.goto(address)));
  await eve.see('Nobody can sign up yet');
  await ann.see('Get things done together');
  await ann.audit();
  await shoot(ann, 'welcome');
  await ann.enter('Create an account');
  await ann.see('You are in no team yet');
  await eve.fill('Name', 'ann');
  await eve.fill('Password', password);
  await eve.press('Create an account');
  await eve.see('is taken', eve.role('alert'));
  await Promise.all([bob, eve].map(person => person.enter('Create an account').then(() => person.see('You are in no team yet'))));
  await shoot(bob, 'empty');
});

step('whoever is invited should see the tasks and their picture appear, and keep them over a reload', async () => {
  await ann.submit('Name of a new team', 'Home');
  await ann.see('Nothing to do yet');
  await ann.page.getByLabel('Picture', { exact: true }).first().setInputFiles({ name: 'fence.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(drawing) });
  for (const title of titles) await ann.submit('New task', title);
  await ann.sees(titles.toReversed());
  await ann.submit('Name of a person', 'Zoe');
  await ann.see('Nobody has signed up as Zoe', ann.role('alert'));
  await bob.sees([]);
  await ann.submit('Name of a person', 'BOB');
  for (const isReloaded of [false, true]) {
    if (isReloaded) await bob.page.reload();
    await bob.sees(titles.toReversed());
    await eventually(async () => assert.equal(await bob.picture.evaluate(image => image.naturalWidth), 640));
  }
  await bob.press('Picture of Paint the fence');
  await eventually(async () => assert.equal(await bob.role('dialog').locator('img').evaluate(image => image.naturalWidth), 640));
  await bob.press('Close');
});

step('changes should reach the other as text and leave the focus, and a word should find its task whatever its case and accents', async () => {
  await bob.reach(bob.role('checkbox', /^Buy Milk/), 'Space');
  await eventually(async () => assert.ok(await ann.role('checkbox', /^Buy Milk/).isChecked()));
  await ann.submit('New task', '<i>Text</i>');
  await bob.sees(['<i>Text</i>', ...titles.toReversed()]);
  assert.equal(await bob.page.locator('label:has(:focus) b').innerText(), 'Buy Milk');
  await bob.press('Delete <i>Text</i>');
  await ann.sees(titles.toReversed());
  for (const [words, found] of [['milk', [titles[1]]], ['cafe mul', [titles[2]]], ['tea', []], ['', titles.toReversed()]]) {
    await bob.fill('Search', words);
    await bob.sees(found);
  }
  await shoot(ann, 'tasks');
  await ann.audit();
  await bob.page.setViewportSize({ width: 390, height: 844 });
  await bob.page.emulateMedia({ colorScheme: 'dark' });
  await bob.audit();
});

step('a third person should get nothing of the team on any road, and put nothing into it', async () => {
  const [member, stranger] = [await bob.token(), await eve.token()];
  [task] = await nodes[0].call('search_by_value', { table: 'Task', attribute: 'title', value: titles[0], get_attributes: ['id', 'teamId'] });

  // A task of her own shows that each road has answered her, and not only failed.
  await eve.submit('Name of a new team', 'Alone');
  await eve.see('Nothing to do yet');
  await eve.submit('Name of a person', 'Bob');
  // The page shows her team before a node has it, and a task that came first would keep her from taking its key.
  const own = new URL(eve.page.url()).hash.slice(1);
  await eventually(async () => assert.equal((await ask(stranger, `/Team/${own}`)).status, 200));
  await nodes[0].call('insert', { table: 'Task', records: [{ ...last, teamId: own }] });
  for (const host of hosts) {
    for (const token of [member, stranger])
      await eventually(async () => assert.equal((await ask(token, `/Task/${last.id}`, { url: `http://${host}:9926` })).status, 200));
  }
  for (const [road, text] of await roadsOf(member)) assert.match(text, /fence/, `${road}: ${text}`);
  for (const [road, text] of await roadsOf(stranger)) assert.ok(text.includes(last.title) && !/fence|Milk|Book|Home|@ann/.test(text), `${road}: ${text}`);

  const link = new URL(await linkOf(bob)).search, { id, teamId } = task;
  const refused = [
    [404, `/Task/${id}`], [404, `/Team/${teamId}`], [404, `/Task/${id}.picture`], [404, `/Task/${id}.picture?link`], [403, `/Task/${last.id}.picture${link}`],
    [403, '/Task/', { body: { teamId, title: 'Spam' } }], [403, '/Member/', { body: { teamId, user: '@eve' } }],
    [403, `/Task/${last.id}`, { method: 'PATCH', body: { teamId } }], [403, `/Team/${teamId}`, { method: 'PUT', body: { name: 'Mine' } }],
  ];
  for (const [status, path, options] of refused) assert.equal((await ask(stranger, path, options)).status, status, path);
  assert.doesNotMatch(await (await ask(stranger, '/Member/')).text(), new RegExp(teamId));
  assert.equal((await ask(null, `/Task/${id}.picture`)).status, 401);
  assert.equal((await ask(member, '/Member/', { body: { teamId, user: '@eve' } })).status, 403, 'only the owner invites');
  assert.equal((await ask(member, '/Task/', { body: { teamId, title: 'Forged', author: '@ann' } })).status, 403, 'nobody writes under the name of another');
  await eve.sees([last.title]);
});

step('whoever is removed should lose all tasks at once, and the link to the picture too', async () => {
  const link = await linkOf(bob);
  assert.equal(await (await fetch(link)).text(), drawing);
  await ann.press('Remove bob');
  await bob.sees([last.title]);
  await bob.press('Leave');
  await bob.see('You are in no team yet');
  await bob.sees([]);
  for (const host of hosts) await eventually(async () => assert.equal((await fetch(link.replace(address, `http://${host}:9926`))).status, 404));
  await ann.sees(titles.toReversed());
});

step('signing out should leave nothing on the page, and only the right password should bring it back', async () => {
  await ann.press('Sign out');
  await ann.sees([]);
  await ann.enter('Sign in', 'not her password');
  await ann.see(/password/i, ann.role('alert'));
  await ann.enter('Sign in');
  await ann.sees(titles.toReversed());
});
