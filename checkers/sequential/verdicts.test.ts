import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns, sized } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { Value } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { linearizer } from '../linearizable/check-object.ts';
import { fifoQueue } from '../models/fifo-queue.ts';
import { ModelMismatch } from '../models/model.ts';
import { multiRegister } from '../models/multi-register.ts';
import { casRegister, register } from '../models/register.ts';
import { historyOf } from '../testing/history-of.ts';
import { checkSequential, type SequentialOptions } from './sequential.ts';
import { type ReplicaShape, replicaHistory } from './testing/replicas.ts';

const check = (text: string, options: Partial<SequentialOptions> = {}) =>
  checkSequential(historyOf(text), { linearizer: linearizer(), model: casRegister(), ...options });

const staleRead = `
  0 invoke write 1
  0 ok write 1
  1 invoke write 2
  1 ok write 2
  2 invoke read
  2 ok read 2
  3 invoke read
  3 ok read 1`;

/** The store-buffer pattern from Dekker's algorithm: each process sets its own flag and misses the other's. */
const storeBuffer = `
  0 invoke write 1 "x"
  0 ok write 1 "x"
  1 invoke write 2 "y"
  1 ok write 2 "y"
  0 invoke read null "y"
  0 ok read null "y"
  1 invoke read null "x"
  1 ok read null "x"`;

