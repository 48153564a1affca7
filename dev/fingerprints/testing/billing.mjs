/** Sells one seat, or with the argument `bill` invoices the sold seats. Both check before they insert, without a lock. */
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', () => {});

if (process.argv[2] === 'bill') {
  const { rows } = await pool.query('SELECT seat FROM tickets EXCEPT SELECT seat FROM invoices');
  for (const { seat } of rows) await pool.query('INSERT INTO invoices VALUES ($1)', [seat]);
  await pool.end();
} else {
  createServer(async (request, response) => {
    if (request.method !== 'POST') return response.end();
    if ((await pool.query('SELECT seat FROM tickets')).rowCount > 0) return response.writeHead(409).end();
    await pool.query('INSERT INTO tickets VALUES (1)');
    response.writeHead(201).end();
  }).listen(process.env.PORT);
}
