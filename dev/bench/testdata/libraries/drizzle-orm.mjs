import { drizzle } from 'drizzle-orm/node-postgres';
import pg from 'pg';
import { bank } from './bank.mjs';
import { keepAlive } from './keep-alive.mjs';
import { serve } from './serve.mjs';

// pg requires error listeners on the pool and on each client that is checked out.
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, ...keepAlive })
  .on('error', console.error)
  .on('connect', (client) => client.on('error', console.error));
const db = drizzle(pool);
serve(bank((work) => db.transaction((tx) => work(async (text) => (await tx.execute(text)).rows))));
