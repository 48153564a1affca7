/** A POST adds a price to the till, and a GET returns its total. With BUG, concurrent sales overwrite each other. */
const { createServer } = require('node:http');

const { DATABASE_URL, REDIS_URL, PRICES_URL, BUG } = process.env;
const ignore = () => {};

function connect() {
  if (DATABASE_URL.startsWith('mysql')) {
    const pool = require('mysql2/promise').createPool(DATABASE_URL);
    return async (sql) => (await pool.query(sql))[0];
  }
  const pool = new (require('pg').Pool)({ connectionString: DATABASE_URL }).on('error', ignore);
  return async (sql) => (await pool.query(sql)).rows;
}

const query = connect();
const cache = REDIS_URL && new (require('ioredis'))(REDIS_URL).on('error', ignore);
const readTotal = async () => (await query('SELECT total FROM tills WHERE id = 1'))[0].total;

async function sell() {
  const price = PRICES_URL ? Number(await (await fetch(PRICES_URL)).text()) : 1;
  await query(`UPDATE tills SET total = ${BUG ? await readTotal() : 'total'} + ${price} WHERE id = 1`);
  await cache?.set('open', 'yes');
}

createServer(async (request, response) => {
  try {
    response.end(JSON.stringify(request.method === 'POST' ? await sell() : await readTotal()));
  } catch (error) {
    response.writeHead(503).end(error.message);
  }
}).listen(8000);
