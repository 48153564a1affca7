import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineTarget } from 'ftest';

const beside = (name) => fileURLToPath(new URL(name, import.meta.url));

const app = defineTarget({
  name: 'app',
  roles: { app: { nodes: 1 } },
  databases: { db: { kind: 'postgres', schema: beside('schema.sql') }, cache: { kind: 'redis' } },
  clientPorts: [3000],
  plan: ({ ports, urls }) => ({
    command: ['node', beside('server.mjs')],
    environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db, REDIS_URL: urls.cache },
  }),
});

const ping = defineScenario('ping', async ({ url }) => {
  const cookie = (await fetch(url('app', '/'))).headers.get('set-cookie');
  await fetch(url('app', '/ping/zzzzzzzzpingkey'), { method: 'POST', headers: { cookie } });
});

export default defineConfig({ targets: [app], workloads: [ping], secrets: { mask: ['door_*'], show: ['game_token'] } });
