import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineTarget } from 'ftest';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const seats = defineTarget({
  name: 'seats',
  defaultWorkload: 'sold-once',
  databases: { db: { kind: 'postgres', schema: beside('schema.sql') } },
  roles: { app: { nodes: 1 } },
  recoveryMs: 3000,
  clientPorts: [80],
  options: [{ name: 'bug', values: ['none', 'race', 'forget'], summary: 'The bug to plant.' }],
  plan: ({ ports, urls, options }) => ({
    command: ['node', beside('server.mjs')],
    environment: { PORT: String(ports[80]), DATABASE_URL: urls.db!, BUG: options.bug! },
  }),
});

const soldOnce = defineScenario('sold-once', async ({ url, sql, eventually }) => {
  const buy = () => fetch(url('app', '/seats/1'), { method: 'POST' });
  const replies = await Promise.allSettled([buy(), buy()]);
  const sold = replies.filter((reply) => reply.status === 'fulfilled' && reply.value.ok).length;
  await eventually(async () => {
    const tickets = await sql('db', 'SELECT * FROM tickets');
    assert.ok(sold <= tickets.length && tickets.length <= 1, `${tickets.length} tickets exist`);
  });
});

/** Has no expectations, so that only an audit can find a bug. */
const rush = defineScenario('rush', async ({ url, inject }) => {
  await Promise.allSettled([2, 2, 2, 2].map((seat) => fetch(url('app', `/seats/${seat}`), { method: 'POST' })));
  await inject('kill app');
});

export default defineConfig({ targets: [seats], workloads: [soldOnce, rush] });
