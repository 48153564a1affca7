// One small application for each design of background work. DESIGN selects it, and FIXED its correct version.
import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const { DATABASE_URL, DESIGN, ROLE } = process.env;
const isFixed = process.env.FIXED === 'yes';
const pool = new pg.Pool({ connectionString: DATABASE_URL });
const on =
  (db) =>
  async (sql, ...values) =>
    (await db.query(sql, values)).rows;
const query = on(pool);

async function transaction(work) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const result = await work(on(db));
    await db.query('COMMIT');
    return result;
  } finally {
    db.release();
  }
}

const call = (url, body, headers) => fetch(url, { method: 'POST', body: JSON.stringify(body), headers });
const mail = (body) => call('http://mail.example.com/send', body);
const bill = (sql, id) => sql('INSERT INTO invoices (order_id) VALUES ($1)', id);
const finish = (sql, id) => sql('UPDATE jobs SET done = true WHERE id = $1', id);
const lease = () =>
  query(
    "UPDATE jobs SET lease = now() + interval '5 min', attempts = attempts + 1 WHERE NOT done AND (lease IS NULL OR lease < now()) RETURNING *",
  );

async function expire() {
  for (const { id } of await query("SELECT id FROM orders WHERE state = 'new' AND created_at < now() - interval '2 h'"))
    await query(`UPDATE orders SET state = 'expired' WHERE id = $1${isFixed ? " AND state = 'new'" : ''}`, id);
}

async function billAll() {
  for (const job of await query('SELECT * FROM jobs WHERE NOT done')) {
    if (isFixed) {
      await query(
        'WITH taken AS (UPDATE jobs SET done = true WHERE id = $1 AND NOT done RETURNING order_id) INSERT INTO invoices (order_id) SELECT order_id FROM taken',
        job.id,
      );
    } else {
      await bill(query, job.order_id);
      await finish(query, job.id);
    }
  }
}

const addFor = (table, column, from, to) =>
  transaction(async (sql) => {
    for (const { id } of await sql(`SELECT id FROM ${table} WHERE ${column} = $1`, from)) {
      const [{ balance }] = await sql(`SELECT balance FROM accounts WHERE id = 1${isFixed ? ' FOR UPDATE' : ''}`);
      await sql('UPDATE accounts SET balance = $1 WHERE id = 1', balance + 10);
      await sql(`UPDATE ${table} SET ${column} = $2 WHERE id = $1`, id, to);
    }
  });

const ticks = {
  async unclaimed() {
    for (const { id } of await query('SELECT id FROM jobs WHERE NOT done')) {
      const marked = await query(
        `UPDATE jobs SET done = true WHERE id = $1${isFixed ? ' AND NOT done' : ''} RETURNING id`,
        id,
      );
      if (marked.length > 0) await mail({ id });
    }
  },
  'skip-locked': () =>
    transaction(async (sql) => {
      for (const job of await sql('SELECT * FROM jobs WHERE NOT done ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED')) {
        const [{ balance }] = await sql(`SELECT balance FROM accounts WHERE id = 1${isFixed ? ' FOR UPDATE' : ''}`);
        await sql('UPDATE accounts SET balance = $1 WHERE id = 1', balance + 10);
        await finish(sql, job.id);
      }
    }),
  'advisory-lock': () =>
    transaction(async (sql) => {
      const [{ isMine }] = await sql('SELECT pg_try_advisory_xact_lock(1) AS "isMine"');
      if (isFixed && !isMine) return;
      for (const job of await sql('SELECT * FROM jobs WHERE NOT done')) {
        await sleep(200);
        await bill(sql, job.order_id);
        await finish(sql, job.id);
      }
    }),
  async outbox() {
    for (const { id } of await lease()) {
      await mail({ id });
      await finish(query, id);
    }
  },
  async payment() {
    for (const { id } of await lease()) {
      await call('http://bank.example.com/charges', { id }, isFixed ? { 'idempotency-key': `job-${id}` } : {});
      await finish(query, id);
    }
  },
  async 'expired-lease'() {
    for (const job of await lease()) {
      await transaction(async (sql) => {
        const marked = await sql('UPDATE jobs SET done = true WHERE id = $1 AND NOT done RETURNING id', job.id);
        if (marked.length > 0 || !isFixed) await bill(sql, job.order_id);
      });
    }
  },
  async 'deleted-first'() {
    const work = async (sql) => {
      for (const job of await sql('DELETE FROM jobs RETURNING *')) await bill(sql, job.order_id);
    };
    await (isFixed ? transaction(work) : work(query));
  },
  async digest() {
    const claim = "UPDATE orders SET state = 'reported' WHERE state = 'new' RETURNING id";
    const orders = await query(isFixed ? claim : 'SELECT id FROM orders');
    if (orders.length > 0) await mail({ orders });
  },
  async meter() {
    const [{ balance }] = await query('SELECT balance FROM accounts WHERE id = 1');
    await query(`UPDATE accounts SET balance = ${isFixed ? 'balance' : balance} - 1 WHERE id = 1`);
  },
  'locked-report': () =>
    transaction(async (sql) => {
      const [{ isMine }] = await sql('SELECT pg_try_advisory_xact_lock(1) AS "isMine"');
      if (isMine) await bill(sql, (await sql('SELECT id FROM orders')).length);
    }),
  'two-jobs': () => Promise.all([addFor('jobs', 'done', 'false', 'true'), addFor('orders', 'state', 'new', 'seen')]),
  sweep: expire,
};

