// The first two routes have two commits each, and a crash between them does harm for different reasons.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import pg from 'pg';

// A large file moves the program under the supervisor.
await import(process.env.BUNDLE);

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const add = async (table) => (await pool.query(`INSERT INTO ${table} VALUES ('a') ON CONFLICT DO NOTHING`)).rowCount;
const { rows } = await (await pool.connect()).query('SELECT pg_try_advisory_lock(1) AS "isAlone"');
const hadOrder = rows[0].isAlone && (await pool.query('SELECT FROM orders')).rowCount > 0;
const lock = '/tmp/import.lock';

const routes = {
  // Only the crashed node has the file.
  async '/imports'() {
    if (existsSync(lock)) return;
    writeFileSync(lock, '');
    await add('imports');
    await add('items');
    rmSync(lock);
  },
  // Only a copy that starts alone after the crash sees the order.
  async '/orders'() {
    if (hadOrder) return;
    await add('orders');
    await add('receipts');
  },
  async '/visits'() {
    const client = await pool.connect();
    await client.query('BEGIN');
    const { rows } = await client.query('SELECT total FROM visits FOR UPDATE');
    await client.query('UPDATE visits SET total = $1', [rows[0].total + 1]);
    await client.query('COMMIT');
    client.release();
  },
};

createServer(async ({ url }, response) => response.end(await routes[url]?.())).listen(3000);
