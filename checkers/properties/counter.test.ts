import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { counter } from './counter.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import { type Draw, type SimulatedObject, simulatedHistories } from './testing/simulated-histories.ts';

const checkCounter = (history, options = {}) => counter(options).check(history);

const check = (text: string) => checkCounter(historyOf(text));

// The first tests are from `counter-test` in Jepsen's checker_test.clj.
describe('the counter checker', () => {
  test('checks the first read against the initial value', () => {
    expect(check('0 invoke read\n0 ok read 0')).toMatchObject({ valid: true, readCount: 1, errorCount: 0 });
    expect(check('0 invoke read\n0 ok read 1')).toMatchObject({
      valid: false,
      reason: mentioning('out-of-bounds (1)', 'Process 0', 'read 1', '0.1 s', ' 0.'),
      errors: [{ read: 1, lower: 0, value: 1, upper: 0 }],
    });
    expect(checkCounter(historyOf('0 invoke read\n0 ok read 7'), { initial: 7 }).valid).toBe(true);
  });

  test('ignores failed adds', () => {
    expect(check('0 invoke add 1\n0 fail add 1\n0 invoke read\n0 ok read 0').valid).toBe(true);
    expect(check('0 invoke add 1\n0 fail add 1\n0 invoke read\n0 ok read 1').valid).toBe(false);
  });

  test('bounds reads that overlap adds', () => {
    const verdict = check(`
      0 invoke read
      1 invoke add 1
      2 invoke read
      3 invoke add 2
      4 invoke read
      5 invoke add 4
      6 invoke read
      7 invoke add 8
      8 invoke read
      0 ok read 6
      1 ok add 1
      2 ok read 0
      3 ok add 2
      4 ok read 3
      5 ok add 4
      6 ok read 100
      7 ok add 8
      8 ok read 15
    `);
    const error = { read: 15, lower: 0, value: 100, upper: 15 };
    expect(verdict).toMatchObject({ valid: false, readCount: 5, errors: [error], maxAbsoluteError: error });
  });

  test('bounds consecutive reads', () => {
    const verdict = check(`
      0 invoke read
      1 invoke add 1
      0 ok     read 0
      0 invoke read
      1 ok     add 1
      1 invoke add 2
      0 ok     read 3
      0 invoke read
      1 ok     add 2
      0 ok     read 5
    `);
    expect(verdict).toMatchObject({ valid: false, readCount: 3, errors: [{ lower: 1, value: 5, upper: 3 }] });
  });

  test('bounds reads of a counter with decrements', () => {
    const text = (value: number) => `
      0 invoke add 5
      0 ok     add 5
      1 invoke dec 3
      2 invoke inc
      2 info   inc
      0 invoke read
      0 ok     read ${value}
    `;
    const valid = [1, 2, 3, 4, 5, 6, 7].map((value) => check(text(value)).valid);
    expect(valid).toEqual([false, true, true, true, true, true, false]);
  });

  test('counts exactly beyond 2^53', () => {
    const big = 2n ** 60n;
    const op = (process: number, type: 'invoke' | 'ok', f: string, value: Value) => ({
      index: 0,
      time: 0,
      process,
      type,
      f,
      value,
    });
    const history = (read: bigint) =>
      History.from([
        op(0, 'invoke', 'add', big),
        op(0, 'ok', 'add', big),
        op(0, 'invoke', 'read', null),
        op(0, 'ok', 'read', read),
      ]);
    expect(checkCounter(history(big)).valid).toBe(true);
    expect(checkCounter(history(big + 1n))).toMatchObject({
      valid: false,
      errors: [{ lower: '1152921504606846976', value: '1152921504606846977' }],
    });
  });

  test('is unknown if there are no reads or a value is not an integer', () => {
    expect(check('').valid).toBe('unknown');
    expect(check('0 invoke add 1\n0 ok add 1')).toMatchObject({
      valid: 'unknown',
      reason: mentioning('never read'),
    });
    expect(check('0 invoke read\n0 ok read "a"')).toEqual({
      valid: 'unknown',
      reason: mentioning('line 2', '"a"', 'integer'),
    });
    expect(check('0 invoke add "a"\n0 ok add "a"').reason).toEqual(mentioning('line 1', 'add', '"a"', 'integer'));
  });

  const madeUp: fc.Arbitrary<RandomOp> = fc.oneof(
    fc.integer({ min: -3, max: 3 }).map((value): RandomOp => ({ f: 'add', value, result: value })),
    fc.integer({ min: -5, max: 5 }).map((result): RandomOp => ({ f: 'read', value: null, result })),
  );

  test('agrees with enumerating the subsets of adds that a read may include', () => {
    const tally = { inside: 0, outside: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 20), (history) => {
        const ops = plainOps(history);
        const reads = ops.filter(({ f, ends }) => f === 'read' && ends === 'ok');
        fc.pre(reads.length > 0);
        const wrong = reads.filter((read) => {
          const adds = ops.filter(
            ({ f, ends, began: startLine }) => f === 'add' && ends !== 'fail' && startLine < read.ended,
          );
          const sums = sumsOf(
            adds.filter(({ ended }) => ended < read.began).map(({ input }) => input as number),
            adds.filter(({ ended }) => ended > read.began).map(({ input }) => input as number),
          );
          return (read.output as number) < Math.min(...sums) || (read.output as number) > Math.max(...sums);
        });
        tally.outside += wrong.length;
        tally.inside += reads.length - wrong.length;
        expect(checkCounter(history)).toMatchObject({
          valid: wrong.length === 0,
          readCount: reads.length,
          errorCount: wrong.length,
        });
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 10);
  });

  test('accepts a correct counter', () => {
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedCounter(draw, 0), 24),
        ({ history }) => {
          expect(counter().check(history).valid).not.toBe(false);
        },
      ),
      { numRuns },
    );
  });

  test('detects duplicated adds in the final read if no op crashed', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedCounter(draw, 3), 24),
        ({ history, object }) => {
          fc.pre(plainOps(history).every(({ ends }) => ends === 'ok'));
          const verdict = counter().check(history);
          if (object.extra !== 0) convicted++;
          if (object.extra !== 0) expect(verdict.valid).toBe(false);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 10);
  });
});

/** Simulates a counter that applies an add twice with probability `faults`/16. */
class PlayedCounter implements SimulatedObject {
  readonly last = [{ f: 'read', value: null }];
  extra = 0;
  #sum = 0;
  readonly #draw: Draw;
  readonly #faults: number;

  constructor(draw: Draw, faults: number) {
    this.#draw = draw;
    this.#faults = faults;
  }

  ask() {
    return this.#draw(2) === 0 ? { f: 'read', value: null } : { f: 'add', value: this.#draw(9) - 4 };
  }

  apply({ f, value }: { f: string; value: Value }): Value {
    if (f === 'read') return this.#sum;
    const extra = this.#draw(16) < this.#faults ? (value as number) : 0;
    this.extra += extra;
    this.#sum += (value as number) + extra;
    return value;
  }
}

/** Returns every sum of all `certain` numbers and a subset of the `possible` ones. */
function sumsOf(certain: readonly number[], possible: readonly number[]): number[] {
  let sums = [certain.reduce((sum, number) => sum + number, 0)];
  for (const number of possible) sums = sums.flatMap((sum) => [sum, sum + number]);
  return sums;
}
