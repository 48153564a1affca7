// A counter on PostgreSQL or MySQL. It has a single connection, so that a test can wrap everything in a transaction.
import express from 'express';

const url = process.env.DATABASE_URL;
const connections = process.env.PORT && !process.env.NODE_TEST_CONTEXT ? 4 : 1;

async function connect() {
  if (url.startsWith('mysql')) {
    const pool = (await import('mysql2/promise')).createPool({ uri: url, connectionLimit: connections });
    return { query: async (sql) => (await pool.query(sql))[0], end: () => pool.end() };
  }
  const pool = new (await import('pg')).default.Pool({ connectionString: url, max: connections });
  return { query: async (sql) => (await pool.query(sql)).rows, end: () => pool.end() };
}

export const db = await connect();
export const redis = process.env.REDIS_URL && new (await import('ioredis')).Redis(process.env.REDIS_URL);
export const services = { notify: () => fetch('https://hooks.example.com/') };

export const app = express()
  .use(express.json(), async (request, response, next) =>
    !redis || (await redis.get(`login:${request.get('x-login')}`)) ? next() : response.sendStatus(401),
  )
  .get('/counters/:id', async ({ params }, response) =>
    response.json(await db.query(`SELECT * FROM counters WHERE id = ${Number(params.id)}`)),
  )
  .post('/counters/:id/add', async ({ params, body }, response) => {
    const [counter] = await db.query(`SELECT total FROM counters WHERE id = ${Number(params.id)}`);
    if (!counter) return response.sendStatus(404);
    const amount = Number(body.amount);
    const total = process.env.IS_FIXED ? `total + ${amount}, version = version + 1` : counter.total + amount;
    await db.query(`UPDATE counters SET total = ${total} WHERE id = ${Number(params.id)}`);
    response.sendStatus(200);
  })
  .delete('/counters/:id', async ({ params }, response) => {
    await db.query(`DELETE FROM counters WHERE id = ${Number(params.id)}`);
    response.sendStatus(204);
  })
  .post('/announce', async (_, response) => {
    if (process.env.EXITS_WITHOUT_MOCK && !services.notify.mock) process.exit(7);
    await services.notify();
    await db.query("UPDATE counters SET owner = 'announced'");
    response.sendStatus(200);
  });
