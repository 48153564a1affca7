/** Simulated runs of the cache: its guarantees hold, and its bugs are visible to clients. */
import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { firstFailingSeed, runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { cache } from './system.ts';

const system = cache as unknown as NodeSystem;
const run = { system, workload: 'cache', timeLimitMs: 20_000 };

describe('staleness is bounded', () => {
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

describe('the bounded-staleness checker detects', () => {
  test.each([
    ['renews-on-hit', ['partition']],
    ['never-syncs', ['kill']],
  ])('%s', async (bug, nemesis) => {
    const found = await firstFailingSeed({ ...run, nodes: 3, bug, nemesis }, 'bounded-staleness', 40);
    expect(found).toBeDefined();
  });
});

const renewing = ['fills-without-lease', 'lease-survives', 'invalidates-first', 'invalidates-once'];
const options = { 'target-option': 'expired=renewed' };

test('bugs change no option other than expired=renewed', () => {
  for (const { name, config } of cache.bugs) {
    expect(config).toEqual({ bug: name, ...(renewing.includes(name) ? { expired: 'renewed' } : {}) });
  }
});

describe('with expired=renewed', () => {
  test.each([
    [['partition'], 10_000],
    [['kill'], 3000],
    [['partition', 'kill', 'pause', 'packet'], 1000],
    [['any-order'], 1000],
  ])('staleness is bounded under %s, even if the faults are long', async (nemesis, nemesisIntervalMs) => {
    for (const seed of seeds(1)) {
      const timeLimitMs = nemesis.includes('any-order') ? 8000 : 30_000;
      const { results } = await runOnRaft({ ...run, nodes: 3, nemesis, nemesisIntervalMs, timeLimitMs, options, seed });
      expect([seed, results.checkers['bounded-staleness']?.valid, results.brokenInvariants]).toEqual([seed, true, []]);
    }
  });

  const faults = ['at 0 s delay n1 n2 n3 by 40 ms jitter 40 ms', 'at 0 s loss n1 n2 n3 2 %'];
  const schedule = { file: '', options: [], faults };
  const shaky = { ...run, nodes: 3, concurrency: 30, timeLimitMs: 3000, nemesis: [], schedule };

  test.each(renewing)('detects %s, and the same seeds pass without the bug', async (bug) => {
    const seed = await firstFailingSeed({ ...shaky, bug }, 'bounded-staleness', 200);
    expect(seed).toBeDefined();
    expect(await firstFailingSeed({ ...shaky, options }, 'bounded-staleness', seed)).toBeUndefined();
  });
});
