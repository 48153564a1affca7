// A stately queue stops for good once a batch has a new and a retried job with one key (timgit/pg-boss, issue 535).
// Each task belongs to one of three customers, and a job finishes all open tasks of its customer.
import PgBoss from 'pg-boss';
import { finishedTasks, pool } from './pool.mjs';
import { retry } from './retry.mjs';
import { serve } from './serve.mjs';

const db = { executeSql: (text, values) => pool.query(text, values) };
const boss = await retry(async () => {
  const started = await new PgBoss({ db, maintenanceIntervalSeconds: 5 }).on('error', console.error).start();
  await started.createQueue('sync', { policy: 'stately', retryLimit: 1000, expireInSeconds: 5 });
  return started;
});
const sync = ({ data }) => pool.query('UPDATE tasks SET done = true WHERE id % 3 = $1', [data.customer]);
await boss.work('sync', { batchSize: 10 }, (jobs) => Promise.all(jobs.map(sync)));

async function add({ value }) {
  const customer = value % 3;
  await pool.query('INSERT INTO tasks VALUES ($1)', [value]);
  await boss.send('sync', { customer }, { singletonKey: String(customer) });
}

serve({ add, read: finishedTasks });
