import { inBackground } from '../lib/background.mjs';
import { serve } from '../lib/http.mjs';
import { pool } from '../lib/postgres.mjs';
import { redis } from '../lib/redis.mjs';

async function signUp({ id }) {
  await pool.query('INSERT INTO users (id) VALUES ($1)', [id]);
  await redis.rpush('welcome', id);
  return id;
}

async function sendWelcome() {
  const id = await redis.lindex('welcome', 0);
  if (id === null) return false;
  await pool.query('INSERT INTO emails (recipient) VALUES ($1) ON CONFLICT DO NOTHING', [id]);
  await redis.lrem('welcome', 1, id);
  return true;
}

void inBackground(1000, sendWelcome);
serve({ 'POST /users': signUp });
