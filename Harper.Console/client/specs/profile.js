// A person's own Chromium, whose files outlast a kill.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { openProfile, tabOf, waitLonger } from '../../specs/browser.js';
import { deadlineMs, eventually, folder } from '../../specs/nodes.js';

export const faults = [], password = 'a long password';

export class Profile {
  /** @param clockMs How far the clock of the device is wrong. */
  constructor(name, gateway, clockMs) {
    Object.assign(this, { name, gateway, clockMs });
  }

  async start(quota) {
    this.context = await openProfile(`${folder}/${this.name}`);
    this.context.setDefaultTimeout(deadlineMs);
    await this.context.addInitScript(ms => {
      const now = Date.now;
      Date.now = () => now() + ms;
    }, this.clockMs);
    await waitLonger(this.context);
    Object.assign(this, tabOf(undefined, this.context.pages()[0], faults));
    if (quota) await (await this.context.newCDPSession(this.page)).send('Storage.overrideQuotaForOrigin', { origin: this.gateway.url, ...quota });
    await this.page.goto(this.gateway.url);
  }

  async kill() {
    const session = await this.context.browser().newBrowserCDPSession(), { processInfo } = await session.send('SystemInfo.getProcessInfo');
    const ended = this.context.waitForEvent('close');
    // Playwright has started the browser as the leader of a process group.
    process.kill(-processInfo.find(({ type }) => type === 'browser').id, 'SIGKILL');
    await ended;
    await this.context.close();
  }

  async enter(button, name = this.name) {
    await this.fill('Name', name);
    await this.fill('Password', password);
    await this.press(button);
    await this.role('button', 'Sign out').waitFor();
  }

  /** Waits until the sign-in and the page's files are on the disk. */
  async keepsPage() {
    const token = await this.page.evaluate(async () => {
      await navigator.serviceWorker.ready;
      return (await (await import('./harper/index.js')).PasswordLogin.of()).token();
    });
    const storage = `${folder}/${this.name}/Default/Local Storage/leveldb`;
    await eventually(() => assert.ok(readdirSync(storage).some(file => file.endsWith('.log') && readFileSync(`${storage}/${file}`).includes(token))));
  }

  async submit(label, text) {
    await this.fill(label, text);
    await this.page.keyboard.press('Enter');
    await this.page.locator('form[aria-busy]').waitFor({ state: 'detached' });
  }

  sees(titles) {
    return eventually(async () => assert.deepEqual(await this.page.locator('#tasks b').allTextContents(), titles));
  }

  says(words) {
    return eventually(async () => assert.equal(await this.page.locator('#state').innerText(), words));
  }

  /** Runs a function in the page with a client of its own, which shares the store as another tab would. */
  run(work, argument, page = this.page) {
    return page.evaluate(`(async () => {
      const client = await import('./harper/index.js'), refused = [];
      const login = await client.PasswordLogin.of(), harper = client.connect({ auth: login, offline: { onRefused: one => void refused.push(one) } });
      try {
        return await (${work})({ ...client, harper, refused, device: await harper.device }, ${JSON.stringify(argument)});
      } finally {
        harper.close();
      }
    })()`);
  }

  vote(id, times) {
    return this.run(async ({ harper, add }, [key, count]) => {
      for (let vote = 0; vote < count; vote++) await harper.table('Task').patch(key, { votes: add(1) });
    }, [id, times]);
  }

  /** All that IndexedDB holds, as one text. */
  stored(parts) {
    return this.page.evaluate(async wanted => {
      const found = [];
      for (const { name } of await indexedDB.databases()) {
        const database = await new Promise(resolve => Object.assign(indexedDB.open(name), {
          onsuccess: ({ target }) => resolve(target.result),
          // The page has deleted the database since it was listed, and opening it must not create it again.
          onupgradeneeded: ({ target }) => {
            target.transaction.abort();
            resolve();
          },
        }));
        if (!database) continue;
        database.onversionchange = () => database.close();
        for (const part of [...database.objectStoreNames].filter(one => wanted?.includes(one) ?? true))
          found.push(name, await new Promise(resolve =>
            database.transaction(part).objectStore(part).getAll().onsuccess = ({ target }) => resolve(target.result)));
        database.close();
      }
      return JSON.stringify(found);
    }, parts);
  }
}
