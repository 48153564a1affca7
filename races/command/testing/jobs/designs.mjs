// A target and a scenario for each design in server.mjs.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { defineScenario, defineTarget } from '../../../../index.ts';

const fixture = (name) => fileURLToPath(new URL(name, import.meta.url));

const order = (post) => post('/orders');

async function rename(post) {
  for (const name of ['second', 'third']) await post('/rename', { name });
}

async function deliverEvents(post) {
  const { id } = await order(post);
  for (const type of ['order.paid', 'order.refunded', 'order.credited', 'order.billed']) {
    const [event, timestamp] = [{ id: `event-${type}`, type, order: id }, String(Date.now())];
    const signature = createHmac('sha256', 'test')
      .update(timestamp + JSON.stringify(event))
      .digest('hex');
    await post('/hooks', event, { signature, timestamp });
  }
}

const designs = {
  unclaimed: { workers: 2 },
  'skip-locked': { workers: 2 },
  'advisory-lock': { workers: 2 },
  outbox: { workers: 2 },
  payment: { workers: 1 },
  'expired-lease': { workers: 2 },
  'deleted-first': { workers: 1 },
  digest: { workers: 2 },
  'locked-report': { workers: 2 },
  'queued-webhook': {
    webhooks: ['/orders'],
    cron: { bill: { command: ['node', fixture('server.mjs'), 'bill'], single: true } },
  },
  'two-jobs': { workers: 1 },
  'long-batch': { workers: 1, steps: (post) => post('/batch') },
  meter: { workers: 1, steps: (post) => post('/deposit') },
  sweep: { workers: 1, steps: async (post) => post('/pay', await order(post)) },
  'after-reply': { steps: rename },
  command: { cron: { bill: { command: ['node', fixture('server.mjs'), 'bill'] } } },
  webhooks: { steps: deliverEvents, webhooks: ['POST /hooks', '/other/*'] },
};

const targetOf = (name, { workers, steps: _, ...fields }) =>
  defineTarget({
    name,
    roles: { app: { nodes: 1 }, ...(workers && { worker: { nodes: workers, clients: false } }) },
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    clientPorts: [3000],
    clientPortsOf: (id) => (id.startsWith('worker') ? [] : [3000]),
    options: [{ name: 'fixed', values: ['no', 'yes'], summary: 'Removes the bug.' }],
    standIns: { 'mail.example.com': () => Response.json({}), 'bank.example.com': () => Response.json({}) },
    notifications: ['mail.example.com'],
    plan: ({ role, urls, options }) => ({
      command: ['node', fixture('server.mjs')],
      environment: { DATABASE_URL: urls.db, DESIGN: name, ROLE: role, FIXED: options.fixed },
    }),
    ...fields,
  });

const scenarioOf = (name, { steps = order }) =>
  defineScenario(name, async ({ url }) => {
    await steps(async (path, body = {}, headers = {}) => {
      const response = await fetch(url('app', path), { method: 'POST', body: JSON.stringify(body), headers });
      assert.equal(response.status, 200);
      return response.json();
    });
  });

export const partsOf = (name) => ({ target: targetOf(name, designs[name]), workload: scenarioOf(name, designs[name]) });
