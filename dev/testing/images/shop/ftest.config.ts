import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineStack, defineTarget, type ScenarioContext } from 'ftest';

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const images = process.env.IMAGES ?? 'ftest-stand-in';

/** Every acknowledged sale must be in the total. */
const selling =
  (service: string, count: number) =>
  async ({ url, attempt, eventually }: ScenarioContext): Promise<void> => {
    const send = (method: string): Promise<Response> =>
      fetch(url(service, '/sales'), { method, signal: AbortSignal.timeout(5000) });
    let acknowledged = 0;
    for (let i = 0; i < count; i++) if ((await attempt(() => send('POST')))?.ok) acknowledged++;
    const total = await eventually(async () => {
      const response = await send('GET');
      assert.equal(response.status, 200);
      return Number(await response.text());
    });
    assert.ok(total >= acknowledged, `the total is ${total} after ${acknowledged} sales`);
  };

const withDatabases = (name: string, imageOf: (kind: string) => object) =>
  defineTarget({
    name,
    roles: { app: { nodes: 1 } },
    clientPorts: [8000],
    defaultWorkload: 'sales',
    databases: {
      db: { kind: 'postgres', schema: pathOf('schema.sql'), ...imageOf('postgres') },
      cache: { kind: 'redis', ...imageOf('redis') },
    },
    plan: ({ urls }) => ({
      command: ['node', pathOf('app.cjs')],
      simulator: 'native',
      environment: { DATABASE_URL: urls.db!, REDIS_URL: urls.cache! },
    }),
  });

export default defineConfig({
  targets: [
    defineStack({ name: 'shop', compose: pathOf('compose.yml'), service: 'proxy' }),
    defineStack({ name: 'mysql-shop', compose: pathOf('mysql.yml'), service: 'app' }),
    defineStack({ name: 'plain', compose: pathOf('plain.yml'), service: 'app' }),
    withDatabases('installed', () => ({})),
    withDatabases('database-images', (kind) => ({ image: `${images}/${kind}` })),
  ],
  workloads: [
    defineScenario('proxied-sales', selling('proxy', 10)),
    defineScenario('proxied-sale', selling('proxy', 1)),
    defineScenario('sales', selling('app', 10)),
    defineScenario('sale', selling('app', 1)),
  ],
});
