import { inBackground } from '../lib/background.mjs';
import { serve } from '../lib/http.mjs';
import { pool } from '../lib/postgres.mjs';
import { redis } from '../lib/redis.mjs';

async function signUp({ id }) {
  await pool.query('WITH added AS (INSERT INTO users (id) VALUES ($1)) INSERT INTO outbox VALUES ($1)', [id]);
  return id;
}

async function relay() {
  const ids = (await pool.query('SELECT id FROM outbox')).rows.map(({ id }) => id);
  if (ids.length === 0) return false;
  await redis.rpush('welcome', ...ids);
  await pool.query('DELETE FROM outbox WHERE id = ANY($1)', [ids]);
  return true;
}

async function sendWelcome() {
  const id = await redis.lindex('welcome', 0);
  if (id === null) return false;
  await pool.query('INSERT INTO emails (recipient) VALUES ($1) ON CONFLICT DO NOTHING', [id]);
  await redis.lrem('welcome', 1, id);
  return true;
}

void inBackground(1000, relay);
void inBackground(1000, sendWelcome);
serve({ 'POST /users': signUp });
