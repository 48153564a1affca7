// A shop that charges a card and sends a receipt. With FIXED, it uses an idempotency key.
import { createServer } from 'node:http';
import { createTransport } from 'nodemailer';
import pg from 'pg';

const { DB, FIXED } = process.env;
const pool = new pg.Pool({ connectionString: DB });

const charge = (headers) =>
  fetch('https://api.example.com/charges', { method: 'POST', headers, body: new URLSearchParams({ amount: 5 }) });

const routes = {
  charge: async (key) => (await charge(key ? { 'Idempotency-Key': key } : {})).status,
  retry: (key) => routes.charge(key).catch(() => routes.charge(key)),
  retryTwice: () => routes.retry(crypto.randomUUID()).catch(() => routes.retry(crypto.randomUUID())),
  refund: (key) =>
    (key ? routes.retry(key) : routes.charge()).catch(() =>
      fetch('https://api.example.com/refunds', { method: 'POST' }),
    ),
  echo: async (size) =>
    (await (await fetch('https://api.example.com/echo', { method: 'POST', body: 'é'.repeat(size) })).text()).length,
  async relay(call) {
    const { path = '/charges', headers, body } = JSON.parse(decodeURIComponent(call));
    const request = { method: 'POST', headers: { 'Idempotency-Key': 'a', ...headers }, body };
    return (await fetch(`https://api.example.com${path}`, request)).status;
  },
  unknown: () => fetch('https://api.example.org/'),
  async mail(port, method) {
    const transport = createTransport({
      host: 'smtp.example.com',
      port,
      requireTLS: true,
      auth: method === 'XOAUTH2' ? { type: 'OAuth2', user: 'a', accessToken: 'b' } : { user: 'a', pass: 'b', method },
    });
    await transport.sendMail({
      from: 'shop@example.com',
      to: 'ann@example.com',
      subject: `Café ${port}`,
      text: 'paid',
    });
  },
  async pay() {
    if ((await pool.query('SELECT FROM payments')).rowCount > 0) return;
    await routes.charge(FIXED && 'order-1');
    await pool.query('INSERT INTO payments VALUES (1) ON CONFLICT DO NOTHING');
  },
};

createServer(async ({ url }, response) => {
  const [, route, ...parameters] = url.split('/');
  response.end(String(await routes[route](...parameters).catch(String)));
}).listen(80);
