// Reads two transactions from a slot, each on a new connection.
const assert = require('node:assert/strict');
const { Client } = require('pg');
const { LogicalReplicationService, PgoutputPlugin } = require('pg-logical-replication');

async function nextTransaction() {
  const service = new LogicalReplicationService({}, { acknowledge: { auto: false, timeoutSeconds: 0 } });
  const changes = [];
  const end = await new Promise((resolve, reject) => {
    service.on('error', reject);
    service.on('data', (lsn, message) => {
      if (message.new) changes.push({ tag: message.tag, ...message.new });
      if (message.tag === 'commit') resolve(lsn);
    });
    service.subscribe(new PgoutputPlugin({ protoVersion: 1, publicationNames: ['notes'] }), 'notes').catch(reject);
  });
  await service.acknowledge(end);
  await service.stop();
  return changes;
}

async function main() {
  const client = new Client();
  await client.connect();
  await client.query('CREATE TABLE note (id int PRIMARY KEY, body jsonb, done bool); CREATE PUBLICATION notes FOR ALL TABLES');
  await client.query("SELECT * FROM pg_create_logical_replication_slot($1, 'pgoutput')", ['notes']);
  await client.query("INSERT INTO note VALUES (1, '[1]', false)");
  assert.deepEqual(await nextTransaction(), [{ tag: 'insert', id: 1, body: [1], done: false }]);
  await client.query('UPDATE note SET done = true');
  assert.deepEqual(await nextTransaction(), [{ tag: 'update', id: 1, body: [1], done: true }]);
  await client.end();
  console.log('done');
}

main();
