import { expect, onTestFinished, test, vi } from 'vitest';
import { blockOf, refusalOf, withPaths } from '../../engine/queue/block.ts';
import { createRegistry } from '../../engine/registry.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { idleMsMax, TrialPools } from './trial-pools.ts';

test('the trials of a search share a pool that no other search uses, until it is idle', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => vi.useRealTimers());
  const closed = [];
  let started = 0;
  const pools = new TrialPools(async () => {
    const id = ++started;
    return { run: async ({ until }) => (await until) ?? id, close: async () => closed.push(id) };
  });
  expect(await Promise.all(['a', 'b', 'a'].map((search) => pools.run(search, {})))).toEqual([1, 2, 1]);
  void pools.run('b', { until: new Promise(() => {}) });
  await vi.advanceTimersByTimeAsync(idleMsMax);
  expect(closed).toEqual([1]);
  expect(await pools.run('a', {})).toBe(3);
  await pools.close();
  expect(closed).toEqual([1, 2, 3]);
});

test('a test command is not queued, and a worker must have the same one', () => {
  const spec = { ...defaultSpec('raft', 'register', 1), options: { test: 'pytest api' } };
  const block = blockOf('runs', [spec], 'a');
  const registry = createRegistry();
  expect(JSON.stringify(block)).not.toContain('pytest');
  expect(refusalOf(block, registry, {})).toContain('--test');
  expect(refusalOf(block, registry, { test: 'pytest' })).toContain('--test');
  expect(refusalOf(block, registry, { test: 'pytest api' })).toBeUndefined();
  expect(withPaths(block.requests[0], block, { test: 'pytest api' })).toEqual(spec);
});
