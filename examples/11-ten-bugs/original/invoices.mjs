import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../lib/http.mjs';
import { redis } from '../lib/redis.mjs';

const release = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";

const renderPdf = () => sleep(100);

async function issue() {
  const token = randomUUID();
  if (!(await redis.set('lock', token, 'PX', 300, 'NX'))) return false;
  try {
    const number = Number(await redis.get('last-invoice')) + 1;
    await renderPdf(number);
    await redis.set('last-invoice', number);
    return number;
  } finally {
    await redis.eval(release, 1, 'lock', token);
  }
}

serve({ 'POST /invoices': issue });
