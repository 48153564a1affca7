import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { mutated } from '../../arbitraries/mutated.ts';
import { objectHistories } from '../../arbitraries/object-histories.ts';
import { sequentialObjects } from '../../arbitraries/objects.ts';
import { generateHistory } from '../../dev/bench/histories.ts';
import { seeds } from '../../dev/testing/cases.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { casRegister } from '../models/register.ts';
import {
  type IncrementalFailure,
  type IncrementalOptions,
  IncrementalRegisterChecker,
} from './incremental-registers.ts';
import { checkLinearizable } from './linearizable.ts';

/** Feeds the ops to a checker and runs it every `every` lines. */
function follow(ops: Iterable<Op>, every: number, options?: IncrementalOptions) {
  const registers = new IncrementalRegisterChecker(options);
  let failure: IncrementalFailure | undefined;
  let line = 0;
  for (const op of ops) {
    registers.push(op);
    if (++line % every === 0) failure ??= registers.check();
  }
  failure ??= registers.check();
  return { failure, registers };
}

const isLinearizable = (history: History): boolean =>
  checkLinearizable(history, { model: casRegister() }).valid === true;

describe('incremental register checking', () => {
  test.each(['distinct', 'compare-and-set'] as const)('%s: agrees with a check of the whole history', (family) => {
    const verdicts = seeds(67).map((seed) => {
      const shape = { family, concurrency: 1 + (seed % 4), crashedPerMille: 100 * (seed % 3), seed };
      const history = generateHistory({ ...shape, invocations: 5 + (seed % 60), stale: seed % 2 === 0 });
      const ops = [...history.ops()];
      // Corrupt the result of one read.
      const reads = ops.filter(({ f, type }) => f === 'read' && type === 'ok');
      const changed = seed % 3 === 0 && reads.length > 0 ? reads[seed % reads.length] : undefined;
      const other = ops.find(({ f, type }, i) => f === 'write' && type === 'invoke' && i >= seed % ops.length);
      const told = ops.map((op) => (op === changed && other !== undefined ? { ...op, value: other.value } : op));
      const { failure } = follow(told, 1 + (seed % 9));
      const valid = isLinearizable(History.from(told));
      expect([seed, failure === undefined]).toEqual([seed, valid]);
      return valid;
    });
    for (const valid of [true, false]) expect(verdicts.filter((each) => each === valid).length).toBeGreaterThan(15);
  });

  test('agrees even if values repeat, which postpones compaction', () => {
    fc.assert(
      fc.property(
        fc.oneof(
          objectHistories(sequentialObjects['cas-register'] as never),
          mutated(objectHistories(sequentialObjects['cas-register'] as never)),
        ),
        fc.integer({ min: 1, max: 9 }),
        (history, every) => {
          const { failure } = follow(history.ops(), every);
          expect(failure === undefined).toBe(isLinearizable(history));
        },
      ),
    );
  });

  test('discards completed ops', () => {
    const shape = { family: 'compare-and-set', concurrency: 1, crashedPerMille: 1, stale: false, seed: 1 } as const;
    const { failure, registers } = follow(generateHistory({ ...shape, invocations: 20_000 }).ops(), 50, {
      linesMax: 2000,
    });
    expect(failure).toBeUndefined();
    expect(registers).toMatchObject({ ops: 20_000, keys: 1, undecided: 0 });
  });

  test.each([
    ['one that was never read', 7, false],
    ['one that was already read', 3, true],
  ])('follows any number of timed-out writes, and a last read of %s', (_, last, isViolation) => {
    const call = (f, value, type = 'ok') => ['invoke', type].map((each) => ({ process: 0, type: each, f, value }));
    const writes = Array.from({ length: 200 }, (_, i) => [...call('write', i, 'info'), ...call('write', 1000 + i)]);
    const ops = [...writes.flat(), ...call('read', 3), ...call('write', 5000), ...call('read', last)];
    const { failure, registers } = follow(ops, 4, { linesMax: 100 });
    expect([failure !== undefined, registers.undecided]).toEqual([isViolation, 0]);
  });

  test('gives up on registers beyond linesMax and keysMax', () => {
    const shape = { family: 'few-values', concurrency: 20, crashedPerMille: 0, stale: false, seed: 1 } as const;
    const { failure, registers } = follow(generateHistory({ ...shape, invocations: 1000 }).ops(), 50, {
      linesMax: 500,
    });
    expect([failure, registers.undecided]).toEqual([undefined, 1]);
    expect(registers.obstacle).toBe('overlap');
    const single = generateHistory({ ...shape, concurrency: 1, invocations: 1000 });
    expect(follow(single.ops(), 50, { linesMax: 500 }).registers.obstacle).toBe('repeated-values');
    const keyed = [0, 1, 2].map(
      (key): Op => ({ index: key, time: 0, process: key, type: 'invoke', f: 'read', key, value: null }),
    );
    expect(follow(keyed, 1, { keysMax: 2 }).registers.isFull).toBe(true);
  });
});
