// The browser and the nodes that all steps share. The steps build on each other, so the first failure ends the run.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { openBrowser } from './browser.js';
import { killNodes, startNode } from './nodes.js';

export const [tab, one, two, three] = await Promise.all([openBrowser(), ...[1, 2, 3].map(number =>
  startNode(`127.16.3.${number}`, undefined, { REPLICATION_USERSFROMPEERS: 'true' }))]);
const { page } = tab;
export const isLong = ['1', 'true'].includes(process.env.HARPER_LONG);
export const closed = () => page.locator('dialog').first().waitFor({ state: 'detached' });
export const keys = async (...all) => { for (const key of all) await page.keyboard.press(key); };

let hasFailed = false;
export const step = (name, body) => test(name, async context => {
  if (hasFailed) return context.skip();
  try {
    await body();
    assert.deepEqual(tab.faults, []);
  } catch (failure) {
    hasFailed = true;
    context.diagnostic(`${tab.faults.join('\n')}\nThe page said: ${(await page.locator('body').innerText()).replace(/\s+/g, ' ').slice(0, 3000)}`);
    throw failure;
  }
});

/** Answers some operations in the node's place, for states that three healthy processes do not get into. */
export async function withAnswers(answers, body) {
  await page.route(one.url, route => {
    const call = route.request().postDataJSON();
    return answers[call?.operation] ? route.fulfill({ json: answers[call.operation](call) }) : route.fallback();
  });
  await body();
  await page.unroute(one.url);
}

after(async () => {
  killNodes();
  await tab.browser.close();
});
