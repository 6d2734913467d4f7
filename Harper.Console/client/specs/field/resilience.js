// A person's work arrives once through outages, kills, restores, frozen tabs and an upgrade of the client, at 50 kB/s.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { eventually, folder } from '../../../specs/nodes.js';
import { goOffline, goOnline, inPage, isStored, mostBodyBytes, node, openApp, outage, outages, phone, step, until } from './site.js';

const bytesPerSecond = 50_000, photoBytes = 30_000;
const live = { sites: ['Site', {}], inspections: ['Inspection', { select: ['*', 'site', 'photos'] }] };
const sql = text => node.call('sql', { sql: text });
const accessLog = () => readFileSync(`${folder}/nginx/access.log`, 'utf8');
let visits = 0;

async function open(options = {}) {
  await openApp(live, options);
  const page = options.page ?? phone.page, session = await phone.context.newCDPSession(page);
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', { offline: false, latency: 0, downloadThroughput: bytesPerSecond, uploadThroughput: bytesPerSecond });
  await until(({ shown }) => !!shown.inspections && !!shown.sites, true, page);
  return session;
}

async function restart(end = () => phone.kill()) {
  await end();
  await phone.start();
  return open();
}

const closeAndCopy = (from, to) => async () => {
  await phone.context.close();
  rmSync(`${folder}/${to}`, { recursive: true, force: true });
  cpSync(`${folder}/${from}`, `${folder}/${to}`, { recursive: true });
};

/** A score over 5 is a mistake that only the node's rule finds. The visit is an addition, so it shows a write that arrives twice. */
function inspect(key, score) {
  visits++;
  return inPage(async ({ table, photo, add }, [id, given, size]) => {
    await table('Inspection').insert({ id, siteId: 'mill', score: given });
    await table('Inspection').patch(id, { notes: 'Rust' });
    for (const at of [1, 2, 3]) await table('Photo').insert({ id: id + at, inspectionId: id, file: photo(id, size + at) });
    await table('Site').patch('mill', { visits: add(1) });
  }, [key, score, photoBytes]);
}

const refusals = async ({ device }) => (await device.refused()).map(({ changes: [{ table }], error }) => `${table} ${error.status}`);

async function correct(page) {
  await until(refusals, ['Inspection 403', 'Inspection 412', 'Photo 403', 'Photo 403', 'Photo 403'], page);
  await inPage(async ({ device }) => {
    const [{ id, changes: [change] }] = await device.refused();
    await device.correct(id, [{ ...change, value: { ...change.value, score: 4 } }]);
    await Promise.all([device.resend(), device.resend()]);
  }, undefined, page);
}

async function hasArrivedOnce(id, page) {
  await until(({ device }) => device.status.waiting, 0, page);
  assert.deepEqual(await inPage(refusals, undefined, page), []);
  assert.deepEqual(await sql(`SELECT score, notes FROM data.Inspection WHERE id = '${id}'`), [{ score: 4, notes: 'Rust' }]);
  const photos = await node.call('search_by_value', { database: 'data', table: 'Photo', attribute: 'inspectionId', value: id, get_attributes: ['*'] });
  assert.deepEqual(photos.map(({ file }) => file.size - photoBytes), [1, 2, 3]);
  assert.deepEqual(await sql('SELECT visits FROM data.Site'), [{ visits }]);
}

/** The size of each file, or the status of its failure. */
const sizesOf = ids => inPage(async ({ table }, all) => {
  const sizes = [];
  for (const id of all) sizes.push(await table('Photo').file(id, 'file').then(file => file?.size, ({ status }) => status));
  return sizes;
}, ids);

