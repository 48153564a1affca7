// A shop with accounts and tickets in PostgreSQL, and a counter of visits in Redis. BUG plants one of four bugs.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { Redis } from 'ioredis';
import pg from 'pg';

const { BUG, DATABASE_URL, REDIS_URL, PORT } = process.env;

const pool = new pg.Pool({ connectionString: DATABASE_URL });
// A broken connection also rejects its pending query.
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
const redis = new Redis(REDIS_URL, { autoResendUnfulfilledCommands: false }).on('error', () => {});

const serializationFailure = '40001';
const deadlockDetected = '40P01';

async function inTransaction(isolation, work) {
  const db = await pool.connect();
  for (;;) {
    try {
      await db.query(`BEGIN ISOLATION LEVEL ${isolation}`);
      const result = await work(db);
      await db.query('COMMIT');
      db.release();
      return result;
    } catch (error) {
      const retries = error.code === serializationFailure || (error.code === deadlockDetected && BUG !== 'deadlock');
      if (retries && (await db.query('ROLLBACK').catch(() => false))) continue;
      db.release(true);
      throw error;
    }
  }
}

async function transfer(db, { from, to, amount }) {
  const lock = BUG === 'lost-update' ? '' : 'FOR UPDATE';
  const balanceOf = async (id) =>
    (await db.query(`SELECT balance FROM accounts WHERE id = $1 ${lock}`, [id])).rows[0].balance;
  const [source, target] = [await balanceOf(from), await balanceOf(to)];
  if (source < amount) return false;
  await db.query('UPDATE accounts SET balance = $2 WHERE id = $1', [from, source - amount]);
  await db.query('UPDATE accounts SET balance = $2 WHERE id = $1', [to, target + amount]);
  return true;
}

const sellNextSeat = 'INSERT INTO tickets SELECT coalesce(max(seat), 0) + 1 FROM tickets RETURNING seat';

/** Runs a command only if the lock still has the token. */
const ifLocked = (token, ...command) =>
  redis.eval("return redis.call('GET', 'lock') == ARGV[1] and redis.call(unpack(ARGV, 2))", 0, token, ...command);

async function addVisits(count) {
  const token = randomUUID();
  for (let attempts = 0; !(await redis.set('lock', token, 'PX', 200, 'NX')); attempts++) {
    if (attempts === 20) return false;
    await sleep(5);
  }
  const total = Number(await redis.get('visits')) + count;
  const reply = await (BUG === 'expired-lock' ? redis.set('visits', total) : ifLocked(token, 'SET', 'visits', total));
  await ifLocked(token, 'DEL', 'lock');
  return reply !== null;
}

const app = express().use(express.json());
app.get('/accounts', async (_request, response) => {
  response.json((await pool.query('SELECT json_object_agg(id, balance) AS balances FROM accounts')).rows[0].balances);
});
app.post('/transfers', async ({ body }, response) => {
  response.status((await inTransaction('READ COMMITTED', (db) => transfer(db, body))) ? 200 : 409).json(body);
});
app.post('/tickets', async (_request, response) => {
  const sell = (db) => db.query(sellNextSeat);
  response.json((await (BUG === 'double-booking' ? sell(pool) : inTransaction('SERIALIZABLE', sell))).rows[0].seat);
});
app.get('/visits', async (_request, response) => response.json(Number(await redis.get('visits'))));
app.post('/visits', async ({ body }, response) => {
  response.status((await addVisits(body.count)) ? 200 : 409).json(body.count);
});
app.listen(PORT);
