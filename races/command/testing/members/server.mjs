// Each writing route has a race with another symptom.
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const rowsOf = async (sql, ...values) => (await pool.query(sql, values)).rows;
const log = (action) => rowsOf('INSERT INTO audit_log VALUES ($1)', action);

const routes = {
  async 'POST members'(email) {
    // This minor race comes first, and must not hide the duplicate.
    if ((await rowsOf("SELECT FROM audit_log WHERE action = 'first member'")).length === 0) await log('first member');
    if ((await rowsOf('SELECT id FROM members WHERE email = $1', email)).length > 0) return 409;
    await rowsOf('INSERT INTO members (email) VALUES ($1)', email);
  },
  'GET profiles': async (email) =>
    [404, 200][(await rowsOf('SELECT FROM members WHERE email = $1', email)).length] ?? 500,
  async 'POST groups'() {
    if ((await rowsOf('SELECT id FROM groups')).length === 0) await rowsOf('INSERT INTO groups DEFAULT VALUES');
  },
  // This fails after a serial order too.
  'GET first-steps': async () => ((await rowsOf('SELECT id FROM groups')).length === 0 ? 200 : 410),
  async 'POST owners'() {
    const client = await pool.connect();
    await client.query('BEGIN');
    await client.query('INSERT INTO actors DEFAULT VALUES');
    const added = await client.query("INSERT INTO owners VALUES ('ann')").catch(() => undefined);
    await client.query(added ? 'COMMIT' : 'ROLLBACK');
    client.release();
    return added ? 200 : 409;
  },
  async 'POST visits'() {
    const [{ total }] = await rowsOf('SELECT total FROM visits');
    await rowsOf('UPDATE visits SET total = $1', total + 1);
  },
  async 'DELETE drafts'(id) {
    if ((await rowsOf('SELECT FROM drafts WHERE id = $1', id)).length === 0) return 404;
    await rowsOf("WITH gone AS (DELETE FROM drafts WHERE id = $1) INSERT INTO audit_log VALUES ('deletion')", id);
  },
};

createServer(async ({ method, url }, response) => {
  const [, name, value] = url.split('/').map(decodeURIComponent);
  response.writeHead((await routes[`${method} ${name}`](value)) ?? 200).end();
}).listen(3000);
