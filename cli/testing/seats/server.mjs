// Sells seats, and mails each ticket in the background. BUG plants a race, or forgets tickets in a crash.
import { createServer } from 'node:http';
import pg from 'pg';

const { BUG, DATABASE_URL, PORT } = process.env;

const pool = new pg.Pool({ connectionString: DATABASE_URL });
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

const mail = () => pool.query('UPDATE tickets SET is_mailed = true WHERE NOT is_mailed').catch(() => {});

async function sell(seat) {
  const db = await pool.connect();
  try {
    await db.query(BUG === 'race' ? 'BEGIN' : `BEGIN; SELECT pg_advisory_xact_lock(${seat})`);
    const isFree = (await db.query('SELECT FROM tickets WHERE seat = $1', [seat])).rowCount === 0;
    if (isFree) await db.query('INSERT INTO tickets (seat) VALUES ($1)', [seat]);
    await db.query('COMMIT');
    db.release();
    return isFree;
  } catch (error) {
    db.release(true);
    throw error;
  }
}

if (BUG !== 'forget') setInterval(mail, 1000);

createServer(async ({ url }, response) => {
  const isSold = await sell(Number(url.split('/')[2])).catch(() => undefined);
  if (isSold && BUG === 'forget') setTimeout(mail, 1000);
  response.writeHead(isSold === undefined ? 503 : isSold ? 200 : 409).end();
}).listen(PORT);
