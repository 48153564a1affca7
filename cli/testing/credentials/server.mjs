// Loses an update, and copies its credentials to places with plain names. Each of them contains "zzzzzz".
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { Redis } from 'ioredis';
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const redis = new Redis(process.env.REDIS_URL);

createServer(async ({ method, url, headers }, response) => {
  if (method === 'GET') {
    response.setHeader('set-cookie', `shop=s%3Azzzzzz${randomBytes(24).toString('hex')}.c2lnbmF0dXJl`).end();
    return;
  }
  const [key, session] = [url.split('/')[2], /%3A(\w+)/.exec(headers.cookie)[1]];
  const { rows } = await db.query('SELECT token_balance FROM projects WHERE ping_key = $1', [key]);
  const balance = rows[0].token_balance - 10;
  await redis.set(`balance:${key}`, balance);
  await db.query(
    "UPDATE projects SET token_balance = $1, note = $2, game_token = 'thimble', door_code = 'zzzzzzdoor' WHERE ping_key = $3",
    [balance, session, key],
  );
  response.end();
}).listen(process.env.PORT);
