/** Checks the store's guarantees, bugs, and known limitations in the simulator. */
import { describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import { firstFailingSeed, runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { bugs } from './bugs.ts';
import { chunkStore } from './system.ts';

const run = { system: chunkStore, workload: 'file' };

test.each([
  [1, ['kill', 'pause']],
  [2, ['partition', 'kill']],
  [4, ['partition', 'kill', 'pause', 'packet', 'clock']],
  [6, ['partition', 'kill', 'pause', 'packet', 'clock']],
])('%i nodes are valid under faults', async (nodes, nemesis) => {
  const { results } = await runOnRaft({ ...run, nodes, seed: nodes, nemesis });
  expect([results.valid, results.checkers.prefix.valid]).toEqual([true, true]);
});

test.each(['n2', 'n3', 'n4'])('no record is lost with the disk of %s if pipelines are complete', async (node) => {
  const faults = [`at 1 s misdirect ${node}`, `at 3 s kill ${node}`, `at 4 s start ${node}`];
  const schedule = { file: '', options: [], faults };
  const { results } = await runOnRaft({ ...run, nodes: 5, nemesis: [], schedule, timeLimitMs: 6000 });
  expect(results.nodeChanges.findLast((change) => change.node === node).role).toBe('down');
  expect(results.checkers.prefix.valid).toBe(true);
});

describe('clients observe the bug', () => {
  const special = {
    'writes-after-seal': { nodes: 5, nemesis: ['partition'], nemesisIntervalMs: 1000, timeLimitMs: 60_000 },
    'compacts-first': { nemesis: ['kill'], options: { kill: 'checkpoint' } },
  };
  test.each(
    sampled(
      bugs.map(({ name }) => name),
      2,
    ),
  )('%s', async (bug) => {
    const settings = { ...run, nodes: 4, bug, nemesisIntervalMs: 500, ...special[bug] };
    expect(await firstFailingSeed(settings, 'prefix', 40)).toBeDefined();
  });
});

test('recovers when many clients with short timeouts contend for one-record blocks', async () => {
  const load = { nodes: 5, concurrency: 15, rate: 160, timeLimitMs: 2000, opTimeoutMs: 200 };
  const options = { 'target-option': 'replication=2,block-size=1,checkpoint-every=1' };
  const { results } = await runOnRaft({ ...run, ...load, nemesis: ['any-order'], options, seed: 1448140902 });
  expect(results.checkers.recovery.valid).toBe(true);
});

test('losing unsynced records is a known limitation', async () => {
  const options = { 'target-option': 'flush=hflush,replication=1' };
  for (let seed = 1; seed < 20; seed++) {
    const { results } = await runOnRaft({ ...run, nodes: 4, seed, nemesis: ['kill'], options });
    if (results.valid === true) continue;
    expect([results.checkers.prefix.valid, results.expected]).toEqual([false, 'limit']);
    return;
  }
  expect.fail('no seed lost a record');
});
