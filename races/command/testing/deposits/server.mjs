// Concurrent deposits lose an update. Interest is added atomically.
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

async function deposit() {
  const db = await pool.connect();
  await db.query('BEGIN');
  const { rows } = await db.query('SELECT balance FROM accounts');
  await db.query('UPDATE accounts SET balance = $1', [rows[0].balance + 10]);
  await db.query('COMMIT');
  db.release();
}

createServer(async ({ url }, response) => {
  if (url === '/deposits') await deposit();
  if (url === '/interest') await pool.query('UPDATE accounts SET balance = balance + 1');
  response.end();
}).listen(process.env.PORT);
