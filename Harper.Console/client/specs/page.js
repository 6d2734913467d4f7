// The page of `harper new`, made as the guide says, in a browser before three nodes. TypeScriptSpecs has started the provider and the balancer.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { openBrowser } from '../../specs/browser.js';
import { admin, deadlineMs, eventually, killNodes, startNode } from '../../specs/nodes.js';
import { examples, save, type } from './guide.js';

const { PREFIX: prefix, AUTHENTICATION_OIDC_ISSUER: issuer, SCREENSHOTS: screenshots } = process.env;
const address = `http://${prefix}.1:9926/`;
const provider = async (handle, question) => (await fetch(`${issuer}/spec/${handle}`, { method: 'POST', body: JSON.stringify(question) })).text();
const [{ browser }, ...nodes] = await Promise.all([openBrowser(), ...[2, 3, 4].map(last => startNode(`${prefix}.${last}`))]);
const living = new Set(nodes), faults = [];
const [alice, bob] = await Promise.all(['alice', 'bob'].map(personNamed)), both = [alice, bob];
after(async () => {
  killNodes();
  await browser.close();
});

async function personNamed(name) {
  const page = await browser.newPage({ viewport: { width: 1100, height: 480 } });
  page.setDefaultTimeout(deadlineMs);
  const person = {
    name, page, streams: [], orders: [],
    press: label => page.getByRole('button', { name: label, exact: true }).first().click(),
    seesOwn: () => eventually(async () => assert.deepEqual((await page.locator('tbody td:nth-child(2)').allInnerTexts()).sort(), person.orders.toSorted())),
    async order(text) {
      await page.getByLabel('text').fill(text);
      await person.press('Add');
      person.orders.push(text);
      await person.seesOwn();
      await eventually(async () => assert.equal(await page.getByLabel('text').inputValue(), ''));
    },
  };
  page.on('pageerror', failure => faults.push(failure.stack));
  page.on('response', answer => answer.ok() && answer.url().endsWith('harper-live') && person.streams.push(answer.request().headers().authorization));
  return person;
}

let hasFailed = false;
const step = (name, body) => test(name, async context => {
  if (hasFailed) return context.skip();
  try {
    await body(context);
    assert.deepEqual(faults, []);
  } catch (failure) {
    hasFailed = true;
    for (const { page } of both) context.diagnostic(`${faults} ${page.url()} said: ${await page.locator('body').innerText()}`);
    throw failure;
  }
});

/** The shop changes each person's first order, and each sees that and orders more. */
async function trade(word) {
  for (const person of both) person.orders[0] = `Bread for ${person.name}, ${word}`;
  await [...living][0].call('upsert', { table: 'Note', records: both.map(({ name, orders }) => ({ id: `first-${name}`, text: orders[0], owner: name })) });
  for (const person of both) await person.order(`Milk ${person.orders.length} for ${person.name}`);
}

/** The nodes that the balancer takes for sound, those with the most open requests first. */
async function busiest() {
  const lines = (await (await fetch(`http://${prefix}.1:8404/;csv`)).text()).split('\n').map(line => line.split(','));
  return lines.filter(cells => cells[0] === 'rest' && cells[17] === 'UP').sort((one, other) => other[4] - one[4])
    .flatMap(cells => [...living].filter(node => node.name === cells[1]));
}

async function kill(node) {
  living.delete(node);
  await node.kill();
}

async function startAll() {
  for (const node of nodes) if (!living.has(node)) living.add(await node.start());
  await eventually(async () => assert.equal((await busiest()).length, 3));
}

step('an application should be made and deployed as the guide says', async () => {
  for (const node of nodes.slice(1)) await node.join(nodes[0]);
  await type(examples('sh')[0]);
  save('orders/schema.graphql', examples('graphql')[0]);
  save('orders/roles.yaml', examples('yaml')[0]);
  save('orders/tally.graphql', 'type Tally @table @export { id: ID @primaryKey n: Int }');
  save('orders/web/heart.html', `<!doctype html><body><script type="module">${examples('js')[0]}</script>`);
  await type(examples('sh')[1], { CLI_TARGET: nodes[0].url, CLI_TARGET_USERNAME: admin.username, CLI_TARGET_PASSWORD: admin.password });
  await startAll();
});

step('two people should sign in, and each see only their own orders change', async () => {
  for (const { page, name, press } of both) {
    await page.goto(`${address}?from=mail`);
    await press('Sign in');
    await page.getByLabel('Name').fill(name);
    await press('Continue');
    await page.getByText('Live', { exact: true }).waitFor();
    assert.equal(page.url(), `${address}?from=mail`);
  }
  await trade('ordered');
  await bob.page.getByText('Records in the table: 2.').waitFor();
  await bob.page.getByLabel('owner').fill('alice');
  await bob.press('Add');
  await bob.page.getByRole('alert').getByText(/does not let this user write/).waitFor();
  await bob.page.reload();
  await trade('baked');
});

