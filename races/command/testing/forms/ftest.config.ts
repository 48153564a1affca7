import { fileURLToPath } from 'node:url';
import { defineConfig, defineTarget } from 'ftest';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const wallets = defineTarget({
  name: 'wallets',
  roles: { app: { nodes: 1 } },
  databases: { db: { kind: 'postgres', schema: beside('schema.sql') } },
  clientPorts: [80],
  plan: ({ ports, urls }) => ({
    command: ['node', beside('server.mjs')],
    environment: { PORT: String(ports[80]), DATABASE_URL: urls.db! },
  }),
});

export default defineConfig({ targets: [wallets] });
