// It reads the catalog in its first request, and /visits has a lost update. MEMORY names what else it remembers.
import { createServer } from 'node:http';
import pg from 'pg';

// A large file makes the start count as costly.
await import(process.env.BUNDLE);

const { DATABASE_URL, MEMORY } = process.env;
const pool = new pg.Pool({ connectionString: DATABASE_URL });
let schema;
let cached;
let notes = 0;
let visits = 0;

async function readSchema() {
  for (let i = 0; i < 20; i++) await pool.query('SELECT count(*) FROM pg_class');
}

const routes = {
  async '/notes'() {
    await pool.query('INSERT INTO notes (number) VALUES ($1)', [MEMORY === 'counter' ? ++notes : 0]);
    return 200;
  },
  async '/visits'() {
    if (MEMORY === 'limit' && ++visits > 2) return 403;
    const total = cached ?? (await pool.query('SELECT total FROM visits')).rows[0].total;
    if (MEMORY === 'cache') cached = total + 1;
    await pool.query('UPDATE visits SET total = $1', [total + 1]);
    return 200;
  },
};

createServer(async ({ url }, response) => {
  schema ??= readSchema();
  await schema;
  response.writeHead(await routes[url]()).end();
}).listen(3000);
