import { serve } from '../lib/http.mjs';
import { pool } from '../lib/postgres.mjs';

async function transfer({ from, to, amount }) {
  await pool.query('BEGIN');
  try {
    await pool.query('UPDATE accounts SET balance = balance + $2 WHERE id = $1', [to, amount]);
    await pool.query('UPDATE accounts SET balance = balance - $2 WHERE id = $1', [from, amount]);
    await pool.query('COMMIT');
    return true;
  } catch (error) {
    await pool.query('ROLLBACK');
    throw error;
  }
}

serve({ 'POST /transfers': transfer });
