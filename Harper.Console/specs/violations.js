// Two nodes take conflicting writes while the other is down, and the operator sees the violations until SQL has repaired them.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { desktop, openBrowser, phone } from './browser.js';
import { eventually, killNodes, startNode } from './nodes.js';

const prefix = process.env.PREFIX ?? '127.16.4';
const [tab, office, shop] = await Promise.all([openBrowser(), startNode(`${prefix}.1`), startNode(`${prefix}.2`)]);
const { page, see, row, visit, audit } = tab;
const run = (node, sql) => eventually(() => node.call('sql', { postgres: sql }));
const local = 'WITH (consistency = eventual, constraints = local)';

after(async () => {
  killNodes();
  await tab.browser.close();
});

test('violations should be listed with their rows until they are repaired', async () => {
  await shop.join(office);
  await run(office, `
    CREATE TABLE customer (id int PRIMARY KEY, name text, email text UNIQUE) ${local};
    CREATE TABLE item (id int PRIMARY KEY, name text, stock int CHECK (stock >= 0)) ${local};
    CREATE TABLE sale (id int PRIMARY KEY, customer int REFERENCES customer) ${local};
    INSERT INTO customer VALUES (1, 'Cy', 'cy@example.com'); INSERT INTO item VALUES (1, 'Teapot', 2)`);
  await run(shop, 'INSERT INTO sale VALUES (1, 1); DELETE FROM sale');
  await office.kill();
  await run(shop, "INSERT INTO customer VALUES (2, 'Ann', 'ann@example.com'); INSERT INTO sale VALUES (2, 1); UPDATE item SET stock = stock - 2");
  await shop.kill();
  await office.start();
  await run(office, "INSERT INTO customer VALUES (3, 'Anna', 'ann@example.com'); DELETE FROM customer WHERE id = 1; UPDATE item SET stock = stock - 1");
  await shop.start();

  await page.goto(office.url);
  await tab.signIn();
  await visit('Constraint violations');
  await row('Violations', /customer_email_key.*Ann.*Anna/).waitFor();
  await row('Violations', /item_stock_check.*Teapot.*-1/).waitFor();
  await row('Violations', /sale_customer_fkey.*not present/).waitFor();
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await audit();
  }

  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/violations.png` });
  await run(office, 'DELETE FROM customer WHERE id = 3; UPDATE sale SET customer = 2; UPDATE item SET stock = 0');
  await see('No violations');
  assert.deepEqual(tab.faults, []);
});
