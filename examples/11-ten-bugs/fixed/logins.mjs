import { serve } from '../lib/http.mjs';
import { redis } from '../lib/redis.mjs';

const attemptsMax = 3;
const windowS = 10;

async function logIn({ user }) {
  const key = `attempts:${user}`;
  const [[, attempts]] = await redis.multi().incr(key).expire(key, windowS, 'NX').exec();
  if (attempts > attemptsMax) return false;
  return `session-of-${user}`;
}

serve({ 'POST /login': logIn });
