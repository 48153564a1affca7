// Adapt the parts marked "Edit" to your application. See docs/guides/rules.md in the ftest package.
import assert from 'node:assert/strict';
import { defineConfig, defineScenario, defineTarget, type Scenario } from 'ftest';

const command = ['node', 'server.js'];
const port = 3000;

/** Edit: the application's environment. It inherits nothing from your shell. */
function environmentOf(urls: Record<string, string>, ownPort = port) {
  const db = new URL(urls.db!);
  const redis = new URL(urls.redis ?? 'redis://localhost:6379');
  return {
    PORT: String(ownPort),
    DATABASE_URL: db.href,
    REDIS_URL: redis.href,
  };
}

export const myApp = defineTarget({
  name: 'my-app',
  defaultWorkload: 'my-rule',
  databases: {
    db: { kind: 'postgres' },
  },
  clientPorts: [port],
  plan: ({ ports, urls }) => ({
    command,
    environment: environmentOf(urls, ports[port]),
    simulator: 'native',
  }),
});

/**
 * Edit: send requests that could conflict, and assert what must then be true. sql('db', QUERY) returns rows.
 * To log in or create data without faults, begin with await prepare(async () => ...).
 */
export const myRule: Scenario = async ({ url, attempt, eventually }) => {
  const send = () => fetch(url('app', '/'), { signal: AbortSignal.timeout(5000) });
  await Promise.all([attempt(send), attempt(send)]);
  await eventually(async () => assert.ok((await send()).status < 500, 'the application responds with an error'));
};

export default defineConfig({ targets: [myApp], workloads: [defineScenario('my-rule', myRule)] });
