import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineTarget } from 'ftest';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const bank = defineTarget({
  name: 'bank',
  databases: { db: { kind: 'postgres', schema: beside('schema.sql') } },
  clientPorts: [80],
  plan: ({ ports, urls }) => ({
    command: ['node', beside('server.mjs')],
    environment: { PORT: String(ports[80]), DATABASE_URL: urls.db! },
  }),
});

const deposit = defineScenario('deposit', async ({ url }) => {
  await fetch(url('app', '/deposits'), { method: 'POST' });
});

export default defineConfig({ targets: [bank], workloads: [deposit] });
