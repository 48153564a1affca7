import { serve } from '../lib/http.mjs';
import { pool } from '../lib/postgres.mjs';
import { redis } from '../lib/redis.mjs';

const storeIfNewer = `
  if tonumber(redis.call('HGET', KEYS[1], 'version') or 0) < tonumber(ARGV[1]) then
    redis.call('HSET', KEYS[1], 'version', ARGV[1], 'price', ARGV[2])
    redis.call('EXPIRE', KEYS[1], 3600)
  end`;

async function cache({ id, version, price }) {
  await redis.eval(storeIfNewer, 1, `price:${id}`, version, price);
  return price;
}

async function getPrice({ id }) {
  const cached = await redis.hget(`price:${id}`, 'price');
  if (cached !== null) return Number(cached);
  return cache((await pool.query('SELECT * FROM products WHERE id = $1', [id])).rows[0]);
}

async function setPrice({ id, price }) {
  const update = 'UPDATE products SET price = $2, version = version + 1 WHERE id = $1 RETURNING *';
  return cache((await pool.query(update, [id, price])).rows[0]);
}

serve({ 'GET /price': getPrice, 'PUT /price': setPrice });
