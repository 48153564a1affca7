import { serve } from '../lib/http.mjs';
import { transaction } from '../lib/postgres.mjs';

function transfer({ from, to, amount }) {
  return transaction(async (db) => {
    await db.query('UPDATE accounts SET balance = balance + $2 WHERE id = $1', [to, amount]);
    await db.query('UPDATE accounts SET balance = balance - $2 WHERE id = $1', [from, amount]);
    return true;
  });
}

serve({ 'POST /transfers': transfer });
