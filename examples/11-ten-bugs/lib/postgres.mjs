import pg from 'pg';

export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  max: 3,
  connectionTimeoutMillis: 5000,
  query_timeout: 5000,
  idle_in_transaction_session_timeout: 5000,
});
// A broken connection also rejects its pending query.
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

export async function transaction(work) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const result = await work(db);
    await db.query('COMMIT');
    db.release();
    return result;
  } catch (error) {
    db.release(true);
    throw error;
  }
}
