// The application of `harper new` in three browsers that go offline, against three nodes. Then the rest of the option `offline`, in one of them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { admin, eventually, folder, killNodes, startNode } from '../../specs/nodes.js';
import { save, type } from './guide.js';
import { startGateway, startLinks } from './network.js';
import { faults, Profile } from './profile.js';

const { PREFIX: prefix } = process.env, yearMs = 365 * 86_400_000;
const hosts = [2, 3, 4].map(last => `${prefix}.${last}`), [a, b, c] = hosts, links = await startLinks(hosts);
const [, ...nodes] = await Promise.all([
  type('harper new todo'),
  ...hosts.map(host => startNode(host, host, { AUTHENTICATION_SIGNUP_ROLE: 'person', REPLICATION_URL: links.urlOf(host) })),
]);
const people = await Promise.all([['Ann', 0], ['Bob', 10 * yearMs], ['Eve', -10 * yearMs]]
  .map(async ([name, clockMs], at) => new Profile(name, await startGateway(`${prefix}.${11 + at}`), clockMs)));
const [ann, bob, eve] = people, everybody = work => Promise.all(people.map(work)), ids = {};

after(async () => {
  killNodes();
  await everybody(person => person.context?.close());
});

let hasFailed = false;
const step = (name, body) => test(name, async context => {
  if (hasFailed) return context.skip();
  try {
    await body();
    assert.deepEqual(faults, []);
  } catch (failure) {
    hasFailed = true;
    for (const { page, name: person } of people)
      context.diagnostic(`${faults} ${person}: ${await page?.evaluate(() => document.body.innerText + document.querySelector('#state').title).catch(String)}`);
    throw failure;
  }
});

const sql = (text, node = nodes[0]) => node.call('sql', { sql: text });
const tasksAt = async node => Object.fromEntries((await sql('SELECT title, votes FROM data.Task', node)).map(({ title, votes }) => [title, votes ?? 0]));
const allHave = tasks => Promise.all(nodes.map(node => eventually(async () => assert.deepEqual(await tasksAt(node), tasks))));
const keeps = (person, text) => eventually(async () => assert.match(await person.stored(['pages']), RegExp(text)));
const restart = () => everybody(person => person.kill().then(() => person.start()));

step('three people should share and keep their tasks', async () => {
  for (const node of nodes.slice(1)) await eventually(() => node.call('add_node', { url: links.urlOf(a), verify_tls: false, authorization: admin }));
  const schema = readFileSync(`${folder}/todo/schema.graphql`, 'utf8').replace('done: Boolean', 'done: Boolean votes: Int');
  save('todo/schema.graphql', `${schema}\ntype Seat @table(consistency: "cluster") @export { id: ID @primaryKey }`);
  save('todo/roles.yaml', `${readFileSync(`${folder}/todo/roles.yaml`)}    Seat: { read: true, insert: true }\n`);
  await type('harper deploy todo --replicated', { CLI_TARGET: nodes[0].url, CLI_TARGET_USERNAME: admin.username, CLI_TARGET_PASSWORD: admin.password });
  for (const host of hosts) await eventually(async () => assert.equal((await fetch(`http://${host}:9926/Task/`)).status, 401));
  await everybody(async person => {
    person.gateway.leadTo(...hosts);
    await person.start();
    await person.enter('Create an account');
    await person.see('You are in no team yet');
  });
  await ann.submit('Name of a new team', 'Home');
  for (const title of ['Fence', 'Milk', 'Roof']) await ann.submit('New task', title).then(() => ann.says(''));
  await ann.submit('Name of a person', 'Bob');
  await eve.submit('Name of a new team', 'Alone');
  await eve.submit('New task', 'Secret');
  await allHave({ Fence: 0, Milk: 0, Roof: 0, Secret: 0 });
  for (const { id, title, teamId } of await sql('SELECT id, title, teamId FROM data.Task')) Object.assign(ids, { [title]: id, [`teamOf${title}`]: teamId });
  await everybody(async person => {
    for (const title of person === eve ? ['Secret'] : ['Fence', 'Milk', 'Roof']) await keeps(person, title);
    await person.says('');
    await person.keepsPage();
  });
});

