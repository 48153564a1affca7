// Many routes with a table each, and three that a long test reaches last.
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
let isOpen = false;

async function increment(table) {
  const { rows } = await pool.query(`SELECT total FROM ${table}`);
  await pool.query(`UPDATE ${table} SET total = $1`, [rows[0].total + 1]);
}

const routes = {
  async open() {
    await pool.query('UPDATE openings SET total = total + 1');
    isOpen = true;
  },
  likes: () => increment('likes'),
  // Its statements do not show that it depends on an earlier request.
  sales: () => (isOpen ? increment('sales') : pool.query('UPDATE sales SET total = total + 1')),
};

createServer(async ({ url }, response) => {
  const name = url.slice(1);
  if (name !== '') await (routes[name]?.() ?? pool.query(`UPDATE ${name} SET total = total + 1`));
  response.end();
}).listen(3000);
