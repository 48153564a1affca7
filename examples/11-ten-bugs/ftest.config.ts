/**
 * Ten small services with one bug each. README.md lists them. In this folder, run:
 *
 *     npx ftest explore wallet
 */
import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineTarget } from 'ftest';
import { checkout } from './rules/checkout.js';
import { invoices } from './rules/invoices.js';
import { logins } from './rules/logins.js';
import { prices } from './rules/prices.js';
import { search } from './rules/search.js';
import { shifts } from './rules/shifts.js';
import { signup } from './rules/signup.js';
import { thumbnails } from './rules/thumbnails.js';
import { transfers } from './rules/transfers.js';
import { wallet } from './rules/wallet.js';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const service = (
  name: string,
  uses: readonly ('postgres' | 'redis')[],
  roles: Record<string, { nodes: number }> = {},
) =>
  defineTarget({
    name,
    defaultWorkload: name,
    roles: { app: { nodes: 1 }, ...roles },
    databases: {
      ...(uses.includes('postgres') && { db: { kind: 'postgres', schema: beside(`schemas/${name}.sql`) } }),
      ...(uses.includes('redis') && { redis: { kind: 'redis' } }),
    },
    clientPorts: [80],
    options: [{ name: 'version', values: ['original', 'fixed'], summary: 'The folder with the handlers.' }],
    plan: ({ role, ports, urls, options }) => ({
      command: ['node', beside(role === 'app' ? `${options.version}/${name}.mjs` : `lib/${role}.mjs`)],
      environment: {
        PORT: String(ports[80]),
        DATABASE_URL: urls.db ?? '',
        REDIS_URL: urls.redis ?? '',
        PAYMENTS_URL: 'http://payments1',
      },
    }),
  });

const scenarios = { checkout, invoices, logins, prices, search, shifts, signup, thumbnails, transfers, wallet };

export default defineConfig({
  targets: [
    service('checkout', ['redis'], { payments: { nodes: 1 } }),
    service('invoices', ['redis'], { app: { nodes: 2 } }),
    service('logins', ['redis']),
    service('prices', ['postgres', 'redis']),
    service('search', ['postgres']),
    service('shifts', ['postgres']),
    service('signup', ['postgres', 'redis']),
    service('thumbnails', ['redis']),
    service('transfers', ['postgres']),
    service('wallet', ['postgres']),
  ],
  workloads: Object.entries(scenarios).map(([name, scenario]) => defineScenario(name, scenario)),
});
