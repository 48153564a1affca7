import { expect, test } from 'vitest';
import { runOnRaft } from '../../workloads/testing/on-raft.ts';

test('requests that were repeated while followers were slow do not hold up others afterwards', async () => {
  const { results } = await runOnRaft({
    workload: 'list-append',
    nemesis: ['pause', 'packet'],
    nodes: 3,
    rate: 20,
    timeLimitMs: 60_000,
    opTimeoutMs: 500,
    nemesisIntervalMs: 10_000,
    options: { 'target-option': 'snapshot-every=1,snapshot-tail=0,sessions=10,entries-per-message=1' },
    seed: 1050175639,
  });
  expect(results.checkers.availability).toMatchObject({ valid: true, denied: 0 });
});