describe('checkSequential', () => {
  test('accepts a stale read if its process has seen nothing newer, and returns an order', () => {
    expect(check(staleRead, { order: true })).toEqual({ valid: true, keys: 1, ops: 4, order: [0, 6, 2, 4] });
    expect(check(staleRead)).toEqual({ valid: true, keys: 1, ops: 4 });
  });

  test('rejects a process that reads an older value after a newer one', () => {
    const verdict = check(`${staleRead}
      3 invoke read
      3 ok read 2
      3 invoke read
      3 ok read 1`);
    expect(verdict).toMatchObject({ valid: false, keys: 1, ops: 6 });
    expect(verdict.failure).toEqual({ minimal: [10], conflict: [0, 2, 6, 8, 10], ...explainedBy(expect.any(Array)) });
    expect(verdict.failure!.story).toMatchSnapshot();
  });

  test('rejects a history whose keys are each valid on their own', () => {
    const verdict = check(storeBuffer);
    expect(verdict.valid).toBe(false);
    expect(verdict.failure).toEqual({
      minimal: [0, 2, 4, 6],
      conflict: [0, 2, 4, 6],
      ...explainedBy(expect.any(Array)),
    });
    expect(verdict.failure!.story).toMatchSnapshot();
    for (const key of ['x', 'y']) {
      const lines = storeBuffer.split('\n').filter((line) => line.includes(`"${key}"`));
      expect(check(lines.join('\n')).valid).toBe(true);
    }
  });

  test('rejects independent reads that see independent writes in opposite orders', () => {
    const verdict = check(`
      0 invoke write 1 "x"
      0 ok write 1 "x"
      1 invoke write 2 "y"
      1 ok write 2 "y"
      2 invoke read null "x"
      2 ok read 1 "x"
      2 invoke read null "y"
      2 ok read null "y"
      3 invoke read null "y"
      3 ok read 2 "y"
      3 invoke read null "x"
      3 ok read null "x"`);
    expect(verdict.valid).toBe(false);
    expect(verdict.failure!.conflict).toEqual([0, 2, 4, 6, 8, 10]);
  });

  test('names a failed write that took effect', () => {
    const sentence = mentioning('Process 1', '0.3 s', 'process 0', 'failed', '0.1 s');
    const verdict = check(`
      0 invoke write 1
      0 fail write 1
      1 invoke read
      1 ok read 1`);
    expect(verdict).toEqual({
      valid: false,
      reason: mentioning('not sequentially consistent', verdict.failure!.story[0]!),
      keys: 1,
      ops: 2,
      failure: { minimal: [2], conflict: [2], ...explainedBy([sentence]), firstValue: 1 },
    });
  });

  test('lets a crashed write take effect at most once, at any time after the earlier ops of its process', () => {
    const late = `
      0 invoke write 1
      0 info write 1
      1 invoke write 2
      1 ok write 2
      1 invoke read
      1 ok read 1`;
    expect(check(late).valid).toBe(true);
    expect(check(late.replace('ok read 1', 'ok read 2')).valid).toBe(true);
    const twice = `${late}
      1 invoke write 2
      1 ok write 2
      1 invoke read
      1 ok read 1`;
    expect(check(twice).valid).toBe(false);
    const before = `
      0 invoke read
      0 ok read 1
      0 invoke write 1
      0 info write 1`;
    expect(check(before).valid).toBe(false);
  });

  test('orders nothing after a crashed op, even if its process continues', () => {
    const goesOn = `
      0 invoke write 1
      0 info write 1
      0 invoke read
      0 ok read null
      0 invoke read
      0 ok read 1`;
    expect(check(goesOn).valid).toBe(true);
  });

  test('explains why an indeterminate op must have taken effect', () => {
    const verdict = check(`
      0 invoke cas [1,2]
      0 info cas [1,2]
      1 invoke read
      1 ok read 2`);
    expect(verdict.failure).toEqual({
      minimal: [2],
      conflict: [0, 2],
      ...explainedBy([
        mentioning('Process 1', 'read 2', '0.3 s', 'process 0', 'cas from 1 to 2'),
        mentioning('Process 0', 'cas from 1 to 2', 'unknown', 'wrote 1'),
      ]),
      firstValue: 1,
    });
  });

  test('falls back to a search if a value is written twice', () => {
    const twice = `
      0 invoke write 1
      0 ok write 1
      1 invoke write 1
      1 ok write 1
      0 invoke write 2
      0 ok write 2
      1 invoke write 3
      1 ok write 3
      2 invoke read
      2 ok read 2
      2 invoke read
      2 ok read 1
      2 invoke read
      2 ok read 3
      2 invoke read
      2 ok read 1`;
    const { failure } = check(twice);
    expect(failure).toEqual({ minimal: [14], conflict: [0, 4, 6, 8, 10, 12, 14], ...explainedBy(expect.any(Array)) });
    expect(failure!.story).toMatchSnapshot();
  });

  test('uses a failed cas as an observation only with observeFailedCas', () => {
    const refused = `
      0 invoke write 1
      0 ok write 1
      0 invoke cas [1,2]
      0 fail cas [1,2]`;
    expect(check(refused).valid).toBe(true);
    expect(check(refused, { observeFailedCas: true }).valid).toBe(false);
  });

  test('supports models other than registers', () => {
    const swapped = `
      0 invoke enqueue 1
      0 ok enqueue 1
      0 invoke enqueue 2
      0 ok enqueue 2
      1 invoke dequeue
      1 ok dequeue 2`;
    expect(check(swapped, { model: fifoQueue() }).valid).toBe(false);
    expect(check(swapped.replace('1 ok dequeue 2', '1 ok dequeue 1'), { model: fifoQueue() }).valid).toBe(true);
  });

  test('reports unknown, with its progress, if the budget runs out', () => {
    const history = replicaHistory({ ...fewValues, seed: 1 });
    const verdict = checkSequential(history, { linearizer: linearizer(), model: casRegister(), budget: 100 });
    expect(verdict.valid).toBe('unknown');
    expect(verdict.reason).toMatch(/\d+ of \d+ ops/);
    expect(verdict.reason).toEqual(mentioning('10 processes', '100 configurations'));
  });

  test('reports unknown if time runs out', () => {
    const history = replicaHistory({ ...fewValues, seed: 1 });
    const told: [number, number][] = [];
    const verdict = checkSequential(history, {
      linearizer: linearizer(),
      model: casRegister(),
      onProgress: (done, total) => told.push([done, total]),
      isOverdue: () => true,
    });
    expect(verdict.valid).toBe('unknown');
    expect(verdict.reason).toEqual(mentioning('time limit'));
    expect(told).not.toEqual([]);
    expect(told.every(([done, total]) => done <= total && total > 0)).toBe(true);
  });

  test('accepts an empty history, and throws on ops that the model does not support', () => {
    expect(check('nemesis info heal')).toEqual({ valid: true, keys: 0, ops: 0 });
    expect(() => check(staleRead, { model: fifoQueue() })).toThrow(ModelMismatch);
    expect(check(staleRead, { model: register() }).valid).toBe(true);
  });
});

const fewValues: Omit<ReplicaShape, 'seed'> = {
  family: 'few-values',
  processes: 10,
  keys: 5,
  invocations: 1_000,
  crashedPerMille: 0,
  lag: 10,
};

