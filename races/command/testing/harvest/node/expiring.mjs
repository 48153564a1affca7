// Its tokens are valid for three seconds. One route loses updates, one is atomic and stores the time, and one loses updates only in 2020.
import express from 'express';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

const app = express()
  .post('/sale', async (_, response) => {
    const { rows } = await pool.query('SELECT total FROM counters WHERE id = 3');
    const total = new Date().getUTCFullYear() === 2020 ? rows[0].total + 1 : 'total + 1';
    await pool.query(`UPDATE counters SET total = ${total} WHERE id = 3`);
    response.sendStatus(200);
  })
  .use((request, response, next) => {
    const ageMs = Date.now() - Number(request.get('x-issued-at'));
    return ageMs >= 0 && ageMs < 3000 ? next() : response.sendStatus(401);
  })
  .post('/add', async (_, response) => {
    const { rows } = await pool.query('SELECT total FROM counters WHERE id = 1');
    await pool.query('UPDATE counters SET total = $1 WHERE id = 1', [rows[0].total + 1]);
    response.sendStatus(200);
  })
  .post('/stamp', async (_, response) => {
    await pool.query('UPDATE counters SET total = total + 1, owner = $1 WHERE id = 2', [new Date().toISOString()]);
    response.sendStatus(200);
  });

if (process.argv[2] === 'serve') app.listen(3000);
else {
  const { default: request } = await import('supertest');
  const { test } = await import('node:test');
  const send = (path) => request(app).post(path).set('x-issued-at', Date.now()).expect(200);
  await pool.query("INSERT INTO counters VALUES (1, 1, 'ann'), (2, 1, 'bob'), (3, 1, 'eve')");
  test('adds', () => send('/add'));
  test('stamps in the past', (context) => {
    context.mock.timers.enable({ apis: ['Date'], now: Date.UTC(2020, 0, 2, 3, 4, 5) });
    return send('/stamp');
  });
  test('sells in the past', (context) => {
    context.mock.timers.enable({ apis: ['Date'], now: Date.UTC(2020, 0, 2, 3, 4, 5) });
    return send('/sale');
  });
}
