import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { monotonic } from './monotonic.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

const checkMonotonic = (history) => monotonic().check(history);

const check = (text: string) => checkMonotonic(historyOf(text));

const row = (val: number, sts: number | string, proc = 0) => JSON.stringify({ val, sts, proc });
const read = (...rows: readonly string[]) => check(`0 invoke read\n0 ok read [${rows.join(',')}]`);

describe('the monotonic checker', () => {
  test('accepts numbers that increase with the timestamps', () => {
    expect(read(row(0, 10), row(1, 10), row(2, '99999999999999999999'))).toMatchObject({ valid: true, rowCount: 3 });
    expect(read('0', '1', '5').valid).toBe(true);
    expect(read(row(0, 'noon'), row(1, 'dawn')).valid).toBe(true);
  });

  test('detects numbers and timestamps that are out of order', () => {
    expect(read(row(0, 10, 1), row(2, 11, 2), row(1, 12, 3))).toMatchObject({
      valid: false,
      reason: mentioning('reordered (1)', '0.1 s', 'returned 1', 'after 2'),
      reorderCount: 1,
      reorderPerClientCount: 0,
    });
    expect(read(row(0, 10), row(1, 9))).toMatchObject({ valid: false, orderByErrorCount: 1, reorderCount: 0 });
  });

  test('counts the reorderings within one client', () => {
    const text = (proc: number) => `0 invoke read\n0 ok read [${row(2, 11, 2)},${row(1, 12, proc)}]`;
    expect(checkMonotonic(historyOf(text(3)))).toMatchObject({ valid: false, reorderPerClientCount: 0 });
    expect(checkMonotonic(historyOf(text(2)))).toMatchObject({
      valid: false,
      reorderPerClientCount: 1,
    });
  });

  test('reports lost, duplicated, revived, and recovered rows', () => {
    const verdict = check(`
      0 invoke add
      0 ok     add ${row(0, 1)}
      0 invoke add
      0 ok     add 1
      1 invoke add 2
      1 fail   add 2
      2 invoke add 3
      2 info   add 3
      0 invoke read
      0 ok     read [1,2,3,3]
    `);
    expect(verdict).toMatchObject({
      valid: false,
      lost: [0],
      duplicates: [3],
      revived: [2],
      recovered: [3],
      findings: [
        { kind: 'duplicate' },
        { kind: 'lost', lines: [0, 1, 8, 9] },
        { kind: 'revived', lines: [4, 5, 8, 9] },
        { kind: 'reordered' },
      ],
    });
  });

  test('is unknown if there is no read or a row is malformed', () => {
    expect(check('0 invoke add\n0 ok add 1')).toEqual({
      valid: 'unknown',
      reason: 'the rows were never read',
      untested: true,
    });
    expect(read('"a"').reason).toEqual(mentioning('line 2', 'returned ["a"]', 'a list'));
    expect(check('0 invoke add\n0 ok add\n0 invoke read\n0 ok read []').reason).toEqual(
      mentioning('line 2', 'returned nil', 'the row'),
    );
  });

  const number = fc.integer({ min: 0, max: 5 });
  const madeUp: fc.Arbitrary<RandomOp> = fc.oneof(
    { weight: 2, arbitrary: number.map((value): RandomOp => ({ f: 'add', value, result: value })) },
    {
      weight: 1,
      arbitrary: fc
        .array(fc.record({ val: number, sts: fc.nat(9), proc: fc.nat(1) }), { maxLength: 4 })
        .map((rows): RandomOp => ({ f: 'read', value: null, result: rows })),
    },
  );

  test('agrees with the definition', () => {
    const tally = { valid: 0, invalid: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 16), (history) => {
        const ops = plainOps(history);
        const [final] = ops.filter(({ f, ends }) => f === 'read' && ends === 'ok').sort((a, b) => b.ended - a.ended);
        fc.pre(final !== undefined);
        const rows = final!.output as unknown as readonly { val: number; sts: number; proc: number }[];
        const seen = rows.map(({ val }) => val);
        const numbers = (ends: string) => ops.filter((op) => op.f === 'add' && op.ends === ends).map((op) => op.input);
        const pairs = (list: typeof rows) => list.slice(1).map((next, i) => [list[i]!, next] as const);
        const reorders = (list: typeof rows) => pairs(list).filter(([one, next]) => one.val >= next.val).length;
        const perClient = [0, 1].reduce((sum, proc) => sum + reorders(rows.filter((each) => each.proc === proc)), 0);
        const lost = ops.filter(
          ({ f, ends, ended, input }) =>
            f === 'add' && ends === 'ok' && ended < final!.began && !seen.includes(input as number),
        );
        const expected = {
          lostCount: lost.length,
          duplicateCount: new Set(seen.filter((val, i) => seen.indexOf(val) !== i)).size,
          revivedCount: new Set(
            seen.filter(
              (val) => numbers('fail').includes(val) && ![...numbers('ok'), ...numbers('info')].includes(val),
            ),
          ).size,
          recoveredCount: new Set(seen.filter((val) => numbers('info').includes(val) && !numbers('ok').includes(val)))
            .size,
          orderByErrorCount: pairs(rows).filter(([one, next]) => one.sts > next.sts).length,
          reorderCount: reorders(rows),
          reorderPerClientCount: perClient,
        };
        const { recoveredCount: _, reorderPerClientCount: __, ...wrong } = expected;
        const valid = Object.values(wrong).every((count) => count === 0);
        tally[valid ? 'valid' : 'invalid']++;
        expect(checkMonotonic(history)).toMatchObject({ valid, ...expected });
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 40);
  });

  test('accepts a monotonic clock and detects one that goes backwards', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedTable(draw, false), 20),
        simulatedHistories((draw) => new PlayedTable(draw, true), 20),
        (forward, back) => {
          expect(monotonic().check(forward.history).valid).toBe(true);
          if (back.object.wentBack) convicted++;
          expect(monotonic().check(back.history).valid).toBe(!back.object.wentBack);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

/** Simulates a table that numbers its rows and returns them in timestamp order. */
class PlayedTable implements SimulatedObject {
  readonly last: readonly ClientRequest[] = [{ f: 'read', value: null }];
  wentBack = false;
  readonly #rows: { val: number; sts: number }[] = [];
  #clock = 0;
  readonly #draw: Draw;
  readonly #back: boolean;

  constructor(draw: Draw, back: boolean) {
    this.#draw = draw;
    this.#back = back;
  }

  ask(): ClientRequest {
    return { f: 'add', value: null };
  }

  apply({ f }: ClientRequest): Value {
    if (f === 'read') return [...this.#rows].sort((a, b) => a.sts - b.sts);
    this.#clock += 1 + this.#draw(5);
    const sts = this.#back && this.#draw(8) === 0 ? this.#clock - 6 : this.#clock;
    const row = { val: this.#rows.length, sts };
    if (this.#rows.some((other) => other.sts > sts)) this.wentBack = true;
    this.#rows.push(row);
    return row;
  }
}
