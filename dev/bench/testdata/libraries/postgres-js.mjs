// The process crashes if a new connection fails during the driver's own query for types (porsager/postgres, issue 1192).
import postgres from 'postgres';
import { serve } from './serve.mjs';

const sql = postgres(process.env.DATABASE_URL);
serve({
  add: async ({ value }) => void (await sql`INSERT INTO tasks VALUES (${value})`),
  read: async () => (await sql`SELECT id FROM tasks`).map(({ id }) => id),
});
