// A counter of visits in Redis, protected by a lock that expires. With BUG=expired-lock, a write does not check the lock.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { Redis } from 'ioredis';

const { BUG, REDIS_URL, PORT } = process.env;

// After a reconnection, ioredis would otherwise repeat commands that may have taken effect.
const redis = new Redis(REDIS_URL, { autoResendUnfulfilledCommands: false }).on('error', () => {});

/** Runs a command only if the lock still has the token. */
const ifLocked = (token, ...command) =>
  redis.eval("return redis.call('GET', 'lock') == ARGV[1] and redis.call(unpack(ARGV, 2))", 0, token, ...command);

async function addVisits(count) {
  const token = randomUUID();
  for (let attempts = 0; !(await redis.set('lock', token, 'PX', 200, 'NX')); attempts++) {
    if (attempts === 20) return false;
    await sleep(5);
  }
  const total = Number(await redis.get('visits')) + count;
  const reply = await (BUG === 'expired-lock' ? redis.set('visits', total) : ifLocked(token, 'SET', 'visits', total));
  await ifLocked(token, 'DEL', 'lock');
  return reply !== null;
}

const app = express().use(express.json());
app.get('/visits', async (_request, response) => response.json(Number(await redis.get('visits'))));
app.post('/visits', async ({ body }, response) => {
  response.status((await addVisits(body.count)) ? 200 : 409).json(body.count);
});
app.listen(PORT);
