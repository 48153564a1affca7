// A shop with accounts and tickets in PostgreSQL. BUG plants one of three bugs.
import express from 'express';
import pg from 'pg';

const { BUG, DATABASE_URL, PORT } = process.env;

const pool = new pg.Pool({ connectionString: DATABASE_URL, keepAlive: true, keepAliveInitialDelayMillis: 5000 });
// A broken connection also rejects its pending query.
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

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
app.listen(PORT);
