import { expect, test } from 'vitest';
import type { Op } from '../../history/op.ts';
import { simulate } from '../testing/simulate.ts';
import { clients, concurrent, each, limit, repeat } from './combinators.ts';
import type { Generator } from './generator.ts';

const write = { f: 'write', value: 1 };
const invocations = (history: readonly Op[]) => history.filter((op) => op.type === 'invoke');

test('concurrent gives each group of threads separate keys', () => {
  const generator = concurrent({
    threadsPerKey: 2,
    keys: (i) => (i < 4 ? i : undefined),
    generator: () => repeat(write, 4),
  });
  const ops = invocations(simulate(clients(generator), { concurrency: 4 }));
  expect(ops).toHaveLength(16);
  for (const op of ops) expect((op.key as number) % 2).toBe(Math.floor((op.process as number) / 2));
  for (const key of [0, 1, 2, 3]) expect(ops.filter((op) => op.key === key)).toHaveLength(4);
});

test('completions carry the key', () => {
  const generator = concurrent({ threadsPerKey: 1, keys: (i) => `k${i}`, generator: () => repeat(write, 2) });
  for (const op of simulate(clients(limit(20, generator)), { concurrency: 2 })) expect(op.key).toMatch(/^k\d+$/);
});

test('the last group may be smaller', () => {
  const generator = concurrent({ threadsPerKey: 2, keys: (i) => i, generator: () => repeat(write, 10) });
  const ops = invocations(simulate(clients(limit(100, generator)), { concurrency: 3 }));
  expect(new Set(ops.filter((op) => (op.key as number) % 2 === 1).map((op) => op.process))).toEqual(new Set([2]));
});

test("a key's generator sees only the events of that key", () => {
  const seen = new Map<unknown, Set<unknown>>();
  const watching = (key: unknown, left: number): Generator => ({
    op: (context) =>
      left === 0
        ? null
        : context.free.length === 0
          ? ['pending', watching(key, left)]
          : [write, watching(key, left - 1)],
    update(_context, event) {
      seen.set(key, (seen.get(key) ?? new Set()).add(event.key));
      return this;
    },
  });
  const generator = concurrent({
    threadsPerKey: 2,
    keys: (i) => (i < 6 ? i : undefined),
    generator: (key) => watching(key, 5),
  });
  simulate(clients(generator), { concurrency: 4 });
  expect(seen.size).toBe(6);
  for (const [key, keys] of seen) expect([...keys]).toEqual([key]);
});

test('ops on different keys run concurrently', () => {
  const generator = concurrent({ threadsPerKey: 1, keys: (i) => i, generator: () => each(() => write) });
  const ops = invocations(simulate(clients(limit(4, generator)), { concurrency: 4 }));
  expect(new Set(ops.map((op) => op.key)).size).toBe(4);
  expect(Math.max(...ops.map((op) => op.time))).toBeLessThan(1e6);
});

test('concurrent rejects groups without threads', () => {
  const generator = () => repeat(write);
  expect(() => concurrent({ threadsPerKey: 0, keys: (i) => i, generator })).toThrow(/thread.*\b0$/);
});
