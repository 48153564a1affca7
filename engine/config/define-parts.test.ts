/** Tests the validation of custom workloads, nemeses, and models. */
import { expect, test } from 'vitest';
import { defineModel } from '../../checkers/models/define-model.ts';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { defineNemesis } from '../../nemesis/define-nemesis.ts';
import { type Body, errorBody, type Json } from '../../node-contract/message.ts';
import { defineWorkload } from '../../workloads/define-workload.ts';
import { run } from '../runs/run.ts';
import { defineConfig } from './define-config.ts';
import { defineStateMachine } from './define-target.ts';

const workload = {
  name: 'reads',
  service: 'register',
  op: () => ({ f: 'read', key: 1 }),
  probes: [{ f: 'read', key: 1 }],
  check: () => ({ valid: true }),
} as const;
const nemesis = { name: 'first', faults: ['kill'], next: () => ({ f: 'kill', nodes: ['n1'] }) } as const;
/** Defines a workload with untyped overrides. */
const withWorkload = (part: object) => defineWorkload({ ...workload, ...part } as Parameters<typeof defineWorkload>[0]);
const withNemesis = (part: object) => defineNemesis({ ...nemesis, ...part } as Parameters<typeof defineNemesis>[0]);

test.each([
  [{ name: 'My own' }, ['a-z', '"My own"']],
  [{ prob: [] }, ['reads', '"prob"', 'probes?']],
  [{ service: 'regster' }, ['reads', '"regster"', 'register?']],
  [{ name: 'queue', service: undefined }, ["service: 'queue'"]],
  [{ op: { f: 'read' } }, ['reads', 'op function']],
  [{ probes: [] }, ['reads', 'probes']],
  [{ check: undefined }, ['reads', 'model', 'check']],
  [{ model: 'register' }, ['reads', 'defineModel']],
])('defineWorkload rejects %o', (part, values) => {
  expect(() => withWorkload(part)).toThrow(errorWith('invalid-definition', ...values));
});

test.each([
  [{ name: '' }, ['name', 'a-z']],
  [{ nodes: 3 }, ['first', '"nodes"']],
  [{ faults: [] }, ['first', 'faults']],
  [{ faults: ['kil'] }, ['first', '"kil"', 'kill?']],
  [{ next: undefined }, ['first', 'next function']],
])('defineNemesis rejects %o', (part, values) => {
  expect(() => withNemesis(part)).toThrow(errorWith('invalid-definition', ...values));
});

const latch = defineModel<boolean>({ name: 'latch', fs: ['close'], init: false, step: () => true });

test.each([
  ['an empty config', {}, ['empty']],
  ['a plain object as a workload', { workloads: [{ name: 'x' }] }, ['defineWorkload']],
  ['a built-in workload name', { workloads: [withWorkload({ name: 'register' })] }, ['register', 'taken']],
  ['a built-in nemesis name', { nemeses: [withNemesis({ name: 'kill' })] }, ['kill', 'taken']],
  ['duplicate model names', { models: [latch, latch] }, ['two models', 'latch']],
  ['nemeses that are not an array', { nemeses: { name: 'x' } }, ['nemeses', 'array']],
])('defineConfig rejects %s', (_, config, values) => {
  expect(() => defineConfig(config as never)).toThrow(errorWith('invalid-definition', ...values));
});

test('run accepts a workload and a nemesis by value, and validates what they return', async () => {
  const own = { target: 'raft', nodes: 3, seed: 1, timeLimitMs: 5000 };
  const { results } = await run({ ...own, workload: withWorkload({}), nemesis: [withNemesis({}), 'partition'] });
  expect(results).toMatchObject({ valid: true, workload: 'reads', nemesis: ['first', 'partition'] });
  expect(results.faults.kill).toBeGreaterThan(0);
  await expect(run({ ...own, workload: withWorkload({ op: () => 'read' }) })).rejects.toThrow(
    errorWith('invalid-definition', 'workload reads', '"read"'),
  );
  await expect(run({ ...own, nemesis: [withNemesis({ next: () => ({ f: 'kill', nodes: ['n9'] }) })] })).rejects.toThrow(
    errorWith('invalid-definition', 'nemesis first', 'n1, n2, n3', 'n9'),
  );
  const { results: open } = await run({ ...own, workload: withWorkload({ check: () => true }) });
  expect([open.valid, open.checkers.reads?.reason]).toEqual(['unknown', mentioning('reads checker failed', '{ valid')]);
});

test('an op that a node does not support is not sent to it again, and does not fail recovery or stats', async () => {
  /** Only the first node stores the value and accepts writes. The others forward reads to it. No node supports cas. */
  const replicas = defineStateMachine<{ readonly id: string; value: Json }, Words>({
    name: 'replicas',
    services: ['register'],
    defaultWorkload: 'register',
    create: ({ id }) => ({ id, value: null }),
    step(node, event) {
      if (event.type !== 'message') return [];
      const { src, body } = event.message;
      const { client = src, id = body.msg_id! } = body;
      const send = (to: string, words: Words) => [{ type: 'send', to, body: words } as const];
      if (body.type === 'cas' || (body.type === 'write' && node.id !== 'n1')) {
        return send(client, errorBody(id, 'notSupported', 'not here'));
      }
      if (node.id !== 'n1') return send('n1', { type: 'read', client, id });
      if (body.type === 'write') node.value = body.value!;
      return send(client, { type: `${body.type}_ok`, in_reply_to: id, value: node.value });
    },
  });
  const options = { 'key-count': '1' };
  const { results, history } = await run({ target: replicas, nodes: 3, seed: 1, timeLimitMs: 20_000, options });
  expect(results.valid, JSON.stringify(results.checkers)).toBe(true);
  const asked = (f: string, node: string): number =>
    [...history.ops()].filter((op) => op.type === 'invoke' && op.f === f && op.node === node).length;
  expect(asked('write', 'n1')).toBeGreaterThan(100);
  expect(asked('cas', 'n1')).toBeLessThan(5);
  expect(asked('write', 'n2')).toBeLessThan(10);
});

interface Words extends Body {
  readonly value?: Json;
  readonly client?: string;
  readonly id?: number;
}
