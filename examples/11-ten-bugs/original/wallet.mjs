import { serve } from '../lib/http.mjs';
import { pool, transaction } from '../lib/postgres.mjs';

async function balance({ id }) {
  return (await pool.query('SELECT balance FROM wallets WHERE id = $1', [id])).rows[0].balance;
}

function spend({ id, amount }) {
  return transaction(async (db) => {
    const { rows } = await db.query('SELECT balance FROM wallets WHERE id = $1', [id]);
    const remaining = rows[0].balance - Number(amount);
    if (remaining < 0) return false;
    await db.query('UPDATE wallets SET balance = $2 WHERE id = $1', [id, remaining]);
    await db.query('INSERT INTO purchases (wallet, amount) VALUES ($1, $2)', [id, amount]);
    return remaining;
  });
}

serve({ 'GET /balance': balance, 'POST /spend': spend });
