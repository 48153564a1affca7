/** Long valid histories of many shapes. `npm run fuzz` makes them much longer. */
import { expect, test } from 'vitest';
import { serialHistory } from '../checkers/testing/serial-history.ts';
import { sampled, sized } from '../dev/testing/cases.ts';
import { History } from '../history/history.ts';
import { createCheckerFor } from './workloads.ts';

const verdictOn = (history, workload, model) =>
  createCheckerFor(history, workload, model === undefined ? [] : [model], { objects: {}, transactions: {} }).check(
    history,
    {
      observeFailedCas: false,
      linearization: false,
      workers: 0,
      onProgress() {},
      isOverdue: () => false,
    },
  );

const weakModels = ['strong-session-monotonic-atomic-view', 'strong-session-read-atomic', 'strong-session-causal'];
const sessionGuarantees = ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads'];
const models = {
  'rw-register': { always: weakModels, inRealTime: ['strict-serializable', 'strong-snapshot-isolation'] },
  'list-append': {
    always: ['strong-session-causal', 'strong-session-serializable'],
    inRealTime: ['strict-serializable'],
  },
  register: {
    always: ['causal', 'strong-session-causal', ...sessionGuarantees],
    inRealTime: ['linearizable', 'sequential'],
  },
};

const shapes = [
  [1, 10],
  [20, 10],
  [20, 10_000],
  [1000, 10],
  [1000, 1_000_000],
].flatMap(([sessions, keys]) => [true, false].map((realTime) => ({ sessions, keys, realTime })));

test.each(Object.keys(models).flatMap((workload) => sampled(shapes, 3).map((shape) => ({ workload, ...shape }))))(
  '$workload is valid with $sessions sessions, $keys keys, and real time $realTime',
  async (shape) => {
    const history = serialHistory({ ...shape, ops: sized(1500, 100_000) });
    const { always, inRealTime } = models[shape.workload];
    for (const model of shape.realTime ? [...always, ...inRealTime] : always) {
      const { valid, reason, proof = 'order' } = await verdictOn(history, shape.workload, model);
      expect({ model, valid, reason, proof }).toEqual({ model, valid: true, proof: 'order' });
    }
  },
);

test.each(weakModels)('one fractured read among many sessions violates %s', async (model) => {
  const serial = serialHistory({ workload: 'rw-register', ops: 5000, sessions: 20, keys: 10_000, realTime: false });
  const transactions = [
    [3, ['w', 'x', 1], ['w', 'y', 1]],
    [3, ['w', 'x', 2], ['w', 'y', 2]],
    [7, ['r', 'x', 2], ['r', 'y', 1]],
  ].flatMap(([process, ...value]) => ['invoke', 'ok'].map((type) => ({ process, type, f: 'txn', value, time: 0 })));
  const history = History.from([...serial.ops(), ...transactions]).revised({ realTime: false });
  expect((await verdictOn(history, 'rw-register', model)).valid).toBe(false);
});

/** More elements than a function can take as arguments, and more steps than the call stack has frames. */
const count = sized(150_000, 1_000_000);
const all = Array.from({ length: count }, (_, i) => i);

test.each([
  ['final-set', (i) => ['add', i], ['read', null, all]],
  ['set-full', (i) => ['add', i], ['read', null, all]],
  ['g-set', (i) => ['add', i], ['read', null, all]],
  ['pn-counter', () => ['add', 1], ['read', null, count]],
  ['counter-bounds', () => ['add', 1], ['read', null, count]],
  ['total-queue', (i) => ['enqueue', i], ['drain', null, all]],
  ['causal-reverse', (i) => ['write', i], ['read', null, all]],
  ['file', (i) => ['append', i], ['read', null, all]],
  ['causal', (i) => ['cas', [i, i + 1]], ['read', null, count]],
])('%s is valid after a long chain of ops', async (workload, step, last) => {
  function* ops() {
    for (let i = 0; i <= count; i++) {
      const [f, value, result = value] = i < count ? step(i) : last;
      yield { process: i % 1000, type: 'invoke', f, value, time: 2 * i };
      yield { process: i % 1000, type: 'ok', f, value: result, time: 2 * i + 1 };
    }
  }
  const { valid, reason } = await verdictOn(History.from(ops()), workload);
  expect({ valid, reason }).toEqual({ valid: true });
});
