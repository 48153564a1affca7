// A service with one bug in each route. It logs its own record of each statement, with which tests compare explanations.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DB, max: 4 });

const routes = {
  async deposit(query, think) {
    const [{ balance }] = await query('SELECT balance FROM accounts WHERE id = 1');
    await think();
    await query(`UPDATE accounts SET balance = ${balance + 1} WHERE id = 1`);
  },
  async signUp(query, think) {
    if ((await query("SELECT email FROM users WHERE email = 'a'")).length > 0) return;
    await think();
    await query("INSERT INTO users VALUES ('a')");
  },
  async leave(query, think, id) {
    if ((await query('SELECT id FROM doctors WHERE on_call')).length < 2) return;
    await think();
    await query(`UPDATE doctors SET on_call = false WHERE id = ${1 + (id % 2)}`);
  },
  // Its update is atomic, so it loses none.
  async withdraw(query, think) {
    if ((await query('SELECT balance FROM accounts WHERE id = 2'))[0].balance < 0) return;
    await think();
    await query('UPDATE accounts SET balance = balance - 1 WHERE id = 2');
  },
  async order(query) {
    await query('INSERT INTO orders VALUES (1)');
    await query('INSERT INTO lines VALUES (1)');
  },
  async idle() {},
};

/** A race that no test checks. */
async function countVisit(query) {
  const [{ count }] = await query('SELECT count FROM visits WHERE id = 1');
  await sleep(30);
  await query(`UPDATE visits SET count = ${count + 1} WHERE id = 1`);
}

createServer(async (request, response) => {
  const { route, id, thinkMs, hasTransaction, countsVisit } = JSON.parse(Buffer.concat(await request.toArray()));
  const client = hasTransaction ? await pool.connect() : pool;
  async function query(text) {
    const sentMs = performance.now();
    const line = /:(\d+):\d+\)?$/.exec(new Error().stack.split('\n')[2])[1];
    const { rows } = await client.query(text);
    console.log(`record ${JSON.stringify({ id, text, line, rows, sentMs, answeredMs: performance.now() })}`);
    return rows;
  }
  if (countsVisit) await countVisit(query);
  if (hasTransaction) await query('BEGIN');
  await routes[route](query, () => sleep(thinkMs), id);
  if (hasTransaction) await query('COMMIT').finally(() => client.release());
  response.end();
}).listen(80);
