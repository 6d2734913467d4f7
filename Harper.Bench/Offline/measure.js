// One server and one browser profile on disk for each system, one after the other. Both keep the rows in IndexedDB. run.sh starts this.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { openProfile } from '../../Harper.Console/specs/browser.js';
import { admin, folder, killNodes, startNode } from '../../Harper.Console/specs/nodes.js';
import { rowsFrom } from './rows.js';

const share = Number(process.argv[2] ?? 1), [rows, writes] = [100_000 * share, 10_000 * share], address = process.env.ADDRESS ?? '127.0.0.2';
const bundle = '../Harper.Host/Development/Templates/bundle', sizeOf = (...files) => files.reduce((sum, file) => sum + gzipSync(readFileSync(file)).length, 0);

/** Each step gets a browser that has just started, and returns its milliseconds. */
async function timed(name, url, step, argument) {
  const context = await openProfile(`${folder}/${name}-profile`), [page] = context.pages();
  try {
    await page.goto(url);
    const ms = await page.evaluate(step, { rows, writes, admin, ...argument });
    console.error(`${name}, ${argument.what}: ${Math.round(ms)} ms`);
    return ms;
  } finally {
    await context.close();
  }
}

async function measureOurs() {
  const node = await startNode(address), files = {
    'schema.graphql': 'type Row @table @export { id: ID @primaryKey title: String owner: String done: Boolean votes: Int due: Float }',
    'web/index.html': '<!doctype html>',
    ...Object.fromEntries(['index.js', 'offline.js'].map(name => [`web/${name}`, readFileSync(`${bundle}/${name}`, 'utf8')])),
    'config.yaml': '{ graphqlSchema: { files: schema.graphql }, static: { files: web/** } }',
  };
  for (const [file, payload] of Object.entries(files)) await node.call('set_component_file', { project: 'rows', file, payload });
  await node.kill();
  await node.start();
  for (let first = 0; first < rows; first += 1000) await node.call('insert', { table: 'Row', records: rowsFrom(first, rows) });

  const step = async ({ rows: count, writes: edits, admin: auth, what }) => {
    const { connect } = await import('/index.js'), began = performance.now();
    let isOnline = what === 'load';
    const harper = connect({ auth, offline: true, fetch: (...request) => (isOnline ? fetch(...request) : Promise.reject(new Error('offline'))) });
    const table = harper.table('Row'), all = await new Promise(resolve => table.live({}, found => found.length === count && resolve(found)));
    if (what === 'open') return performance.now() - began;
    if (what === 'load') {
      // A reading transaction waits for the one that stores the result.
      const [{ name }] = await indexedDB.databases(), resultOf = request => new Promise(resolve => request.onsuccess = () => resolve(request.result));
      for (const store = await resultOf(indexedDB.open(name)); !await resultOf(store.transaction('heads').objectStore('heads').count());) continue;
      return performance.now() - began;
    }
    await Promise.all(all.slice(0, edits).map(({ id }) => table.patch(id, { title: 'Edited' })));
    const connected = performance.now();
    isOnline = true;
    dispatchEvent(new Event('online'));
    await (await harper.device).sent();
    return performance.now() - connected;
  };
  const times = [];
  for (const what of ['load', 'open', 'send']) times.push(await timed('ours', `http://${address}:9926/`, step, { what }));
  assert.deepEqual(await node.call('sql', { sql: "SELECT COUNT(*) AS n FROM data.`Row` WHERE title = 'Edited'" }), [{ n: writes }]);
  killNodes();
  return [...times, sizeOf(`${bundle}/index.js`, `${bundle}/offline.js`)];
}

async function measurePouch() {
  mkdirSync(`${folder}/pouch`);
  const server = fork(new URL('pouch-server.js', import.meta.url), [address, `${folder}/pouch`, rows]), url = `http://${address}:5984/`;
  process.on('exit', () => server.kill());
  await once(server, 'message');

  const step = async ({ rows: count, writes: edits, what }) => {
    const began = performance.now(), local = new PouchDB('rows'), [remote, batches] = [`${location.origin}/db/rows`, { batch_size: 1000 }];
    const check = (found, wanted) => {
      if (found !== wanted) throw new Error(`${what}: ${found} rows instead of ${wanted}`);
      return performance.now();
    };
    if (what === 'load') return check((await local.replicate.from(remote, batches)).docs_written, count) - began;
    if (what === 'open') return check((await local.allDocs({ include_docs: true })).rows.length, count) - began;
    const { update_seq: since } = await local.info();
    await local.bulkDocs((await local.allDocs({ include_docs: true, limit: edits })).rows.map(({ doc }) => ({ ...doc, title: 'Edited' })));
    const connected = performance.now();
    return check((await local.replicate.to(remote, { ...batches, since })).docs_written, edits) - connected;
  };
  const times = [];
  for (const what of ['load', 'open', 'send']) times.push(await timed('pouch', url, step, { what }));
  server.kill();
  return [...times, sizeOf(`${process.env.PEER}/node_modules/pouchdb/dist/pouchdb.min.js`)];
}

const systems = [await measureOurs(), await measurePouch()].reverse(), number = value => value.toLocaleString('en');
console.log('| | PouchDB | This system |\n|---|---|---|');
[`first load of ${number(rows)} rows`, 'opening them from the store', `sending ${number(writes)} queued writes`, 'the client, with gzip'].forEach((row, at) =>
  console.log(`| ${row} | ${systems.map(figures => `${(figures[at] / 1000).toPrecision(3)} ${at < 3 ? 's' : 'kB'}`).join(' | ')} |`));