step('without a network their writes should show at once, and still after a kill of the browser', async () => {
  await everybody(person => person.gateway.leadTo());
  await ann.press('Delete Roof');
  await ann.submit('New task', 'Bread');
  await ann.vote(ids.Milk, 3);
  for (const title of [/^Roof/, /^Fence/]) await bob.role('checkbox', title).check();
  await bob.says('Offline · 2 changes waiting');
  await bob.vote(ids.Milk, 2);
  await bob.submit('New task', 'Salt');
  await eve.vote(ids.Milk, 1);
  await eve.vote(ids.Secret, 4);
  await eve.submit('New task', 'Diary');
  await sql("DELETE FROM data.Task WHERE title = 'Fence'");
  await allHave({ Milk: 0, Roof: 0, Secret: 0 });

  await restart();
  await Promise.all([ann.sees(['Bread', 'Milk', 'Fence']), bob.sees(['Salt', 'Roof', 'Milk', 'Fence']), eve.sees(['Diary', 'Secret'])]);
  await Promise.all([ann.says('Offline · 5 changes waiting'), bob.says('Offline · 5 changes waiting'), eve.says('Offline · 6 changes waiting')]);
  assert.ok(await bob.role('checkbox', /^Roof/).isChecked());
  await bob.fill('Search', 'sal');
  await bob.sees(['Salt']);
  await bob.fill('Search', '');
});

step('each addition should count once and no deleted row return, although the cluster is cut and answers are lost', async () => {
  links.cut();
  ann.gateway.losing = Infinity;
  ann.gateway.leadTo(a);
  await eventually(() => assert.ok(ann.gateway.lost > 1));
  assert.deepEqual(await tasksAt(nodes[0]), { Bread: 0, Milk: 3, Secret: 0 });
  ann.gateway.leadTo(b);
  ann.gateway.losing = 0;
  for (const [{ gateway }, host] of [[bob, b], [eve, c]]) {
    gateway.losing = 2;
    gateway.leadTo(host);
  }
  await Promise.all([bob.says(''), eve.says('')]);
  await bob.see(/not saved. It was deleted/, bob.role('alert'));
  await eve.see(/was not saved/, eve.role('alert'));
  await eventually(async () => assert.match(await ann.page.locator('#state').getAttribute('title'), /may have taken some already/));
  assert.deepEqual(await tasksAt(nodes[1]), { Milk: 2, Roof: 0, Salt: 0, Secret: 0 });

  links.isCut = false;
  await ann.says('');
  await allHave({ Bread: 0, Milk: 5, Salt: 0, Secret: 4, Diary: 0 });
  await Promise.all([ann.sees(['Salt', 'Bread', 'Milk']), bob.sees(['Salt', 'Bread', 'Milk']), eve.sees(['Diary', 'Secret'])]);
  const { conflicts } = await eventually(() => nodes[0].call('get_conflicts', { table: 'Task' }));
  assert.deepEqual(conflicts.map(({ key, lost, won }) => [key, lost.user, lost.value.done, won.operation]), [[ids.Roof, '@bob', true, 'delete']]);
  for (const person of [ann, bob]) assert.doesNotMatch(await person.stored(), /Secret|Diary|Alone/);
  assert.doesNotMatch(await eve.stored(), /Milk|Bread|Salt|Home/);
});

step('the queue should outlast an expired session and a trimmed log, and rows that a person has lost should leave', async () => {
  await bob.submit('Name of a new team', 'Garage');
  await bob.says('');
  for (const [person, title] of [[ann, 'Salt'], [bob, 'Garage'], [eve, 'Diary']]) await keeps(person, title);
  await everybody(person => person.gateway.leadTo());
  await Promise.all([ann.vote(ids.Milk, 2), bob.vote(ids.Milk, 1), eve.vote(ids.Secret, 3)]);
  await ann.role('checkbox', /^Milk/).check();
  await ann.says('Offline · 3 changes waiting');
  await everybody(person => person.kill());

  await sql("UPDATE hdb_access.session SET ends = 1 WHERE id LIKE '@ann%'");
  await sql("DELETE FROM data.Member WHERE user = '@bob'");
  await sql("DELETE FROM data.Task WHERE title IN ('Bread', 'Diary')");
  await sql("UPDATE data.Task SET done = false WHERE title = 'Milk'");
  for (const node of nodes) {
    await eventually(async () => assert.equal((await sql("SELECT id FROM data.Task WHERE done = false", node)).length, 1));
    await eventually(async () => assert.equal((await sql('SELECT id FROM hdb_access.session WHERE ends = 1', node)).length, 1));
    const { job_id: id } = await node.call('delete_transaction_logs_before', { database: 'data', table: 'Task', timestamp: Date.now() });
    await eventually(async () => assert.equal((await node.call('get_job', { id }))[0].status, 'COMPLETE'));
  }

  await everybody(person => {
    person.gateway.losing = 1;
    person.gateway.leadTo(...hosts);
    return person.start();
  });
  await ann.see('Get things done together');
  await eventually(async () => assert.doesNotMatch(await ann.stored(['pages']), /Milk|Salt/));
  await ann.enter('Sign in');
  await allHave({ Milk: 7, Salt: 0, Secret: 7 });
  await Promise.all([ann.sees(['Salt', 'Milk']), eve.sees(['Secret']), bob.see(/was not saved/, bob.role('alert').nth(1))]);
  assert.match(eve.gateway.heard, /"reset".*log/);
  await eventually(async () => assert.doesNotMatch(await bob.stored(['pages']), /Milk|Salt|Home/));
  const { conflicts } = await nodes[0].call('get_conflicts', { table: 'Task' });
  assert.deepEqual(conflicts.filter(({ won }) => won.device).map(({ key, lost }) => [key, lost.value]), [[ids.Milk, { done: false }]]);
});

