/** Any-order runs: messages are reordered, lost, and duplicated, and nodes crash, but clocks stay in step. */
import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { firstFailingSeed, runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { cache } from './system.ts';

const run = {
  system: cache as unknown as NodeSystem,
  workload: 'cache',
  nemesis: ['any-order'],
  rate: 80,
  concurrency: 8,
  timeLimitMs: 8000,
};

test.each([1, 2, 3, 5])('%i nodes preserve the invariants and bounded staleness', async (nodes) => {
  const coveragePoints = new Set<string>();
  for (const seed of seeds(nodes === 1 ? 20 : 5)) {
    const { results } = await runOnRaft({ ...run, nodes, seed });
    expect([seed, results.valid === false]).toEqual([seed, false]);
    for (const mark of Object.keys(results.coveragePoints)) coveragePoints.add(mark);
  }
  expect([...coveragePoints]).toEqual(expect.arrayContaining(['hit', 'expired', 'unavailable']));
});

describe('the bounded-staleness checker detects', () => {
  test.each(['fills-without-lease', 'invalidates-first', 'invalidates-once', 'never-syncs'])('%s', async (bug) => {
    expect(await firstFailingSeed({ ...run, nodes: 3, bug }, 'bounded-staleness', 200)).toBeDefined();
  });
});
