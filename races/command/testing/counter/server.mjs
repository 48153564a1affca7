// A lost update. With FAILS, the server does not work if something else has set its PYTHONPATH.
import { createServer } from 'node:http';
import pg from 'pg';

const failure = process.env.PYTHONPATH && process.env.FAILS;
if (failure === 'start') process.exit(1);

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

createServer(async ({ method }, response) => {
  if (failure === 'request') response.statusCode = 500;
  else if (method === 'POST') {
    const { rows } = await pool.query('SELECT total FROM visits');
    await pool.query('UPDATE visits SET total = $1', [rows[0].total + 1]);
  }
  response.end();
}).listen(3000);
