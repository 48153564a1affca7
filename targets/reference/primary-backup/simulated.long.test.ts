/** Simulated runs of primary-backup: its guarantees hold, and its known limitations are reproducible. */
import { describe, expect, test } from 'vitest';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { primaryBackup } from './system.ts';

const system = primaryBackup as unknown as NodeSystem;

describe('synchronous replication is valid under partitions, kills, and pauses', () => {
  test.each([
    ['register', 5],
    ['list-append', 3],
    ['queue', 2],
    ['lock', 4],
    ['bank', 1],
  ])('%s on %i nodes', async (workload, nodes) => {
    const nemesis = nodes === 1 ? ['kill', 'pause'] : ['partition', 'kill', 'pause'];
    const { results } = await runOnRaft({ system, workload, nodes, seed: nodes, nemesis, nemesisIntervalMs: 700 });
    expect(results.valid).toBe(true);
  });
});

describe('without synchronous replication, a failover loses acknowledged writes (a known limitation)', () => {
  const lostWith = async (replication: string, nodes: number): Promise<readonly unknown[]> => {
    for (let seed = 1; seed < 30; seed++) {
      const options = { 'target-option': `replication=${replication}` };
      const nemesis = ['partition', 'kill'];
      const { results } = await runOnRaft({ system, workload: 'set', nodes, seed, nemesis, options });
      expect(results.checkers.recovery?.valid).toBe(true);
      if (results.checkers.set?.valid !== false) continue;
      expect(results.expected).toBe('limit');
      return (results.checkers.set as unknown as { readonly lost: readonly unknown[] }).lost;
    }
    return [];
  };

  test('asynchronous', async () => {
    expect((await lostWith('asynchronous', 3)).length).toBeGreaterThan(0);
  });

  test('semi-synchronous, with more than three nodes', async () => {
    expect((await lostWith('semi-synchronous', 5)).length).toBeGreaterThan(0);
    expect(await lostWith('semi-synchronous', 3)).toEqual([]);
  });
});

test('failover succeeds if only the old primary accepted a view that includes all other nodes', async () => {
  const load = { nodes: 4, concurrency: 12, rate: 160, timeLimitMs: 1000, opTimeoutMs: 200, nemesisIntervalMs: 250 };
  const options = { 'target-option': 'snapshot-every=16,snapshot-tail=4' };
  const run = { system: primaryBackup, workload: 'causal-reverse', nemesis: ['any-order'], options, seed: 1244336348 };
  const { results } = await runOnRaft({ ...run, ...load });
  expect(results.checkers.recovery.valid).toBe(true);
});
