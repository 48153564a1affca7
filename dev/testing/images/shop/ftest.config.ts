import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineStack, defineTarget, type ScenarioContext } from 'ftest';

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const images = process.env.IMAGES ?? 'ftest-stand-in';

/** Every acknowledged sale must be in the total. */
const selling =
  (service: string, count: number) =>
  async ({ url, attempt, eventually }: ScenarioContext): Promise<void> => {
    const send = async (method: string): Promise<string> => {
      const response = await fetch(url(service, '/sales'), { method, signal: AbortSignal.timeout(5000) });
      assert.equal(response.status, 200);
      return response.text();
    };
    let acknowledged = 0;
    for (let i = 0; i < count; i++) if ((await attempt(() => send('POST'))) !== undefined) acknowledged++;
    const total = Number(await eventually(() => send('GET')));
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
