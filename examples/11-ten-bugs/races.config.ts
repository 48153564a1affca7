/**
 * The same services, each with an ordinary sequential test that states no rule. In this folder, run:
 *
 *     npx ftest races wallet --config races.config.ts
 */
import { defineConfig, defineScenario } from 'ftest';
import config from './ftest.config.js';

const tests = {
  checkout: ['POST /pay?order=1'],
  invoices: ['POST /invoices'],
  logins: ['POST /login?user=ann'],
  prices: ['GET /price?id=1', 'PUT /price?id=1&price=12', 'GET /price?id=1'],
  search: ['POST /articles?title=hello'],
  shifts: ['POST /leave?shift=1&doctor=1', 'POST /leave?shift=1&doctor=2', 'POST /join?shift=1&doctor=1'],
  signup: ['POST /users?id=1'],
  thumbnails: ['POST /images?id=1', 'GET /thumbnails'],
  transfers: ['POST /transfers?from=1&to=2&amount=10', 'POST /transfers?from=2&to=1&amount=5'],
  wallet: ['POST /spend?id=1&amount=30', 'GET /balance?id=1'],
};

export default defineConfig({
  ...config,
  workloads: Object.entries(tests).map(([name, requests]) =>
    defineScenario(name, async ({ url }) => {
      for (const [method = '', path] of requests.map((request) => request.split(' ')))
        await fetch(url('app', path), { method });
    }),
  ),
});
