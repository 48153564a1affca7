/**
 * One shop on four job queues, with their default lease times. `FTEST_PYTHON` names a Python that has Celery, and
 * `FTEST_RUNNERS` a node_modules folder that has pg-boss.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineTarget, type ServerDefinition } from 'ftest';

const { FTEST_PYTHON: python = 'python3', FTEST_RUNNERS = '' } = process.env;

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

const shopOn = (name: string, app: readonly string[], worker: readonly string[]): ServerDefinition =>
  defineTarget({
    name,
    options: [
      { name: 'fixed', values: ['false', 'true'], summary: 'whether the task is idempotent' },
      { name: 'workers', values: ['2', '1', '3'], summary: 'the number of worker nodes' },
    ],
    roles: ({ workers }) => ({ app: { nodes: 1 }, worker: { nodes: Number(workers), clients: false } }),
    databases: {
      db: { kind: 'postgres', schema: beside('schema.sql') },
      ...(name !== 'pg-boss' && { broker: { kind: 'redis' } }),
    },
    sizes: [1, 2],
    clientPorts: [3000],
    plan: ({ role, ports, urls, options }) => ({
      ...(role === 'worker' ? { command: worker, readyInLog: /\bready\b/ } : { command: app }),
      workingFolder: beside('.'),
      environment: {
        PORT: String(ports[3000]),
        DATABASE_URL: urls.db!,
        ...(urls.broker && { REDIS_URL: urls.broker }),
        FIXED: options.fixed!,
        FTEST_RUNNERS,
      },
    }),
  });

const celeryWorker = [python, '-m', 'celery', '--app=shop', 'worker', '--concurrency=1', '--loglevel=info'];

const order = defineScenario('order', async ({ url }) => {
  await fetch(url('app', '/orders'), { method: 'POST' });
  // pg-boss polls every two seconds.
  await sleep(3000);
  const response = await fetch(url('app', '/balance'));
  const { balance } = (await response.json()) as { balance: number };
  if (balance !== 10) throw new Error(`expected a balance of 10, got ${balance}`);
});

export default defineConfig({
  targets: [
    shopOn('celery', [python, beside('shop.py')], celeryWorker),
    shopOn('bullmq', ['node', beside('bullmq.mjs')], ['node', beside('bullmq.mjs'), 'worker']),
    shopOn('pg-boss', ['node', beside('pg-boss.mjs')], ['node', beside('pg-boss.mjs'), 'worker']),
    shopOn('sidekiq', ['ruby', beside('shop.rb')], ['sidekiq', '--require', beside('shop.rb'), '--concurrency', '2']),
  ],
  workloads: [order],
});
