/** The cache in the simulator: what it promises holds, and clients see what is wrong. */
import { describe, expect, test } from 'vitest';
import type { NodeSystem } from '../../protocol/system.ts';
import { firstConviction, runOnRaft } from '../../workloads/testing/on-raft.ts';
import { cache } from './system.ts';

const system = cache as unknown as NodeSystem;
const run = { system, workload: 'cache', timeLimitMs: 20_000 };

describe('nothing that is read is too old', () => {
  test.each([
    [1, ['kill', 'pause']],
    [2, ['partition']],
    [3, ['partition', 'kill', 'pause', 'packet']],
    [5, ['partition', 'kill', 'pause', 'packet']],
  ])('on %i nodes', async (nodes, nemesis) => {
    for (const seed of [1, 2, 3]) {
      const { results } = await runOnRaft({ ...run, nodes, seed, nemesis });
      expect([seed, results.valid]).toEqual([seed, true]);
    }
  });
});

describe('clients see', () => {
  test.each([
    ['renews-on-hit', ['partition']],
    ['never-syncs', ['kill']],
  ])('%s', async (bug, nemesis) => {
    const found = await firstConviction({ ...run, nodes: 3, bug, nemesis }, 'bounded-staleness', 40);
    expect(found).toBeDefined();
  });
});

/** Without a time to live any long partition makes values too old. These faults are short: only the mistake does. */
describe('under delays and loss, without a time to live', () => {
  const faults = ['at 0 s delay n1 n2 n3 by 40 ms jitter 40 ms', 'at 0 s loss n1 n2 n3 2 %'];
  const schedule = { file: '', options: [], faults };
  const shaky = { ...run, nodes: 3, concurrency: 30, timeLimitMs: 3000, nemesis: [], schedule };

  test.each(['fills-without-lease', 'lease-survives', 'invalidates-first', 'invalidates-once'])(
    'clients see %s, and nothing in the same runs without it',
    async (bug) => {
      const seed = await firstConviction({ ...shaky, bug }, 'bounded-staleness', 200);
      expect(seed).toBeDefined();
      const lasting = { ...system, configure: (service) => ({ ...system.configure(service), ttlMs: 1e9 }) };
      expect(await firstConviction({ ...shaky, system: lasting }, 'bounded-staleness', seed)).toBeUndefined();
    },
  );
});
