// A tab of the machine's chromium, used by roles and names as a person with a screen reader would.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import { admin, deadlineMs } from './nodes.js';

export const desktop = { width: 1440, height: 900 }, laptop = { width: 1280, height: 720 }, phone = { width: 360, height: 740 };

/** The browser resolves no names, so that it reaches nothing but the nodes. */
const launching = (...args) => ({
  executablePath: execSync('command -v "${CHROMIUM:-chromium}"').toString().trim(),
  args: ['--disable-gpu', '--disable-quic', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*', ...args],
});

/** A browser that keeps its files in this folder. The flag saves the five seconds for which it would hold `localStorage` back. */
export const openProfile = folder => chromium.launchPersistentContext(folder, launching('--enable-aggressive-domstorage-flushing'));

export async function openBrowser(options) {
  const browser = await chromium.launch(launching());
  const context = await browser.newContext({ viewport: desktop, reducedMotion: 'reduce', ...options });
  context.setDefaultTimeout(deadlineMs);
  // Runs by hand take the bundle from the disk, so that a change of the console needs no new build of the node.
  if (!process.env.HARPER_DLL) await context.route('**/console/*', route => route.fulfill({ path: `bundle/${route.request().url().split('/').pop()}` }));
  return tabOf(browser, await context.newPage(), []);
}

export function tabOf(browser, page, faults) {
  // Faults are errors of scripts, and breaches of the page's content security policy, which include every request to another host.
  page.on('pageerror', failure => faults.push(failure.stack));
  page.on('console', message => message.type() === 'error' && !message.text().startsWith('Failed to load resource') && faults.push(message.text()));

  const role = (kind, name, within = page) => within.getByRole(kind, { name, exact: true });
  const tab = {
    browser, page, faults, role,
    press: (name, within) => role('button', name, within).click(),
    fill: (label, text) => page.getByLabel(label, { exact: true }).fill(text),
    see: (text, within = page) => within.getByText(text).first().waitFor(),
    row: (table, text) => role('table', table).locator('tbody tr').filter({ hasText: text }).first(),
    visit: title => role('navigation', 'Pages').getByRole('link', { name: title }).click(),

    async another(url) {
      const other = tabOf(browser, await page.context().newPage(), faults);
      await other.page.goto(url);
      return other;
    },

    /** Goes there with Tab alone, as a person without a mouse must, and presses a key. */
    async reach(target, key = 'Enter') {
      const element = await target.elementHandle();
      const look = () => element.evaluate(it => it === document.activeElement ? ''
        : it.compareDocumentPosition(document.activeElement) & Node.DOCUMENT_POSITION_FOLLOWING ? 'Shift+Tab' : 'Tab');
      for (let presses = 0, way = await look(); way; way = await look()) {
        assert.ok(++presses < 60, `The keyboard does not reach ${target}`);
        await page.keyboard.press(way);
      }
      if (key) await page.keyboard.press(key);
    },

    async signIn({ username, password } = admin) {
      await tab.fill('User', username);
      await tab.fill('Password', password);
      await page.keyboard.press('Enter');
    },

    /** All rules of axe hold, and nothing is wider than the window. */
    async audit() {
      await page.waitForFunction(() => !document.querySelector('.loading, [aria-busy=true]'));
      if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source);
      const look = () => page.evaluate(async () => (await window.axe.run({ resultTypes: ['violations'], preload: false })).violations
        .flatMap(({ id, nodes }) => nodes.slice(0, 3).map(node => `${id} at ${node.target}: ${node.failureSummary}`)));
      // An answer that changes the page while axe walks it can cause a finding. A real one is there at the second look too.
      const found = (await look()).length > 0 ? await look() : [];
      assert.deepEqual(found, [], `${page.url()}\n${found.join('\n')}`);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${page.url()} is wider than the window`);
    },
  };
  return tab;
}

/** On a busy machine the hash of a password takes longer than a login waits. */
export const waitLonger = context => context.addInitScript(leastMs => {
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  AbortSignal.timeout = ms => timeout(Math.max(ms, leastMs));
}, deadlineMs);
