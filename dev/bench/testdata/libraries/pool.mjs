import pg from 'pg';

// pg requires error listeners on the pool and on each client that is checked out.
export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
  .on('error', console.error)
  .on('connect', (client) => client.on('error', console.error));

export const finishedTasks = async () => (await pool.query('SELECT id FROM tasks WHERE done')).rows.map(({ id }) => id);
