// A service that is assembled from the parts that DESIGN names. Each request is one transaction, which is retried.
import { createHash, randomBytes, randomInt, randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const design = JSON.parse(process.env.DESIGN);
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

const newId = {
  uuid: () => randomUUID(),
  hex: () => randomBytes(12).toString('hex'),
  base64: () => randomBytes(9).toString('base64url'),
  letters: () => Array.from({ length: 10 }, () => String.fromCharCode(97 + randomInt(26))).join(''),
  sortable: () => Date.now().toString(36) + randomBytes(4).toString('hex'),
  sequence: async (one) => `item-${(await one("SELECT nextval('shared') AS id")).id}`,
}[design.ids];

class Refusal extends Error {}

const steps = {
  async withdraw(one, account) {
    const { balance } = await one('SELECT balance FROM accounts WHERE id = $1', account);
    if (balance < design.amount) throw new Refusal();
    return one(
      'UPDATE accounts SET balance = $2, seen = now() WHERE id = $1 RETURNING balance',
      account,
      balance - design.amount,
    );
  },
  async borrow(one, account) {
    if ((await one('SELECT sum(balance) FROM accounts')).sum < 2 * design.amount) throw new Refusal();
    await one(
      'UPDATE accounts SET balance = balance - $2, etag = md5(random()::text) WHERE id = $1',
      account,
      2 * design.amount,
    );
  },
  async append(one, account) {
    const { count } = await one('SELECT count(*) FROM items');
    const item = await one('INSERT INTO items VALUES ($1, $2, $3) RETURNING *', await newId(one), account, count);
    await one('INSERT INTO parts (item, data) VALUES ($1, $2)', item.id, { item, at: Date.now(), [item.id]: count });
    await one('UPDATE accounts SET last_item = $2 WHERE id = $1', account, item.id);
    return item;
  },
  async replace(one, account) {
    await one('DELETE FROM items WHERE account = $1', account);
    return one('INSERT INTO items VALUES ($1, $2, 0) RETURNING id', await newId(one), account);
  },
  async receipt(one, _, startMs) {
    const values = [randomInt(1_000_000), Date.now() - startMs, Date.now() + 3_600_000];
    const { id } = await one(
      'INSERT INTO receipts (pin, took_ms, expires) VALUES ($1, $2, $3) RETURNING id',
      ...values,
    );
    return one(
      'UPDATE receipts SET code = $2 WHERE id = $1 RETURNING id, code',
      id,
      createHash('md5').update(String(id)).digest('hex'),
    );
  },
  enqueue: async (one, account) =>
    one('INSERT INTO outbox (payload) VALUES ($1) RETURNING id', JSON.stringify({ account, nonce: await newId(one) })),
  log: (one, account) => one('INSERT INTO events VALUES ($1)', `account ${account} at ${new Date()}`),
};

const writers = {
  heartbeat: "INSERT INTO beats VALUES (nextval('shared'))",
  scan: 'UPDATE accounts SET scans = scans + 1, seen = now()',
  relay: 'UPDATE outbox SET sent = now() WHERE sent IS NULL',
  log: "INSERT INTO events VALUES ('tick')",
};

async function transaction(work) {
  for (;;) {
    const db = await pool.connect();
    try {
      await db.query(`BEGIN ISOLATION LEVEL ${design.isolation}`);
      const result = await work(async (sql, ...values) => (await db.query(sql, values)).rows[0]);
      await db.query('COMMIT');
      return result;
    } catch (error) {
      await db.query('ROLLBACK');
      if (!['40001', '40P01'].includes(error.code)) throw error;
    } finally {
      db.release();
    }
    await sleep(randomInt(20));
  }
}

for (const { name, everyMs } of design.writers) setInterval(() => transaction((one) => one(writers[name])), everyMs);

createServer(async (request, response) => {
  const [, route, account] = request.url.split('/');
  const startMs = Date.now();
  try {
    const results = await transaction(async (one) => {
      const all = {};
      for (const step of route.split('-')) all[step] = await steps[step](one, account, startMs);
      return all;
    });
    response.end(JSON.stringify(results));
  } catch (error) {
    response.writeHead(error instanceof Refusal ? 409 : 500).end(error.message);
  }
}).listen(80);
