import { serve } from '../lib/http.mjs';
import { transaction } from '../lib/postgres.mjs';

function join({ shift, doctor }) {
  return transaction(async (db) => {
    await db.query('UPDATE duties SET is_on_call = true WHERE shift = $1 AND doctor = $2', [shift, doctor]);
  });
}

function leave({ shift, doctor }) {
  return transaction(async (db) => {
    await db.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ');
    const onCall = await db.query('SELECT doctor FROM duties WHERE shift = $1 AND is_on_call', [shift]);
    if (onCall.rowCount < 2) return false;
    await db.query('UPDATE duties SET is_on_call = false WHERE shift = $1 AND doctor = $2', [shift, doctor]);
    return true;
  });
}

serve({ 'POST /join': join, 'POST /leave': leave });
