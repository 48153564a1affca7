// Each route has a kind of race that a comparison could overlook, or a correct behaviour that it could take for one.
import { createHash, randomBytes, randomInt, randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, STATUS_CODES } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const redis = process.env.REDIS_URL && new (await import('ioredis')).Redis(process.env.REDIS_URL);
const queryOn =
  (db) =>
  async (sql, ...values) =>
    (await db.query(sql, values)).rows[0];
const query = queryOn(pool);

async function transaction(work) {
  const db = await pool.connect();
  await db.query('BEGIN');
  return work(queryOn(db)).finally(() => db.query('COMMIT').then(() => db.release()));
}

async function modify(column, change, one = query, id = 1) {
  const { value } = await one(`SELECT ${column} AS value FROM accounts WHERE id = $1`, id);
  await one(`UPDATE accounts SET ${column} = $1 WHERE id = $2`, change(value), id);
}

const deposit = (amount, one, id) => modify('balance', (balance) => balance + amount, one, id);

async function depositIfUnchanged() {
  const { balance } = await query('SELECT balance FROM accounts WHERE id = 1');
  return query('UPDATE accounts SET balance = $1 + 1 WHERE id = 1 AND balance = $1 RETURNING 1', balance);
}

async function redeem(code, one = query) {
  if ((await one('SELECT is_used FROM vouchers WHERE code = $1', code)).is_used) return false;
  await one('UPDATE vouchers SET is_used = true WHERE code = $1', code);
  return true;
}

async function startSession(response, one = query, user = 'ann') {
  const id = randomBytes(16).toString('hex');
  await one('INSERT INTO sessions VALUES ($1, $2)', id, user);
  response.setHeader('set-cookie', `sid=${id}; Path=/`);
}

const sessionIdOf = ({ headers }) => headers.cookie.slice('sid='.length);
const findSession = (request) => query('SELECT * FROM sessions WHERE id = $1', sessionIdOf(request));
const endSession = (request) => query('DELETE FROM sessions WHERE id = $1', sessionIdOf(request));
const countAttempt = () => redis.multi().incr('hits:ann').expire('hits:ann', 900).exec();
const withType = (response, type) => response.setHeader('content-type', type);
const redirect = (response, location) => response.writeHead(302, { location }).end();
const news = new EventEmitter();

const routes = {
  deposit: ({ body }) => deposit(10, query, body?.id),
  view: () => deposit(0),
  add: () => query('UPDATE accounts SET balance = balance + 1 WHERE id = 1'),
  book: () => query('SELECT book()'),
  block: () => query('SELECT block()'),
  extend: () => modify('paid_until', (time) => new Date(Number(time ?? Date.now()) + 600_000)),
  move: ({ body: { card } }) =>
    modify('cards', (cards) => JSON.stringify([card, ...cards.filter((each) => each !== card)])),
  shuffle: () => modify('tags', () => JSON.stringify(randomInt(2) ? ['x', 'y'] : ['y', 'x'])),
  spin: () =>
    transaction(async (one) => {
      const amount = randomInt(1, 1000);
      await deposit(amount, one);
      await one('INSERT INTO prizes VALUES ($1)', amount);
    }),
  'spin-unrecorded': () => deposit(randomInt(1, 1000)),
  async withdraw({ body: { amount } }) {
    if ((await query('SELECT balance FROM accounts WHERE id = 1')).balance < amount) return 422;
    await query('UPDATE accounts SET balance = balance - $1 WHERE id = 1', amount);
  },
  invoice: () =>
    transaction(async (one) => {
      if (await one('SELECT 1 FROM invoices')) return 409;
      const { id } = await one('INSERT INTO invoices DEFAULT VALUES RETURNING id');
      await one('UPDATE invoices SET number = $2 WHERE id = $1', id, `INV-${String(id).padStart(6, '0')}`);
    }),
  receipt: () => transaction((one) => deposit(1, one).then(() => one('INSERT INTO receipts DEFAULT VALUES'))),
  navigation: ({ body }) =>
    transaction(async (one) => {
      await one('DELETE FROM links');
      await one('DELETE FROM menus');
      await one('INSERT INTO menus VALUES ($1)', body?.name ?? 'seeded');
    }),
  order: (_, response) => withType(response, 'application/json').end(JSON.stringify({ id: randomUUID() })),
  webhook({ body: { id }, headers }) {
    if (headers['x-signature'] !== createHash('sha256').update(id).digest('hex')) return 401;
    return transaction(async (one) => {
      if (await one('INSERT INTO events VALUES ($1) ON CONFLICT DO NOTHING RETURNING 1', id)) await deposit(1, one);
    });
  },
  download: async (_, response) => redirect(response, (await redeem('a')) ? '/file' : '/used'),
  rpc: async ({ body }) => ((await redeem(body.method)) ? 200 : 409),
  form: async (_, response) =>
    (await depositIfUnchanged()) ? redirect(response, '/') : withType(response, 'text/html').end('<form></form>'),
  quota: async () => redis.set('quota', Number(await redis.get('quota')) + 1, 'EX', 10),
  count: () => redis.incr('visits').then(() => 200),
  refresh: async () => redis.eval("return redis.call('SET', KEYS[1], ARGV[1])", 1, 'visits', await redis.get('visits')),
  limited: () => countAttempt().then(async () => ((await depositIfUnchanged()) ? 200 : 409)),
  'limited-deposit': () => countAttempt().then(() => deposit(1)),
  async once() {
    if (!(await redis.set('done', 1, 'EX', 900, 'NX'))) return 409;
    await query('INSERT INTO prizes VALUES (1)');
  },
  visit: (_, response) => startSession(response, query, 'guest'),
  'only-login': async (_, response) => ((await query('SELECT 1 FROM sessions')) ? 409 : startSession(response)),
  'evicting-login': (_, response) =>
    transaction((one) => one("DELETE FROM sessions WHERE data = 'ann'").then(() => startSession(response, one))),
  async login(request, response) {
    if (!(await findSession(request))) return 403;
    await endSession(request);
    await startSession(response);
  },
  'magic-link': (_, response) =>
    transaction(async (one) => ((await redeem('a', one)) ? startSession(response, one) : 403)),
  async profile(request) {
    const session = await findSession(request);
    if (!session) return 401;
    await query(
      'INSERT INTO sessions VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET data = $2',
      session.id,
      session.data,
    );
  },
  logout: endSession,
  stream: (_, response) => withType(response, 'text/event-stream').write('data: hello\n\n'),
  poll: () => once(news, 'news'),
  publish: () => deposit(1).then(() => news.emit('news')),
};

// Every run of a search loads the program again, so it uses no framework.
createServer(async (request, response) => {
  const body = JSON.parse(Buffer.concat(await request.toArray()).toString() || '{}');
  const handle = async () => routes[request.url.slice(1)]({ body, headers: request.headers }, response);
  const result = await handle().catch(() => 500);
  if (response.headersSent) return;
  response.statusCode = typeof result === 'number' ? result : 200;
  withType(response, 'text/plain').end(STATUS_CODES[response.statusCode]);
}).listen(process.env.PORT);

if (process.env.BILLS) setInterval(() => deposit(-1, query, 2), 60_000);
