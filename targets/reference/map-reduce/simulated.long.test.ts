/** Checks MapReduce's guarantees and bugs in the simulator. */
import { describe, expect, test } from 'vitest';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { firstFailingSeed, runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { mapReduce } from './system.ts';

const system = mapReduce as unknown as NodeSystem;
const run = { system, workload: 'jobs' };

describe('every job has the same result as sequential execution', () => {
  test.each([
    [1, ['kill', 'pause']],
    [2, ['partition', 'kill']],
    [3, ['partition', 'kill', 'pause', 'packet', 'clock']],
    [5, ['partition', 'kill', 'pause', 'packet', 'clock']],
  ])('on %i nodes', async (nodes, nemesis) => {
    const { results } = await runOnRaft({ ...run, nodes, nemesis });
    expect([results.valid, results.checkers['exactly-once-result']?.reason]).toEqual([true, undefined]);
  });
});

test('a master that aborts jobs reports them as failed', async () => {
  const { results } = await runOnRaft({ ...run, nodes: 3, nemesis: ['kill'], options: { 'master-failure': 'aborts' } });
  expect(results.valid).toBe(true);
});

test("losing the master's synced data is a known limitation", async () => {
  const { results } = await runOnRaft({
    ...run,
    nodes: 3,
    nemesis: ['ignored-fsync'],
    nemesisIntervalMs: 2000,
    timeLimitMs: 20_000,
    options: { 'nemesis-budget': 'none' },
  });
  expect([results.checkers['exactly-once-result']?.valid, results.expected]).toEqual([false, 'limit']);
});

/** Each search starts at the first seed known to fail, to save time. */
describe('clients observe the bug', () => {
  test.each([
    ['commits-each-attempt', ['partition'], 12],
    ['counts-copies', ['partition'], 1],
    ['forgets-commits', ['kill'], 1],
    ['reuses-attempts', ['kill'], 4],
    ['ends-at-last-part', ['packet'], 1],
    ['lost-is-empty', ['kill'], 3],
    ['keeps-lost-output', ['kill'], 3],
    ['accepts-again', [], 1],
  ])('%s', async (bug, nemesis, seed) => {
    const nemesisIntervalMs = bug === 'reuses-attempts' ? 200 : 1000;
    const found = await firstFailingSeed(
      { ...run, nodes: 3, bug, nemesis, nemesisIntervalMs, seed, timeLimitMs: 5000 },
      'exactly-once-result',
      40,
    );
    expect(found).toBeDefined();
  });
});