describe('histories from a store with lagging replicas', () => {
  const shapes = [
    { processes: 10, keys: 1, invocations: sized(2_000, 20_000), crashedPerMille: 0, lag: 20 },
    { processes: 10, keys: 10, invocations: sized(1_500, 10_000), crashedPerMille: 10, lag: 20 },
    { processes: 20, keys: 10, invocations: sized(1_500, 10_000), crashedPerMille: 50, lag: 50 },
    { processes: 50, keys: 10, invocations: sized(1_500, 10_000), crashedPerMille: 0, lag: 100 },
    { processes: 50, keys: 100, invocations: sized(1_500, 10_000), crashedPerMille: 10, lag: 100 },
    { processes: 50, keys: 1, invocations: sized(1_000, 5_000), crashedPerMille: 50, lag: 100 },
  ];
  const named = shapes.map((shape) => [Object.values(shape).join(' '), shape] as const);

  test.each(named)('are valid with distinct values: %s', (_, shape) => {
    for (const family of ['distinct', 'compare-and-set'] as const) {
      const verdict = checkSequential(replicaHistory({ ...shape, family, seed: 1 }), {
        linearizer: linearizer(),
        model: casRegister(),
      });
      expect(verdict.valid).toBe(true);
    }
  });

  test.each(named)('are invalid after one stale read: %s', (_, shape) => {
    for (const family of ['distinct', 'compare-and-set'] as const) {
      const history = replicaHistory({ ...shape, family, seed: 2, staleAfter: 0.9 });
      const verdict = checkSequential(history, { linearizer: linearizer(), model: casRegister() });
      expect(verdict.valid).toBe(false);
      expect(verdict.failure!.conflict.length).toBeLessThan(20);
    }
  });

  test.each([
    [10, 0],
    [10, 10],
    [20, 0],
    [20, 10],
  ])(
    'are valid with five values and a few hundred ops per key: %i processes, %i crashes per thousand',
    (processes, crashedPerMille) => {
      const shape = {
        ...fewValues,
        processes,
        crashedPerMille,
        keys: 1_000,
        opsPerKey: 200,
        invocations: sized(2_000, 5_000),
      };
      const verdict = checkSequential(replicaHistory({ ...shape, seed: 1 }), {
        linearizer: linearizer(),
        model: casRegister(),
        budget: 500_000,
      });
      expect(verdict.valid).toBe(true);
    },
  );

  test('need no search without lag, because they are linearizable', () => {
    const history = replicaHistory({ ...fewValues, processes: 20, invocations: 5_000, lag: 0, seed: 1 });
    expect(checkSequential(history, { linearizer: linearizer(), model: casRegister(), budget: 0 }).valid).toBe(true);
  });
});

test('a minimal sub-history is still minimal when initial values are inferred from it alone', () => {
  const microOp = fc.tuple(fc.constantFrom('r', 'r', 'w'), fc.constantFrom('x', 'y'), fc.nat(2));
  const ops = fc.array(fc.tuple(fc.nat(2), fc.array(microOp, { minLength: 1, maxLength: 2 })), { maxLength: 6 });
  const historyOfOps = (some: readonly (readonly [number, readonly (readonly [string, string, number])[]])[]) =>
    historyOf(
      some
        .map(([process, txn]) => {
          const asked = txn.map(([f, key, value]) => [f, key, f === 'r' ? null : value]);
          return `${process} invoke txn ${JSON.stringify(asked)}\n${process} ok txn ${JSON.stringify(txn)}`;
        })
        .join('\n'),
    );
  const model = multiRegister();
  let invalid = 0;
  fc.assert(
    fc.property(ops, (some) => {
      const { failure } = checkSequential(historyOfOps(some), { linearizer: linearizer(), model });
      if (failure === undefined) return;
      invalid++;
      const minimal = failure.minimal.map((line) => some[line / 2]!);
      expect(checkSequential(historyOfOps(minimal), { linearizer: linearizer(), model }).valid).toBe(false);
      for (const left of minimal) {
        expect(
          checkSequential(historyOfOps(minimal.filter((op) => op !== left)), { linearizer: linearizer(), model }).valid,
        ).toBe(true);
      }
    }),
    { numRuns: Math.ceil(numRuns / 3) },
  );
  expect(invalid).toBeGreaterThan(0);
});

test('the returned order respects process order and explains every read', () => {
  const shape = { ...fewValues, family: 'distinct', invocations: 3_000, crashedPerMille: 10, seed: 3 } as const;
  const history = replicaHistory(shape);
  const { order } = checkSequential(history, { linearizer: linearizer(), model: casRegister(), order: true });
  const held = new Map<Value, Value>();
  const last = new Map<number, number>();
  let reads = 0;
  for (const line of order!) {
    const process = history.processes[line]!;
    const completion = history.completionOf(line);
    const isOk = completion >= 0 && history.type(completion) === 'ok';
    if (isOk) {
      expect(line).toBeGreaterThan(last.get(process) ?? -1);
      last.set(process, line);
    }
    const key = history.key(line)!;
    if (history.f(line) === 'write') held.set(key, history.value(line));
    else {
      reads++;
      expect(history.value(completion)).toEqual(held.get(key) ?? null);
    }
  }
  expect(reads).toBeGreaterThan(1_000);
});
