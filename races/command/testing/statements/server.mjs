// Runs the statements that ROUTES has for a path, one after the other on one connection.
import { createServer } from 'node:http';

const { DATABASE_URL, PORT, ROUTES } = process.env;
const routes = JSON.parse(ROUTES);

const pool = DATABASE_URL.startsWith('mysql')
  ? (await import('mysql2/promise')).createPool({ uri: DATABASE_URL, multipleStatements: true })
  : new (await import('pg')).default.Pool({ connectionString: DATABASE_URL });

createServer(async (request, response) => {
  const connection = await (pool.getConnection?.() ?? pool.connect());
  try {
    for (const sql of routes[request.url]) await connection.query(sql);
  } catch (error) {
    await connection.query('ROLLBACK');
    // MariaDB has another error for a deadlock on the lock of a table's counter.
    const isConflict = (error.sqlState ?? error.code) === '40001' || error.code === 'ER_AUTOINC_READ_FAILED';
    response.statusCode = isConflict ? 409 : 500;
  }
  connection.release();
  response.end();
}).listen(PORT);
