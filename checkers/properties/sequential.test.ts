import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { sequential } from './sequential.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

const read = (...rows: readonly string[]) =>
  sequential.check(historyOf(rows.map((each) => `0 invoke read 3\n0 ok read [3,${each}]`).join('\n')));

describe('the sequential checker', () => {
  test('counts reads by what they found', () => {
    const verdict = read('["3_1","3_0"]', '[null,"3_0"]', '[null,null]', '["3_1",null]');
    expect(verdict).toMatchObject({ valid: false, allCount: 1, someCount: 2, noneCount: 1, badCount: 1 });
    expect(verdict.reason).toEqual(
      mentioning('out-of-order (1)', 'Process 0', 'key 3', '0.7 s', '"3_1"', 'row 1', 'of 2', 'row 2'),
    );
    expect(read('[null,"3_0"]', '[null,null]').valid).toBe(true);
  });

  test('is unknown if there are no reads or a read is malformed', () => {
    expect(sequential.check(historyOf('0 invoke write 3\n0 ok write 3'))).toMatchObject({ valid: 'unknown' });
    expect(read('7')).toEqual({ valid: 'unknown', reason: mentioning('line 2', 'returned [3 7]', '[key rows]') });
  });

  const madeUp = fc
    .array(fc.boolean(), { minLength: 1, maxLength: 4 })
    .map((rows): RandomOp => ({ f: 'read', value: 0, result: [0, rows.map((found, i) => (found ? `0_${i}` : null))] }));

  test('agrees with a pairwise comparison of rows', () => {
    fc.assert(
      fc.property(randomHistories(madeUp, 12), (history) => {
        const reads = plainOps(history).filter(({ ends }) => ends === 'ok');
        fc.pre(reads.length > 0);
        const bad = reads.filter(({ output }) => isBad(output));
        expect(sequential.check(history)).toMatchObject({ valid: bad.length === 0, badCount: bad.length });
      }),
      { numRuns },
    );
  });

  test('accepts in-order inserts and detects every visible reordering', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedTables(draw, false), 24),
        simulatedHistories((draw) => new PlayedTables(draw, true), 24),
        (inOrder, anyOrder) => {
          expect(sequential.check(inOrder.history).valid).not.toBe(false);
          const reads = plainOps(anyOrder.history).filter(({ f, ends }) => f === 'read' && ends === 'ok');
          const isWrong = reads.some(({ output }) => isBad(output));
          if (isWrong) convicted++;
          expect(sequential.check(anyOrder.history).valid === false).toBe(isWrong);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

function isBad(output: Value): boolean {
  const [, rows] = output as readonly [Value, readonly Value[]];
  return rows.some((row, i) => row === null && rows.slice(0, i).some((earlier) => earlier !== null));
}

/** Simulates three rows per key, of which a random number have been inserted at each lookup. */
class PlayedTables implements SimulatedObject {
  readonly #rows = new Map<number, number[]>();
  #fresh = 0;
  readonly #draw: Draw;
  readonly #anyOrder: boolean;

  constructor(draw: Draw, anyOrder: boolean) {
    this.#draw = draw;
    this.#anyOrder = anyOrder;
  }

  ask(): ClientRequest {
    if (this.#draw(2) === 0) return { f: 'write', value: this.#fresh++ };
    return { f: 'read', value: this.#draw(this.#fresh + 1) };
  }

  apply({ f, value }: ClientRequest): Value {
    const key = value as number;
    if (f === 'write') {
      this.#rows.set(key, this.#anyOrder ? [2, 0, 1] : [0, 1, 2]);
      return value;
    }
    const order = this.#rows.get(key) ?? [];
    let inserted = this.#draw(order.length + 1);
    const found = [2, 1, 0].map((row) => {
      inserted += this.#draw(order.length - inserted + 1);
      return order.slice(0, inserted).includes(row) ? `${key}_${row}` : null;
    });
    return [key, found];
  }
}
