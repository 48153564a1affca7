/** Checks Dynamo's guarantees and bugs in the simulator. */
import { describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { bugs } from './bugs.ts';
import { dynamo as system } from './system.ts';

const workload = 'siblings';
const nemesisIntervalMs = 700;

describe('no sibling is lost under partitions, kills, pauses, and clock faults', () => {
  test.each(sampled([1, 2, 3, 5, 7], 2))('%i nodes', async (nodes) => {
    const nemesis = nodes === 1 ? ['kill', 'pause'] : ['partition', 'kill', 'pause', 'clock'];
    const { results } = await runOnRaft({ system, workload, nodes, seed: nodes, nemesis, nemesisIntervalMs });
    expect(results.valid).toBe(true);
  });

  test.each(sampled(['n=5,r=1,w=1', 'n=1', 'n=2,r=2,w=2,virtual-nodes=1', 'quorums=strict'], 2))(
    '%s',
    async (choices) => {
      const options = { 'target-option': choices };
      const run = { system, workload, nodes: 5, seed: 3, nemesis: ['partition', 'kill'], nemesisIntervalMs, options };
      expect((await runOnRaft(run)).results.valid).toBe(true);
    },
  );
});

describe('no sibling is lost under membership changes, partitions, and kills', () => {
  test.each([
    [3, 'n=1'],
    [4, 'n=2,r=1,w=1'],
    [5, 'n=3'],
  ])('%i nodes, %s', async (nodes, choices) => {
    const nemesis = ['membership', 'partition', 'kill'];
    const options = { 'target-option': choices };
    const { results } = await runOnRaft({ system, workload, nodes, seed: nodes, nemesis, nemesisIntervalMs, options });
    expect(results.valid).toBe(true);
    expect(Object.keys(results.coveragePoints)).toEqual(
      expect.arrayContaining(['node-joined', 'node-left', 'handed-off']),
    );
  });
});

describe('clients observe each bug within a few seeds', () => {
  test.each(sampled(bugs, 4).map(({ name, nemesis }) => [name, nemesis]))(
    '%s',
    async (bug, nemesis = ['partition', 'kill']) => {
      for (let seed = 1; seed <= 20; seed++) {
        const { results } = await runOnRaft({ system, workload, nemesis, bug, seed, nemesisIntervalMs });
        if (results.checkers.siblings?.valid === false) return;
      }
      expect.fail('20 seeds were valid');
    },
  );
});
