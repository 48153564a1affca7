// A nightly clean-up, and two other jobs. Their schedulers drop a run that is late, and each waits in another way.
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const dayMs = 86_400_000;

async function removeEmptyCarts() {
  const isOld = process.env.FIXED === 'true' ? "created_at < now() - interval '1 h'" : 'true';
  const { rows } = await pool.query(`SELECT id FROM carts WHERE id NOT IN (SELECT cart FROM items) AND ${isOld}`);
  for (const { id } of rows) await pool.query('DELETE FROM carts WHERE id = $1', [id]);
}

function runDailyAt(timeMs, work) {
  const waitMs = dayMs - ((Date.now() - timeMs) % dayMs);
  const dueMs = Date.now() + waitMs;
  setTimeout(() => {
    if (Date.now() < dueMs + 1000) work();
    runDailyAt(timeMs, work);
  }, waitMs);
}

async function addCart(_, response) {
  const { rows } = await pool.query('INSERT INTO carts DEFAULT VALUES RETURNING id');
  await pool.query('INSERT INTO items VALUES ($1)', [rows[0].id]);
  response.end();
}

if (process.env.ROLE === 'worker') {
  runDailyAt(Date.parse('1970-01-01T01:17:41Z'), removeEmptyCarts);
} else {
  runDailyAt(Date.parse('1970-01-01T02:43:41Z'), () => pool.query('DELETE FROM reports'));
  setInterval(() => new Date().toISOString().includes('T05:23:00') && pool.query('SELECT FROM reports'), 1000);
  createServer(addCart).listen(3000);
}
