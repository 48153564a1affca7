/**
 * Express services with real PostgreSQL and Redis in the deterministic simulator.
 *
 *     npx ftest explore shop --config examples/10-shop/ftest.config.ts --target-option bug=lost-update
 *
 * The bug double-booking needs --workload unique-ids. The bug deadlock only causes errors, so it needs --strict.
 */
import { fileURLToPath } from 'node:url';
import { type ClientSetting, defineConfig, defineTarget, HttpClient, type ServiceOp, type SystemClient } from 'ftest';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

/** Sends each op as the HTTP request that `route` returns. */
const clientFor =
  (route: (op: ServiceOp) => [method: string, path: string, body?: unknown]) =>
  ({ endpoint }: ClientSetting): SystemClient => {
    const http = new HttpClient(endpoint);
    return {
      async invoke(op, signal) {
        const [method, path, body] = route(op);
        const { status, json } = await http.send(method, path, body, signal);
        if (status === 409) return { type: 'fail', error: 'precondition-failed' };
        if (status !== 200) throw new Error(`status ${status}`);
        return { type: 'ok', value: json };
      },
      close: () => http.close(),
    };
  };

const bugOption = (...bugs: string[]) => ({ name: 'bug', values: ['none', ...bugs], summary: 'The bug to plant.' });

const shop = defineTarget({
  name: 'shop',
  defaultWorkload: 'bank',
  databases: { db: { kind: 'postgres', schema: beside('schema.sql') } },
  clientPorts: [80],
  options: [bugOption('lost-update', 'double-booking', 'deadlock')],
  plan: ({ ports, urls, options }) => ({
    command: ['node', beside('server.mjs')],
    environment: { PORT: String(ports[80]), DATABASE_URL: urls.db!, BUG: options.bug! },
  }),
  // The service does no work in the background, so one round of final reads suffices.
  settled: async () => true,
  clients: {
    bank: clientFor(({ f, value }) => (f === 'read' ? ['GET', '/accounts'] : ['POST', '/transfers', value])),
    'unique-ids': clientFor(() => ['POST', '/tickets']),
  },
});

const visits = defineTarget({
  name: 'visits',
  defaultWorkload: 'counter',
  databases: { cache: { kind: 'redis' } },
  clientPorts: [80],
  options: [bugOption('expired-lock')],
  plan: ({ ports, urls, options }) => ({
    command: ['node', beside('visits.mjs')],
    environment: { PORT: String(ports[80]), REDIS_URL: urls.cache!, BUG: options.bug! },
  }),
  clients: {
    counter: clientFor(({ f, key, value }) =>
      f === 'read' ? ['GET', `/visits/${key}`] : ['POST', `/visits/${key}`, { count: value }],
    ),
  },
});

export default defineConfig({ targets: [shop, visits] });
