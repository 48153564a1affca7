import { expect, test } from 'vitest';
import { readTimedOp } from '../../harness/schedule/op-syntax.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { bursts } from './bursts.ts';

const specWith = (ops) => ({
  ...defaultSpec('shop', 'counter', 1, 2),
  concurrency: 4,
  schedule: { file: '', options: [], faults: ['at 1 s kill n1'], ops },
});

test('a burst has simultaneous ops on clients of their own, on the same nodes, and then the last read', () => {
  const load = Array.from({ length: 30 }, (_, i) => `at ${i} s client ${i % 4} ${i % 3 ? `add ${i}` : 'read'} of 0`);
  const [{ schedule, concurrency }] = bursts(specWith([...load, 'at 99 s client 3 read of 0']));
  const ops = schedule.ops.map((text) => readTimedOp(text, concurrency));
  expect(ops.pop()).toMatchObject({ f: 'read', at: 10e9, thread: 1 });
  expect(new Set(ops.map(({ at, f }) => `${at} ${f}`))).toEqual(new Set(['100000000 add']));
  expect(new Set(ops.map(({ thread }) => thread)).size).toBe(12);
  for (const { thread, value } of ops) expect(thread % 2).toBe(value % 2);
  expect(schedule.faults).toEqual([]);
});

test('a short schedule has no bursts', () => {
  expect(bursts(specWith(['at 1 s client 0 add 1', 'at 2 s client 1 add 2', 'at 3 s client 0 read']))).toEqual([]);
});
