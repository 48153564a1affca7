import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../lib/http.mjs';
import { redis } from '../lib/redis.mjs';

const release = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";
const setIfLocked = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[2], ARGV[2])";

const renderPdf = () => sleep(100);

async function issue() {
  const token = randomUUID();
  if (!(await redis.set('lock', token, 'PX', 300, 'NX'))) return false;
  try {
    const number = Number(await redis.get('last-invoice')) + 1;
    await renderPdf(number);
    return (await redis.eval(setIfLocked, 2, 'lock', 'last-invoice', token, number)) !== null && number;
  } finally {
    await redis.eval(release, 1, 'lock', token);
  }
}

serve({ 'POST /invoices': issue });
