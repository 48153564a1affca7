import pg from 'pg';
import Pool from 'pg-pool';
import { keepAlive } from './keep-alive.mjs';
import { serve } from './serve.mjs';

// The versions of pg that include this pool cannot connect on current versions of Node.js.
const pool = new Pool({ connectionString: process.env.DATABASE_URL, ...keepAlive }, pg.Client);
pool.on('error', console.error);
serve({
  add: async ({ value }) => void (await pool.query('INSERT INTO tasks VALUES ($1)', [value])),
  read: async () => (await pool.query('SELECT id FROM tasks')).rows.map(({ id }) => id),
});
