// Routes that only enqueue, with their worker and their suite. The argument names the role. The suite runs the task inline.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import pg from 'pg';

const role = process.argv[2];
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });

/** It crashes the worker if another case replaces the data while it runs. */
async function add(id) {
  const { rowCount } = await db.query('UPDATE counters SET total = total + 1 WHERE id = $1', [id]);
  await sleep(700);
  assert.equal((await db.query("UPDATE counters SET owner = 'task' WHERE id = $1", [id])).rowCount, rowCount);
}

async function enqueue({ params: { id } }, response) {
  await (role === 'suite' ? add(id) : db.query("INSERT INTO que_jobs (job_class, counter) VALUES ('add', $1)", [id]));
  response.sendStatus(202);
}

async function work() {
  await db.query('INSERT INTO que_lockers VALUES (1) ON CONFLICT DO NOTHING');
  console.log('ready');
  for (;;) {
    // Only a registered worker gets jobs.
    const { rows } = await db.query('SELECT id, counter FROM que_jobs, que_lockers');
    for (const { id, counter } of rows) {
      await add(counter);
      await db.query('DELETE FROM que_jobs WHERE id = $1', [id]);
    }
    await sleep(2000);
  }
}

async function runSuite() {
  const { default: request } = await import('supertest');
  for (const [id, action] of ['add', 'increment', 'raise'].entries()) {
    await db.query(`DELETE FROM counters; INSERT INTO counters VALUES (${id}, 100)`);
    await request(app).post(`/${action}/${id}`).expect(202);
  }
  await db.end();
}

const app = express().post('/add/:id', enqueue).post('/increment/:id', enqueue).post('/raise/:id', enqueue);

if (role === 'suite') await runSuite();
else if (role === 'worker') await work();
else app.listen(3000);
