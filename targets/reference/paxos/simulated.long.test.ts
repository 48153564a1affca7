/** Simulated runs of Multi-Paxos: the correct protocol keeps its guarantees, and every bug is detected. */
import { describe, expect, test } from 'vitest';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { bugs } from './bugs.ts';
import { paxos } from './system.ts';

const system = paxos as unknown as NodeSystem;

const workloads = ['register', 'list-append', 'queue', 'lock', 'rw-register', 'bank'];
const sizes = [2, 3, 4, 5, 7];

describe('the correct protocol is valid under partitions, kills, and pauses', () => {
  for (const [position, workload] of workloads.entries()) {
    test(workload, async () => {
      // Each workload runs on two of the cluster sizes.
      for (const nodes of [sizes[position % 5]!, sizes[(position + 2) % 5]!]) {
        const seed = nodes * 100 + position;
        const nemesis = ['partition', 'kill', 'pause'];
        const { results } = await runOnRaft({ system, workload, nodes, seed, nemesis, nemesisIntervalMs: 700 });
        expect([nodes, seed, results.valid]).toEqual([nodes, seed, true]);
      }
    });
  }

  test('a single node tolerates kills and pauses', async () => {
    const run = { system, nodes: 1, seed: 3, nemesis: ['kill', 'pause'], nemesisIntervalMs: 700 };
    for (const workload of workloads) expect((await runOnRaft({ ...run, workload })).results.valid).toBe(true);
  });
});

describe('each bug is detected within a few seeds', () => {
  for (const { name } of bugs) {
    const isOfClocks = name === 'stale-lease-read';
    const nemesis = isOfClocks ? ['partition', 'clock'] : ['partition', 'kill'];
    test(`${name}, by ${nemesis.join(' and ')}`, async () => {
      const timeLimitMs = isOfClocks ? 60_000 : 10_000;
      const first = isOfClocks ? 11 : 1;
      for (let seed = first; seed < first + 30; seed++) {
        const { results } = await runOnRaft({ system, workload: 'register', nemesis, bug: name, seed, timeLimitMs });
        if (results.checkers.invariants?.valid === false || results.checkers.linearizable?.valid === false) return;
      }
      expect.fail('30 seeds were valid');
    });
  }
});
