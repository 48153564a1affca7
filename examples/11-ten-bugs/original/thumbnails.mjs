import { setTimeout as sleep } from 'node:timers/promises';
import { inBackground } from '../lib/background.mjs';
import { serve } from '../lib/http.mjs';
import { redis } from '../lib/redis.mjs';

const resize = () => sleep(200);

async function upload({ id }) {
  await redis.rpush('uploads', id);
  return id;
}

async function work() {
  const id = await redis.lpop('uploads');
  if (id === null) return false;
  await resize(id);
  await redis.sadd('thumbnails', id);
  return true;
}

void inBackground(500, work);
serve({ 'POST /images': upload, 'GET /thumbnails': () => redis.smembers('thumbnails') });