step('a sign-out should warn of waiting writes, and then leave nothing', async () => {
  bob.gateway.leadTo();
  await bob.submit('New task', 'Oil');
  bob.page.once('dialog', dialog => dialog.dismiss());
  await bob.press('Sign out');
  await bob.page.locator('#person [aria-busy]').waitFor({ state: 'detached' });
  await bob.sees(['Oil']);
  bob.page.once('dialog', dialog => dialog.accept());
  await bob.press('Sign out');
  await bob.see('Get things done together');
  await eventually(async () => assert.equal(await bob.stored(), '[]'));
});

step('a page should fetch only what has changed, at any node', async () => {
  await keeps(ann, '"votes":7');
  await ann.page.goto('about:blank');
  await sql("UPDATE data.Task SET title = 'Pepper' WHERE title = 'Salt'");
  await allHave({ Milk: 7, Pepper: 0, Secret: 7 });
  ann.gateway.leadTo(c);
  await ann.page.goto(ann.gateway.url);
  await ann.sees(['Pepper', 'Milk']);
  assert.doesNotMatch(ann.gateway.heard, /"Home"/);
});

step('the examples of the guide should run, a transaction should be whole, and an agreed table should refuse by name', async () => {
  const examples = [...readFileSync('../docs/guides/offline.md', 'utf8').matchAll(/^```js spec=.*\n([^]*?)^```/gm)].map(found => found[1]);
  // This spec has added `votes`, which the application of `harper new` lacks.
  assert.doesNotMatch(examples.join(), /votes/);
  const program = examples.join('\n').replace(/import (\{.*\}) from (.*);/, 'const $1 = await import($2);');
  const printed = await ann.page.evaluate(`(async () => {
    const lines = [], console = { log: (...parts) => lines.push(parts.join(' ')) };
    ${program}
    harper.close();
    return lines;
  })()`);
  assert.ok(printed.includes('0 waiting') && printed.some(line => line.includes('Tea')), printed.join('\n'));
  await allHave({ Milk: 7, Pepper: 0, Secret: 7, Tea: 0, Soup: 0, Weed: 0 });
  await eventually(async () => assert.deepEqual(await sql("SELECT done FROM data.Task WHERE title IN ('Tea', 'Soup')"), [{ done: true }, { done: true }]));

  const seat = ({ harper }) => harper.table('Seat').insert({}).then(() => 'written', error => error.message);
  assert.equal(await ann.run(seat), 'written');
  ann.gateway.leadTo();
  assert.match(await ann.run(seat), /The cluster agrees on 'Seat', so it takes no offline writes/);
  await ann.run(({ device }, teamId) => device.transaction(table => {
    table('Task').insert({ title: 'Half', teamId });
    table('Task').insert({ title: 'Forged', teamId, author: '@eve' });
  }), ids.teamOfMilk);
  await Promise.all(['Half', 'Forged'].map(title => ann.see(title)));
  ann.gateway.leadTo(...hosts);
  await ann.see(/“Half” was not saved/, ann.role('alert'));
  await ann.sees(['Pepper', 'Milk']);
});

step('a full store should fail the write', async () => {
  eve.gateway.leadTo();
  // A browser that has written remembers its room for half a minute.
  await eve.kill();
  await eve.start({ quotaSize: 1 });
  const [status, waiting] = await eve.run(async ({ harper, device, HarperError }, key) => {
    const error = await harper.table('Task').patch(key, { title: 'Long'.repeat(1000) }).catch(failure => failure);
    return [error instanceof HarperError && error.status, device.status.waiting];
  }, ids.Secret);
  assert.deepEqual([status, waiting], [507, 0]);
});

step('a client should have under 40 kB, and without the option load nothing more', async () => {
  const sizes = ['index', 'offline'].map(name => gzipSync(readFileSync(`${folder}/todo/web/harper/${name}.js`)).length);
  assert.ok(sizes[0] + sizes[1] < 40_000, `${sizes}`);
  bob.gateway.leadTo(a);
  await bob.page.reload();
  await bob.see('Get things done together');
  assert.deepEqual(await bob.page.evaluate(async () => {
    await (await import('./harper/index.js')).connect().table('Task').find().catch(() => undefined);
    return [performance.getEntriesByType('resource').filter(({ name }) => name.includes('offline')), await indexedDB.databases()];
  }), [[], []]);
});
