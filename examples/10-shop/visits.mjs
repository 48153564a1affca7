// Counts visits in Redis, under a lock that expires. With BUG=expired-lock, a write does not check the lock.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { Redis } from 'ioredis';

const { BUG, REDIS_URL, PORT } = process.env;

// After a reconnection, ioredis would otherwise repeat commands that may have taken effect.
// The timeout ends a connection whose server lost power and therefore never closed it.
const redis = new Redis(REDIS_URL, { autoResendUnfulfilledCommands: false, socketTimeout: 5000 }).on('error', () => {});

/** Runs a command only if the lock still has the token. */
const ifLocked = (lock, token, ...command) =>
  redis.eval(
    "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call(unpack(ARGV, 2))",
    1,
    lock,
    token,
    ...command,
  );

async function addVisits(page, count) {
  const [key, lock, token] = [`visits:${page}`, `lock:${page}`, randomUUID()];
  for (let attempts = 0; !(await redis.set(lock, token, 'PX', 200, 'NX')); attempts++) {
    if (attempts === 20) return false;
    await sleep(5);
  }
  const total = Number(await redis.get(key)) + count;
  const reply = await (BUG === 'expired-lock' ? redis.set(key, total) : ifLocked(lock, token, 'SET', key, total));
  await ifLocked(lock, token, 'DEL', lock);
  return reply !== null;
}

const app = express().use(express.json());
app.get('/visits/:page', async ({ params }, response) => {
  response.json(Number(await redis.get(`visits:${params.page}`)));
});
app.post('/visits/:page', async ({ params, body }, response) => {
  response.status((await addVisits(params.page, body.count)) ? 200 : 409).json(body.count);
});
app.listen(PORT);
