// Adapt the parts marked "Edit" to your application. See docs/guides/init.md in the ftest package.
import assert from 'node:assert/strict';
import { defineConfig, defineScenario, defineTarget, type Scenario } from 'ftest';

const command = ['node', 'server.js'];
const port = 3000;

/** Edit: the application's environment. It inherits nothing from your shell. */
function environmentOf(urls: Record<string, string>, ownPort = port) {
  const db = new URL(urls.db!);
  const redis = new URL(urls.redis!);
  return {
    PORT: String(ownPort),
    DATABASE_URL: db.href,
    REDIS_URL: redis.href,
  };
}

export const myApp = defineTarget({
  name: 'my-app',
  defaultWorkload: 'my-rule',
  // Simulated time starts on this day in every run.
  startTime: '2026-01-01',
  databases: {
    db: { kind: 'postgres' },
  },
  clientPorts: [port],
  plan: ({ ports, urls }) => ({
    command,
    environment: environmentOf(urls, ports[port]),
  }),
});

/**
 * Edit: send a few requests that write, one after the other. ftest races finds their races without a rule.
 * To log in or create data first, begin with await prepare(async () => ...). For ftest explore, also assert what
 * must be true afterwards. sql('db', QUERY) returns rows.
 */
export const myRule: Scenario = async ({ url, attempt, eventually }) => {
  const send = () => fetch(url('app', '/'), { signal: AbortSignal.timeout(5000) });
  await attempt(send);
  await eventually(async () => assert.ok((await send()).status < 500, 'the application responds with an error'));
};

export default defineConfig({ targets: [myApp], workloads: [defineScenario('my-rule', myRule)] });
