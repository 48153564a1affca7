// Forms need a session and its CSRF token. Concurrent deposits lose an update.
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const [session, token] = [randomBytes(16).toString('hex'), randomBytes(16).toString('hex')];

async function deposit(id) {
  const { rows } = await pool.query('SELECT balance FROM wallets WHERE id = $1', [id]);
  if (rows.length > 0) await pool.query('UPDATE wallets SET balance = $1 WHERE id = $2', [rows[0].balance + 10, id]);
  return rows.length > 0 ? 200 : 404;
}

createServer(async (request, response) => {
  const { url, method, headers } = request;
  const form = new URLSearchParams(await text(request));
  if (url === '/logo.png') return response.writeHead(200, { 'content-type': 'image/png' }).end();
  if (method === 'GET') {
    response.writeHead(200, { 'content-type': 'text/html', 'set-cookie': `sid=${session}` });
    return response.end(`<input type="hidden" name="csrf" value="${token}">`);
  }
  const isOwnForm = headers.origin === `http://${headers.host}` && form.get('csrf') === token;
  if (!isOwnForm || headers.cookie !== `sid=${session}`) return response.writeHead(403).end();
  if (url !== '/wallets') return response.writeHead(await deposit(url.split('/')[2])).end();
  const { rows } = await pool.query('INSERT INTO wallets DEFAULT VALUES RETURNING id');
  response.writeHead(303, { location: `/wallets/${rows[0].id}` }).end();
}).listen(process.env.PORT);
