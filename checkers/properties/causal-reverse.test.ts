import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { causalReverse } from './causal-reverse.ts';
import { type PlainOp, plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

const check = (text: string) => causalReverse.check(historyOf(text));

const written = (...values: readonly number[]) =>
  values.map((value) => `0 invoke write ${value}\n0 ok write ${value}\n`).join('');

// All but the last two tests are from Jepsen's causal_reverse_test.clj.
describe('the causal-reverse checker', () => {
  test('accepts reads of any prefix of the writes', () => {
    expect(check(`${written(1, 2)}0 invoke read\n0 ok read [1,2]`)).toMatchObject({ valid: true, readCount: 1 });
    expect(check(`${written(1, 2)}0 invoke read\n0 ok read [1]`).valid).toBe(true);
    expect(check(`${written(1, 2, 3, 4, 5)}0 invoke read\n0 ok read [1,2,3,4,5]`).valid).toBe(true);
  });

  test('detects a read that sees a later write without an earlier one', () => {
    expect(check(`${written(1, 2)}0 invoke read\n0 ok read [2]`)).toEqual({
      valid: false,
      reason: mentioning('causal-reverse (1)', 'Process 0', 'read 2', 'not 1', '0.5 s', '0.1 s', '0.2 s'),
      readCount: 1,
      errorCount: 1,
      errors: [{ read: 5, expectedCount: 1, missingCount: 1, missing: [1] }],
      unexpectedCount: 0,
      findings: [expect.objectContaining({ lines: [0, 1, 2, 3, 4, 5] })],
    });
  });

  test('accepts concurrent writes in any order', () => {
    const text = '0 invoke write 2\n1 invoke write 1\n1 ok write 1\n1 invoke read\n0 ok write 2\n1 ok read';
    for (const read of ['[1,2]', '[2,1]', '[2]', '[1]', '[]']) expect(check(`${text} ${read}`).valid).toBe(true);
  });

  test('detects a value that was never written, and is unknown without reads', () => {
    expect(check(`${written(1)}0 invoke read\n0 ok read [1,7]`)).toMatchObject({ valid: false, unexpectedCount: 1 });
    expect(check(written(1))).toMatchObject({ valid: 'unknown', reason: 'nothing was read' });
    expect(check('0 invoke read\n0 ok read 7').valid).toBe('unknown');
  });

  const value = fc.integer({ min: 0, max: 4 });
  const madeUp: fc.Arbitrary<RandomOp> = fc.oneof(
    value.map((each): RandomOp => ({ f: 'write', value: each, result: each })),
    fc.array(value, { maxLength: 5, size: 'max' }).map((result): RandomOp => ({ f: 'read', value: null, result })),
  );

  test('agrees with a pairwise comparison of writes', () => {
    const tally = { right: 0, wrong: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 24), (history) => {
        const ops = plainOps(history);
        const reads = ops.filter(({ f, ends }) => f === 'read' && ends === 'ok');
        fc.pre(reads.length > 0);
        const wrong = reads.filter((read) => isReversed(ops, read));
        tally.wrong += wrong.length;
        tally.right += reads.length - wrong.length;
        expect(causalReverse.check(history)).toMatchObject({ readCount: reads.length, errorCount: wrong.length });
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 40);
  });

  test('accepts a single replica and detects visible reordering on a second one', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedCopies(draw, 1), 24),
        simulatedHistories((draw) => new PlayedCopies(draw, 2), 24),
        (one, two) => {
          expect(causalReverse.check(one.history).valid).not.toBe(false);
          const ops = plainOps(two.history);
          const isWrong = ops.some((op) => op.f === 'read' && op.ends === 'ok' && isReversed(ops, op));
          if (isWrong) convicted++;
          expect(causalReverse.check(two.history).valid === false).toBe(isWrong);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

function isReversed(ops: readonly PlainOp[], read: PlainOp): boolean {
  const seen = new Set(read.output as readonly Value[]);
  const writes = ops.filter(({ f, ends }) => f === 'write' && ends !== 'fail');
  const first = (value: Value) =>
    Math.min(...writes.filter(({ input }) => input === value).map(({ began: startLine }) => startLine));
  const visible = [...seen].map(first).filter((startLine) => startLine < read.ended);
  const latest = Math.max(-1, ...visible);
  return writes.some(
    ({ ends, ended, input }) => ends === 'ok' && ended < latest && !(seen.has(input) && first(input) < read.ended),
  );
}

/**
 * Simulates a replicated store. The second replica applies writes late and in any order. Reads use the last replica.
 */
class PlayedCopies implements SimulatedObject {
  readonly #copies: Value[][];
  readonly #late: Value[] = [];
  #fresh = 0;
  readonly #draw: Draw;

  constructor(draw: Draw, copies: number) {
    this.#draw = draw;
    this.#copies = Array.from({ length: copies }, () => []);
  }

  ask(): ClientRequest {
    return this.#draw(2) === 0 ? { f: 'read', value: null } : { f: 'write', value: this.#fresh++ };
  }

  apply({ f, value }: ClientRequest): Value {
    if (f === 'write') {
      this.#copies[0]!.push(value);
      if (this.#copies.length > 1) this.#late.push(value);
      return value;
    }
    while (this.#late.length > 0 && this.#draw(3) > 0) {
      this.#copies[1]!.push(...this.#late.splice(this.#draw(this.#late.length), 1));
    }
    return [...this.#copies.at(-1)!];
  }
}
