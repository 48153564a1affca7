// Each route shows one thing that a search for races must handle.
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
// Every run of a search loads the program again, and most tests need no queue.
const redis = process.env.REDIS_URL && new (await import('ioredis')).Redis(process.env.REDIS_URL);
const queryOn =
  (db) =>
  async (sql, ...values) =>
    (await db.query(sql, values)).rows[0];
const query = queryOn(pool);

async function transaction(work) {
  const db = await pool.connect();
  await db.query('BEGIN');
  const result = await work(queryOn(db));
  await db.query('COMMIT');
  db.release();
  return result;
}

async function takeItem(one) {
  const { count } = await one('SELECT count FROM stock');
  await one('UPDATE stock SET count = $1', count - 1);
  return true;
}

let mutex = Promise.resolve();
const wordOfThisStart = [...randomBytes(6)].map((byte) => (byte % 2 ? 'on' : 'off')).join(' ');

const routes = {
  carts: () => query('INSERT INTO carts (token) VALUES ($1) RETURNING id, token', randomBytes(12).toString('hex')),
  // The lock on the cart protects against a double click, but not against another customer.
  pay: (id, token) =>
    transaction(async (one) => {
      const sql = 'UPDATE carts SET is_paid = true WHERE id = $1 AND token = $2 AND NOT is_paid RETURNING id';
      return (await one(sql, id, token)) !== undefined && takeItem(one);
    }),
  take: () => takeItem(query),
  'take-with-mutex': () => (mutex = mutex.then(() => takeItem(query))),
  async 'take-or-decline'() {
    const { count } = await query('SELECT count FROM stock');
    const taken = await query('UPDATE stock SET count = $1 - 1 WHERE count = $1 RETURNING 1', count);
    return { isDeclined: taken === undefined };
  },
  orders: () =>
    transaction(async (one) => {
      const { id } = await one('INSERT INTO orders DEFAULT VALUES RETURNING id');
      await redis.rpush('confirm', id);
    }),
  async 'take-and-report'() {
    await query('UPDATE stock SET count = count - 1');
    await redis.rpush('report', 1);
  },
  drafts: () => query('INSERT INTO orders DEFAULT VALUES RETURNING id'),
  lines: async (id) => (await query('INSERT INTO lines SELECT id FROM orders WHERE id = $1 RETURNING 1', id)) ?? false,
  async tokens() {
    if (await query('SELECT 1 FROM notes')) return false;
    await query("INSERT INTO notes VALUES ('issued')");
    return { sha1: `c0ffee${randomBytes(17).toString('hex')}` };
  },
  reset: () => query('TRUNCATE notes'),
  names: async () =>
    (await query('SELECT 1 FROM names')) === undefined &&
    query(`INSERT INTO names VALUES ('a')${process.env.IS_FIXED ? ' ON CONFLICT DO NOTHING' : ''}`),
  notes: () => query("INSERT INTO notes VALUES ('a')"),
  erratic: () => transaction((one) => takeItem(one).then(() => one('INSERT INTO notes VALUES ($1)', wordOfThisStart))),
};

createServer(async ({ url, headers }, response) => {
  const [, route, id] = url.split('/');
  try {
    const result = await routes[route](id, headers.authorization);
    response.writeHead(result === false ? 409 : 200).end(JSON.stringify(result));
  } catch {
    response.writeHead(500).end();
  }
}).listen(process.env.PORT);

while (process.env.ROLE === 'worker') {
  const [queue, id] = await redis.blpop('confirm', 'report', 0);
  if (queue === 'report') await query('INSERT INTO notes SELECT count FROM stock');
  else await query('UPDATE orders SET is_confirmed = true WHERE id = $1', id);
}
