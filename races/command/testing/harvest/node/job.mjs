// A background job that crashes if a case's rows arrive while it runs, or if the history of migrations is replaced.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import './server.mjs';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const ids = async () => (await pool.query('SELECT id FROM counters')).rows.map(({ id }) => id);

// The job ends after a few rounds, because ftest would otherwise watch thousands of its statements.
for (let round = 0; round < 4; round++) {
  const before = await ids();
  for (let step = 0; step < 100; step++) assert.ok((await ids()).every((id) => before.includes(id)));
  assert.equal((await pool.query('TABLE knex_migrations')).rowCount, 1);
  await sleep(150);
}
