// All requests share one connection to Redis, and one to PostgreSQL.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import pg from 'pg';

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 1 });
const read = async (table) => (await db.query(`SELECT n FROM ${table}`)).rows[0].n;
const add = async (key) => redis.set(key, Number(await redis.get(key)) + 1);

const routes = {
  plain: () => add('plain'),
  async late() {
    await redis.get('session');
    await read('settings');
    await sleep(50 * Math.random());
    await add('late');
  },
  async around() {
    const n = Number(await redis.get('around'));
    await read('settings');
    await redis.set('around', n + 1);
  },
  // The first EXEC also ends the other request's WATCH.
  async watch() {
    await redis.watch('watch');
    const n = Number(await redis.get('watch'));
    await redis
      .multi()
      .set('watch', n + 1)
      .exec();
  },
  pool: async () => db.query('UPDATE counts SET n = $1', [(await read('counts')) + 1]),
  // Each of these two is correct if it is sent twice.
  async claim() {
    for (const key of ['session', 'user', 'plan']) await redis.get(key);
    if ((await redis.get('state')) === null) await redis.set('state', 'claimed');
  },
  close: () => redis.set('state', 'closed'),
  atomic: () => redis.get('session').then(() => redis.incr('atomic')),
};

createServer(async (request, response) => {
  await routes[request.url.slice(1)]();
  response.end();
}).listen(process.env.PORT);
