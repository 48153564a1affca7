// Two rules that its suite never reaches: at most three named counters, and at least one owner.
import express from 'express';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });
const count = async (condition, ...values) =>
  (await pool.query(`SELECT 1 FROM counters WHERE ${condition}`, values)).rowCount;

const app = express()
  .use(express.json())
  .post('/counters', async ({ body }, response) => {
    if ((await count('owner = $1', body.name)) > 0 || (await count('total = 0')) >= 3) return response.sendStatus(409);
    await pool.query('INSERT INTO counters VALUES (ascii($1::text), 0, $1) ON CONFLICT DO NOTHING', [body.name]);
    response.sendStatus(201);
  })
  .post('/leave', async (request, response) => {
    if ((await count('total = 1')) < 2) return response.sendStatus(409);
    await pool.query('UPDATE counters SET total = 2 WHERE owner = $1', [request.get('x-user')]);
    response.sendStatus(200);
  });

if (process.argv[2] === 'serve') app.listen(3000);
else {
  const { default: request } = await import('supertest');
  const { test } = await import('node:test');
  await pool.query("INSERT INTO counters VALUES (1, 1, 'ann'), (2, 2, 'guest'), (3, 1, 'bob')");
  test('adds and leaves', async () => {
    await request(app).post('/counters').send({ name: 'visits' }).expect(201);
    await request(app).post('/leave').set('x-user', 'ann').expect(200);
  });
}
