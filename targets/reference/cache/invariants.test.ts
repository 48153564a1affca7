import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { CacheDescription } from './cache.ts';
import { invariants } from './invariants.ts';

const nodeIds = ['n1', 'n2'];

/** Monitors two fake nodes. `step` updates one and returns the violation, if any. */
function watch(name: string) {
  const monitor = invariants.find((invariant) => invariant.name === name)?.monitor(nodeIds);
  const nodes = nodeIds.map((): Record<string, unknown> => ({}));
  const step = (index: number, changes: Partial<CacheDescription>): string | undefined => {
    Object.assign(nodes[index]!, changes);
    return monitor?.observe(index, nodes as unknown as CacheDescription[]);
  };
  const restart = (index: number): void => {
    nodes[index] = {};
  };
  return { step, restart };
}

const filled = (version: number, value: number) => ({ filled: { key: 'x', row: { version, value } } });
const told = (version: number) => ({ invalidated: { type: 'invalidate', key: 'x', version } as const });

test('detects a stale fill after an invalidation, but not before one', () => {
  const { step, restart } = watch('nothing-older');
  expect(step(1, filled(1, 10))).toBeUndefined();
  expect(step(1, told(2))).toBeUndefined();
  expect(step(1, filled(2, 20))).toBeUndefined();
  expect(step(1, told(1))).toBeUndefined();
  expect(step(1, filled(1, 10))).toEqual(mentioning('n2', 'version 1', 'key x', 'version 2'));
  restart(1);
  expect(step(1, filled(1, 10))).toBeUndefined();
});

test('detects a cached value that was never stored', () => {
  const { step } = watch('only-what-was-stored');
  expect(step(0, { written: { key: 'x', row: { version: 1, value: 10 } } })).toBeUndefined();
  expect(step(1, filled(0, 0))).toBeUndefined();
  expect(step(1, filled(1, 10))).toBeUndefined();
  expect(step(1, filled(1, 11))).toEqual(mentioning('n2', 11, 'version 1', 'key x', 10));
});

test('detects a TTL that starts after the lease was granted', () => {
  const { step } = watch('ages-from-lease');
  const { key, row } = filled(1, 10).filled;
  expect(step(1, { granted: { key, number: 7, grantedMs: 100 } })).toBeUndefined();
  expect(step(1, { filled: { key, row, lease: 7, sinceMs: 100 } })).toBeUndefined();
  expect(step(1, { filled: { key, row, lease: 7, sinceMs: 130 } })).toEqual(
    mentioning('n2', 'version 1', 'key x', '30 ms'),
  );
});