export function specifyResilience() {
  step('a store and a queue of version 0.3.0 should open and arrive', async () => {
    await sql("INSERT INTO data.Site (id, name, visits) VALUES ('mill', 'Mill', 0)");
    await openApp(live, { version: 'released' });
    await isStored(2, ['Site', 'Inspection']);
    await outage(444);
    await inspect('old', 4);
    await restart(() => phone.context.close());
    await until(({ shown, device }) => [shown.sites[0].name, shown.inspections[0].notes, device.status.waiting], ['Mill', 'Rust', 6]);
    await goOnline();
    await hasArrivedOnce('old');
    assert.match(accessLog(), /^413 /m);
  });

  step('the pages of a proxy should mean offline, and reads should then come from the store or fail', async () => {
    const streams = status => accessLog().split(`${status} /.well-known/harper-live`).length;
    for (const status of outages) {
      const before = streams(status);
      await goOffline(status);
      // A query ends at the fourth refusal of a node. A further query reopens the stream at once.
      await eventually(async () => {
        await inPage(({ table }) => new Promise(resolve => {
          const end = table('Site').live({ limit: 1 }, () => resolve(end()), { keep: false });
        }));
        assert.ok(streams(status) > before + 4);
      });
      const answers = await inPage(({ table, login, shown }) => Promise.all([
        shown.sites.length, table('Site').count(), table('Site').find({ where: { name: 'Mill' }, select: ['id'] }), table('Site').get('none'),
        ...[table('Photo').count(), table('Photo').get('none'), table('Photo').link('none', 'file'), login.find('bob')]
          .map(read => read.catch(({ message }) => /device is offline/.test(message))),
      ]));
      assert.deepEqual(answers, [1, 1, [{ id: 'mill' }], undefined, true, true, true, true], `${status}`);
      await goOnline();
    }
    await sql("UPDATE data.Site SET name = 'Old mill'");
    await until(({ shown }) => shown.sites[0].name, 'Old mill');
  });

  step('an inspection with three photos and a mistake should outlast kills, and arrive once after its correction', async () => {
    await goOffline(404);
    assert.match(await inPage(({ table }) => table('Inspection').insert({ score: 4.5 }).catch(({ message }) => message)), /score must be an integer/);
    await inspect('a', 44);
    await restart();
    await until(({ shown: { inspections: [{ site, photos }] } }) => [site.visits, photos.map(({ file }) => file.name)], [2, Array(3).fill('a (ü).jpg')]);
    assert.equal(await inPage(async ({ table }) => (await (await fetch(await table('Photo').link('a1', 'file'))).blob()).size), photoBytes + 1);
    await goOnline();
    await until(({ reported, device }) => [reported.length, device.status.refused], [5, 5]);
    assert.ok(await inPage(({ uploads, device }) => uploads.some(({ sent, total }) => sent > 0 && sent < total) && !device.status.upload));
    await restart();
    assert.equal(await inPage(({ login }) => login.signOut().catch(({ status }) => status)), 409);
    await correct();
    await hasArrivedOnce('a');
  });

  step('a write that the proxy finds too large should stay with its file until it is discarded', async () => {
    await inPage(({ table, photo }, size) => table('Photo').insert({ inspectionId: 'a', file: photo('large', size) }), mostBodyBytes * 0.8);
    await until(refusals, ['Photo 413']);
    assert.equal(await inPage(async ({ device }) => {
      const [{ id, changes }] = await device.refused();
      const { byteLength } = await changes[0].value.file.arrayBuffer();
      const mistake = await device.discard(id).catch(error => error.message);
      if (mistake !== 'Pass an array, as in discard([id])') throw new Error(`A lone id gave: ${mistake}`);
      await device.discard([id]);
      return byteLength;
    }), mostBodyBytes * 0.8);
    assert.deepEqual(await inPage(refusals), []);
  });

  step('photos should stay offline within their budget, not be downloaded again, and leave with their records', async () => {
    await eventually(async () => assert.match(await phone.stored(['pages']), /"id":"a3"/));
    await openApp(live, { offline: { fileCacheBytes: photoBytes * 2.5 } });
    await goOnline();
    // The smaller budget leaves room for two.
    assert.deepEqual(await sizesOf(['a3', 'old1', 'old1']), [photoBytes + 3, photoBytes + 1, photoBytes + 1]);
    await eventually(() => assert.deepEqual(accessLog().match(/^\d+(?= .*\?download)/gm), ['304', '200', '304']));
    await goOffline();
    await openApp(live);
    assert.deepEqual(await sizesOf(['a3', 'old1', 'old2']), [photoBytes + 3, photoBytes + 1, 0]);
    await sql("UPDATE data.Inspection SET owner = '@bob' WHERE id = 'old'");
    await goOnline();
    await eventually(async () => assert.doesNotMatch(await phone.stored(['pages']), /old \(ü\)/));
  });

  step('a connection to IndexedDB that the browser has closed should open again', async () => {
    await goOffline();
    assert.deepEqual(await inPage(async ({ table, add, device, shown }) => {
      const { transaction } = IDBDatabase.prototype, connections = new Set();
      IDBDatabase.prototype.transaction = function (...given) {
        connections.add(this);
        return transaction.apply(this, given);
      };
      for (const hasEvent of [true, false]) {
        await table('Site').count();
        const connection = [...connections].at(-1);
        connection.close();
        if (hasEvent) connection.dispatchEvent(new Event('close'));
        await table('Site').patch('mill', { visits: add(1) });
      }
      return [connections.size, device.status.waiting, shown.sites.length, localStorage.getItem('harper.device ["@ann",""]')];
    }), [3, 2, 1, '2']);
    visits += 2;
  });

  step('a restored profile should send its new work, and hold back only the writes that were in the backup', async () => {
    await restart(closeAndCopy('Ann', 'backup'));
    await goOnline();
    await outage(200);
    await restart(closeAndCopy('backup', 'Ann'));
    await inspect('b', 44);
    await restart();
    await goOnline();
    assert.deepEqual(await inPage(async ({ device }) => {
      const inDoubt = (await device.refused()).filter(({ error }) => error.mayHaveWritten);
      await device.discard(inDoubt.map(({ id }) => id));
      return inDoubt.map(({ changes }) => changes[0].table);
    }), ['Site', 'Site']);
    await correct();
    await hasArrivedOnce('b');
  });

  step('a tab that freezes in the middle of an upload should block no other, and change nothing when it resumes', async () => {
    await goOffline();
    await inspect('c', 44);
    const session = await phone.context.newCDPSession(phone.page), frozen = new Promise(resolve => session.once('Debugger.paused', resolve));
    await session.send('Debugger.enable');
    // A browser freezes no tab within a transaction, so this one waits until it has none.
    await phone.page.evaluate(`{
      const { send } = XMLHttpRequest.prototype;
      XMLHttpRequest.prototype.send = function (body) {
        XMLHttpRequest.prototype.send = send;
        const timer = setInterval(() => {
          if (open > 0) return;
          clearInterval(timer);
          send.call(this, body);
          debugger;
        }, 50);
      };
      let open = 0;
      const { transaction } = IDBDatabase.prototype;
      IDBDatabase.prototype.transaction = function (...given) {
        const begun = transaction.apply(this, given);
        open++;
        for (const end of ['complete', 'abort']) begun.addEventListener(end, () => open--);
        return begun;
      };
      undefined;
    }`);
    await outage();
    await frozen;
    const { page } = await phone.another(phone.gateway.url);
    await open({ page });
    await correct(page);
    await hasArrivedOnce('c', page);
    await eventually(async () => assert.match(await phone.stored.call({ page }, ['pages']), /"id":"c3"/));
    await session.send('Debugger.resume');
    await inPage(({ table, add }) => table('Site').patch('mill', { visits: add(1) }));
    visits++;
    await hasArrivedOnce('c');
    await page.close();
  });

  step('a transfer that takes longer than the idle timeout should finish, and report its progress', async () => {
    const size = 14 * bytesPerSecond;
    const upload = (id, page) => page.evaluate(async ([key, bytes]) => {
      const { connect, PasswordLogin } = await import('./current/index.js'), progress = [];
      const photos = connect({ url: `${location.origin}/unlimited`, auth: await PasswordLogin.of() }).table('Photo');
      const file = new File([new Uint8Array(bytes)], 'large.jpg', { type: 'image/jpeg' });
      await photos.insert({ id: key, inspectionId: 'a', file }, { onProgress: ({ sent, total }) => progress.push(sent / total) });
      return progress;
    }, [id, size]);
    const { page: other } = await phone.another(phone.gateway.url);
    await upload('quick', other);
    await open({ page: other });
    const [progress, sizes] = await Promise.all([upload('slow', other), sizesOf(['quick'])]);
    assert.deepEqual([sizes, progress.at(-1)], [[size], 1]);
    const steps = progress.map((share, at) => Math.max(0, share - (progress[at - 1] ?? 0)));
    assert.ok(steps.reduce((sum, share) => sum + share) < 2, 'the file was sent twice');
    assert.ok(progress.length > 5);
    await eventually(() => assert.equal(accessLog().match(/quick\.file/g).length, 1));
  });
}
