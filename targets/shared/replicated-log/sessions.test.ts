import { expect, test } from 'vitest';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { registerMachine } from '../machines/register.ts';
import { Sessions } from './sessions.ts';

const write = (client, id, bornAt) => ({
  client,
  id,
  origin: 'n1',
  bornAt,
  request: { type: 'write', key: 'x', value: id },
});

test('evicts the least recently used session, but never a recent one', () => {
  const sessions = new Sessions(registerMachine, 2);
  const clientAt = (index) => `c${index % 4}`;
  for (let index = 1; index <= 20; index++) sessions.apply(write(clientAt(index), index, 0), index);
  for (let index = 17; index <= 20; index++) expect(sessions.status(write(clientAt(index), index, 0))).toBe('applied');
  for (let index = 21; index <= 60; index++) sessions.apply(write('busy', index, 0), index);
  // Among c0 to c3, only the most recently used session remains.
  expect([17, 18, 19, 20].map((index) => sessions.status(write(clientAt(index), index, 0)))).toEqual([
    'doubtful',
    'doubtful',
    'doubtful',
    'applied',
  ]);
  expect(sessions.status(write('c1', 99, 19))).toBe('new');
});

test('recovers from faults with more concurrent clients than sessions', async () => {
  const options = { 'target-option': 'sessions=10' };
  const run = { workload: 'register', concurrency: 60, rate: 2000, nemesisIntervalMs: 1000, options };
  const { results } = await runOnRaft({ ...run, timeLimitMs: 5000 });
  expect(results.checkers.recovery).toMatchObject({ valid: true });
});
