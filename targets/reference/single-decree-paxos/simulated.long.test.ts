/** Simulated runs of single-decree Paxos: the correct protocol keeps its guarantees, and the bugs are detected. */
import { describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { bugs } from './bugs.ts';
import { singleDecreePaxos } from './system.ts';

const system = singleDecreePaxos as unknown as NodeSystem;
const workload = 'consensus';

describe('the correct protocol is valid under partitions, kills, and pauses', () => {
  test.each(sampled([2, 3, 4, 5, 7], 2))('%i nodes', async (nodes) => {
    for (const seed of [1, 2]) {
      const nemesis = ['partition', 'kill', 'pause'];
      const { results } = await runOnRaft({ system, workload, nodes, seed, nemesis, nemesisIntervalMs: 700 });
      expect([seed, results.valid]).toEqual([seed, true]);
    }
  });

  test('a single node tolerates kills and pauses', async () => {
    const run = { system, workload, nodes: 1, seed: 3, nemesis: ['kill', 'pause'], nemesisIntervalMs: 700 };
    expect((await runOnRaft(run)).results.valid).toBe(true);
  });

  test('tolerates clock faults', async () => {
    const run = { system, workload, seed: 5, nemesis: ['partition', 'clock', 'kill'], nemesisIntervalMs: 700 };
    expect((await runOnRaft(run)).results.valid).toBe(true);
  });

  test('never mutates shared data, so --paranoid gives the same history', async () => {
    const run = { system, workload, seed: 6, timeLimitMs: 5000 };
    const sha256 = async (options = {}) => (await runOnRaft({ ...run, options })).results.history.sha256;
    expect(await sha256({ paranoid: 'true' })).toBe(await sha256());
  });
});

describe('each bug is detected within a few seeds', () => {
  test.each(sampled(bugs, 5).map(({ name }) => name))('%s, under partitions and kills', async (bug) => {
    for (let seed = 1; seed <= 30; seed++) {
      const { results } = await runOnRaft({ system, workload, nemesis: ['partition', 'kill'], bug, seed });
      if (results.checkers.invariants?.valid === false || results.checkers.consensus?.valid === false) return;
    }
    expect.fail('30 seeds were valid');
  });

  test.each([
    'forgets-acceptance',
    'ignores-accepted-value',
    'highest-by-arrival',
    'accepts-below-promise',
    'reused-ballot',
    'minority-quorum',
    'skips-phase-1',
    'learns-from-one',
    'learns-from-report',
    'learns-alone',
  ])('%s, from the client history alone', async (bug) => {
    for (let seed = 1; seed <= 30; seed++) {
      const { results } = await runOnRaft({ system, workload, nemesis: ['partition', 'kill'], bug, seed });
      if (results.checkers.consensus?.valid === false) return;
    }
    expect.fail('30 seeds were valid');
  });
});
