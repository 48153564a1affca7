import { serve } from '../lib/http.mjs';
import { pool } from '../lib/postgres.mjs';
import { redis } from '../lib/redis.mjs';

async function getPrice({ id }) {
  const cached = await redis.get(`price:${id}`);
  if (cached !== null) return Number(cached);
  const { rows } = await pool.query('SELECT price FROM products WHERE id = $1', [id]);
  await redis.set(`price:${id}`, rows[0].price, 'EX', 3600);
  return rows[0].price;
}

async function setPrice({ id, price }) {
  await pool.query('UPDATE products SET price = $2, version = version + 1 WHERE id = $1', [id, price]);
  await redis.del(`price:${id}`);
  return Number(price);
}

serve({ 'GET /price': getPrice, 'PUT /price': setPrice });