step('neither should notice that their node is killed', async context => {
  for (const { page } of both) {
    await page.evaluate(() => {
      const find = selector => document.querySelector(selector);
      let rows = find('tbody').rows.length;
      Object.assign(window, { noticed: [], states: new Set() });
      new MutationObserver(() => {
        if (find('main').hidden || find('#problem').textContent || find('tbody').rows.length < rows) window.noticed.push(document.body.innerText);
        window.states.add(find('#state').textContent);
        rows = find('tbody').rows.length;
      }).observe(document.body, { subtree: true, childList: true, attributes: true });
    });
  }
  const before = both.map(person => person.streams.length);
  while (both.some((person, index) => person.streams.length === before[index])) {
    // Replication is asynchronous, so an order that only the killed node has would be away until that is back.
    const all = { sql: 'SELECT id, text FROM data.Note ORDER BY id' };
    await eventually(async () => assert.equal(new Set((await Promise.all([...living].map(node => node.call('sql', all)))).map(JSON.stringify)).size, 1));
    await kill((await busiest())[0]);
    await trade(`packed by ${living.size}`);
    if (living.size === 1) await startAll();
  }
  for (const { page } of both) {
    assert.deepEqual(await page.evaluate(() => window.noticed), []);
    context.diagnostic(`The page has said: ${await page.evaluate(() => [...window.states])}`);
  }
});

step('nor that the provider withdraws its key, nor that their tokens end', async () => {
  await provider('set', { seconds: 12 });
  const key = await provider('rotate', { withdraw: true });
  // A node fetches the keys when it meets a new one.
  const headers = { authorization: `Bearer ${await provider('token', { sub: 'alice', seconds: 600 })}` };
  for (const node of living) await eventually(async () => assert.equal((await fetch(`http://${node.name}:9926/Note/`, { headers })).status, 200));
  await trade('sent');
  const isNew = token => token && JSON.parse(Buffer.from(token.split(/[ .]/)[1], 'base64url')).kid === key;
  await eventually(() => assert.ok(both.every(person => new Set(person.streams.filter(isNew)).size >= 2), 'each has followed with two new tokens'));
  await provider('set', { seconds: 3600 });
  await trade('delivered');
  for (const { page, name } of both) {
    assert.deepEqual(await page.evaluate(() => window.noticed), []);
    if (screenshots) await page.screenshot({ path: `${screenshots}/${name}.png`, fullPage: true });
  }
});

step('no addition should count twice when its node is killed, and additions should go on without it', async context => {
  await startAll();
  await alice.page.evaluate(async auth => {
    const { add, connect } = await import('./harper/index.js');
    const table = connect({ auth, timeoutMs: 120_000 }).table('Tally');
    window.tallies = ['a', 'b', 'c', 'd'].map(id => ({ id, done: 0, unknown: 0 }));
    for (const { id } of window.tallies) await table.put(id, { n: 0 });
    window.adding = Promise.all(window.tallies.map(async tally => {
      while (!window.isEnough)
        await table.patch(tally.id, { n: add(1) }).then(() => tally.done++, error => (error.mayHaveWritten ? tally.unknown++ : Promise.reject(error)));
    }));
  }, admin);
  const least = () => alice.page.evaluate(() => Math.min(...window.tallies.map(tally => tally.done)));
  const tenMore = async before => eventually(async () => assert.ok(await least() > before + 10));
  await tenMore(0);
  await kill(nodes[2]);
  await tenMore(await least());
  const tallies = await alice.page.evaluate(() => Object.assign(window, { isEnough: true }).adding.then(() => window.tallies));
  await startAll();
  await eventually(async () => {
    const [stored, ...others] = await Promise.all(nodes.map(node => node.call('sql', { sql: 'SELECT n FROM data.Tally ORDER BY id' })));
    assert.deepEqual(others, [stored, stored]);
    tallies.forEach((tally, index) => Object.assign(tally, stored[index]));
    assert.ok(tallies.every(({ n, done, unknown }) => n >= done && n <= done + unknown), JSON.stringify(tallies));
  });
  context.diagnostic(JSON.stringify(tallies));
});

step('a page of another origin should read, write and follow', async () => {
  const seen = await alice.page.evaluate(async options => {
    const table = (await import('./harper/index.js')).connect(options).table('Tally'), where = { id: await table.insert({ n: 1 }) };
    await table.modify(where.id, ({ n }) => ({ n: n + 1 }));
    return [await table.count(where), await new Promise((resolve, onError) => table.live({ where, select: ['n'] }, resolve, { onError }))];
  }, { url: `http://${nodes[0].name}:9926`, auth: admin });
  assert.deepEqual(seen, [1, [{ n: 2 }]]);
});

step('the short page of the guide should work, and signing out should let another person in', async () => {
  await alice.page.goto(`${address}heart.html`);
  await alice.page.getByText([...alice.orders, 'Tea'].sort().join(', '), { exact: true }).waitFor();
  await bob.press('Delete');
  await eventually(async () => assert.equal(await bob.page.locator('tbody tr').count(), bob.orders.length - 1));
  await bob.press('Sign out');
  await bob.press('Sign in');
  await bob.page.getByLabel('Name').waitFor();
});

step('without a provider the page should ask for a user of the node', async () => {
  await bob.page.route('**/harper-sign-in', route => route.fulfill({ json: {} }));
  await bob.page.goto(address);
  for (const [password, answer] of [['wrong', 'Login failed'], [admin.password, 'Tea']]) {
    await bob.page.getByLabel('User').fill(admin.username);
    await bob.page.getByLabel('Password').fill(password);
    await bob.press('Sign in');
    await bob.page.getByText(answer, { exact: true }).waitFor();
  }
});
