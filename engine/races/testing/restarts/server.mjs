// The first three routes have two commits each, and a crash between them does harm for different reasons.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';
import pg from 'pg';

// A large file makes the start count as costly.
await import(process.env.BUNDLE);

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const add = async (table) => (await pool.query(`INSERT INTO ${table} VALUES ('a') ON CONFLICT DO NOTHING`)).rowCount;
const marker = '/tmp/running';
// With the marker, only a start after a crash looks at the orders.
const recovers = process.env.START === 'orders' || existsSync(marker);
if (process.env.START === 'marker') writeFileSync(marker, '');
const hadOrder = recovers && (await pool.query('SELECT FROM orders')).rowCount > 0;
const lock = '/tmp/import.lock';

const routes = {
  async '/teams'() {
    if (await add('teams')) await add('owners');
  },
  // Only the crashed node has the file.
  async '/imports'() {
    if (existsSync(lock)) return;
    writeFileSync(lock, '');
    await add('imports');
    await add('items');
    rmSync(lock);
  },
  // Only a start after the crash sees the order.
  async '/orders'() {
    if (hadOrder) return;
    await add('orders');
    await add('receipts');
  },
  // This is correct, but only the first copy does the second step.
  async '/notes'() {
    await add('notes');
    if (hostname() === 'app1') await add('drafts');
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
