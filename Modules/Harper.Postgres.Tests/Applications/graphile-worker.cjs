// graphile-worker's steps for JobQueueSpecs.
const { EventEmitter, once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Logger, makeWorkerUtils, run } = require('graphile-worker');
const { Pool } = require('pg');

const RETRY = 'This job needs a retry.';
const pgPool = new Pool({ application_name: process.argv[2] });
pgPool.on('error', (error) => console.log(error.message));
pgPool.on('connect', (client) => client.on('error', (error) => console.log(error.message)));
const logger = new Logger(() => (level, message) => {
  if (level === 'error' && !message.includes(RETRY)) console.log(message);
});
const query = async (text, ...values) => (await pgPool.query({ text, values, rowMode: 'array' })).rows[0]?.[0];
let allNodesWork = false;

async function record({ number }) {
  const runs = await query('SELECT record_run($1, $2)', number, process.env.PGHOST);
  while (!(allNodesWork ||= await query('SELECT all_nodes_work()'))) await sleep(500);
  if (number === 5 && runs === 1) throw new Error(RETRY);
}

const steps = {
  async enqueue(utils, count) {
    for (const number of [1, 2]) await utils.addJob('record', { number }, { queueName: 'serial' });
    for (const number of [-1, 3]) await utils.addJob('record', { number }, { jobKey: 'replaced', flags: ['small'] });
    const late = await utils.addJob('record', { number: 4 }, { runAt: new Date('2999-01-01') });
    await utils.rescheduleJobs([late.id], { runAt: new Date(), priority: -1 });
    await utils.addJob('record', { number: -2 }, { jobKey: 'removed' });
    await query("SELECT graphile_worker.remove_job('removed')");
    for (let first = 5; first <= count; first += 100) {
      const spec = "('record', json_build_object('number', n), null, null, null, null, null, null)::graphile_worker.job_spec";
      const sql = `SELECT count(*) FROM graphile_worker.add_jobs(ARRAY(SELECT ${spec} FROM generate_series($1::int, $2::int) n))`;
      await query(sql, first, Math.min(first + 99, count));
    }
  },

  async work(utils) {
    const runner = await run({ pgPool, logger, concurrency: 4, pollInterval: 500, taskList: { record }, parsedCronItems: [] });
    for (let second = 1; await query('SELECT 1 FROM graphile_worker._private_jobs LIMIT 1'); second++) {
      await sleep(1000);
      if (second % 10 !== 0) continue;

      // The jobs of a worker that has crashed would stay locked for four hours.
      const crashed = await query("SELECT array_agg(locked_by) FROM graphile_worker.jobs WHERE locked_at < now() - interval '20 seconds'");
      if (crashed) await utils.forceUnlockWorkers(crashed);
    }
    await runner.stop();
  },

  async report(utils) {
    console.log(await query('SELECT count(*) FROM graphile_worker.jobs'), 'left');
    await utils.cleanup({ tasks: ['GC_JOB_QUEUES', 'GC_TASK_IDENTIFIERS', 'DELETE_PERMAFAILED_JOBS'] });

    // This worker does not poll, so only a notification can tell it of the job.
    const taskList = { greet: (payload) => console.log(payload.text) };
    const events = new EventEmitter();
    const idle = once(events, 'worker:getJob:empty');
    const runner = await run({ pgPool, logger, events, pollInterval: 3_600_000, taskList, crontab: '0 0 29 2 * yearly' });
    await idle;
    while (!(await query("SELECT 1 FROM pg_stat_activity WHERE application_name = 'report' AND query LIKE 'LISTEN%' AND state = 'idle'"))) await sleep(100);
    await Promise.all([once(events, 'job:complete'), utils.addJob('greet', { text: 'notified' })]);
    await runner.stop();
  },
};

async function main(step, count) {
  await steps[step](await makeWorkerUtils({ pgPool, logger }), Number(count));
  console.log('done');
  process.exit();
}

main(...process.argv.slice(2));