const chargeOne = () =>
  transaction(async (sql) => {
    const [job] = await sql('SELECT id FROM jobs WHERE NOT done ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED');
    if (job === undefined) return false;
    await call('http://bank.example.com/charges', job, isFixed ? { 'idempotency-key': `job-${job.id}` } : {});
    await sleep(2000);
    return finish(sql, job.id);
  });

const periodsMs = { unclaimed: 60_000, sweep: 86_400_000, digest: 3_600_000, 'locked-report': 3_600_000 };

async function reindex() {
  if (isFixed) return query('UPDATE accounts SET indexed_name = name WHERE id = 1');
  const [{ name }] = await query('SELECT name FROM accounts WHERE id = 1');
  await query('UPDATE accounts SET indexed_name = $1 WHERE id = 1', name);
}

async function receiveEvent({ id, type, order }) {
  const record = (sql) => sql('INSERT INTO events VALUES ($1) ON CONFLICT DO NOTHING RETURNING id', id);
  await transaction(async (sql) => {
    if (isFixed && (await record(sql)).length === 0) return;
    if (type === 'order.credited') return sql('UPDATE accounts SET balance = balance + 5');
    if (type !== 'order.billed') return sql('UPDATE orders SET state = $2 WHERE id = $1', order, type);
    if ((await sql('SELECT 1 FROM invoices WHERE order_id = $1', order)).length === 0) await bill(sql, order);
  });
}

const routes = {
  '/orders': () =>
    transaction(async (sql) => {
      const [order] = await sql('INSERT INTO orders DEFAULT VALUES RETURNING id');
      await sql('INSERT INTO jobs (order_id) VALUES ($1)', order.id);
      return order;
    }),
  '/pay': ({ id }) =>
    transaction(async (sql) => {
      const paid = await sql("UPDATE orders SET state = 'paid' WHERE id = $1 AND state = 'new' RETURNING id", id);
      if (paid.length === 0) return 409;
      await bill(sql, id);
    }),
  '/batch': () => query('INSERT INTO jobs (order_id) SELECT generate_series(1, 40)'),
  '/deposit': () => query('UPDATE accounts SET balance = balance + 1000 WHERE id = 1'),
  async '/rename'({ name }) {
    await query('UPDATE accounts SET name = $1 WHERE id = 1', name);
    setTimeout(reindex, 100);
  },
  '/hooks'(event, { signature, timestamp }) {
    const expected = createHmac('sha256', 'test')
      .update(timestamp + JSON.stringify(event))
      .digest('hex');
    return signature === expected && Date.now() - timestamp < 300_000 ? receiveEvent(event) : 401;
  },
};

if (process.argv[2] === 'bill') {
  await billAll();
  await pool.end();
} else if (ROLE === 'worker' && DESIGN === 'long-batch') {
  for (;;) if (!(await chargeOne())) await sleep(5000);
} else if (ROLE === 'worker') {
  setInterval(ticks[DESIGN], periodsMs[DESIGN] ?? 2000);
} else {
  createServer(async (request, response) => {
    const result = await routes[request.url](JSON.parse(Buffer.concat(await request.toArray())), request.headers);
    response.writeHead(typeof result === 'number' ? result : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(result ?? {}));
  }).listen(3000);
}
