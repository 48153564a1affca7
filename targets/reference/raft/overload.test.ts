import { expect, test } from 'vitest';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';

test('requests retried while followers were slow do not delay later requests', async () => {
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

test("a long backlog drops no requests from the leader's own clients", async () => {
  const { results } = await runOnRaft({
    workload: 'unique-ids',
    nemesis: [],
    schedule: { file: '', options: [], faults: ['at 1 s delay n1 n2 n3 by 40 ms', 'at 2 s restore-packets'] },
    nodes: 3,
    concurrency: 150,
    rate: 400,
    timeLimitMs: 3000,
    opTimeoutMs: 60_000,
    options: { 'target-option': 'entries-per-message=1' },
  });
  expect(results.stats.info).toBe(0);
});
