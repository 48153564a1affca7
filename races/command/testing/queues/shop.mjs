/** The routes and the task that the Node.js queues share. */

import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

async function creditEachTime({ id, amount }) {
  await pool.query('INSERT INTO ledger (order_id, amount) VALUES ($1, $2)', [id, amount]);
  await pool.query('UPDATE accounts SET balance = balance + $1 WHERE id = 1', [amount]);
}

async function creditOnce({ id, amount }) {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const { rowCount } = await client.query(
      'INSERT INTO ledger (order_id, amount, idempotency_key) VALUES ($1, $2, $1) ON CONFLICT DO NOTHING',
      [id, amount],
    );
    if (rowCount === 1) await client.query('UPDATE accounts SET balance = balance + $1 WHERE id = 1', [amount]);
    await client.query('COMMIT');
    client.release();
  } catch (error) {
    client.release(error);
    throw error;
  }
}

export const credit = process.env.FIXED === 'true' ? creditOnce : creditEachTime;

export function serve(enqueue) {
  createServer(async (request, response) => {
    if (request.method === 'POST') {
      await pool.query('INSERT INTO orders (id, amount) VALUES (1, 10) ON CONFLICT DO NOTHING');
      await enqueue({ id: 1, amount: 10 });
      response.end('{}');
    } else {
      const { rows } = await pool.query('SELECT balance FROM accounts');
      response.end(JSON.stringify(rows[0]));
    }
  }).listen(process.env.PORT);
}
