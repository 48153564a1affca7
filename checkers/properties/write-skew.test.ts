import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';
import { writeSkew } from './write-skew.ts';

const check = (text: string) => writeSkew.check(historyOf(text));

describe('the write-skew checker', () => {
  test('finds keys with two successful inserts', () => {
    const verdict = check(`
      0 invoke insert [1,[1,null]]
      1 invoke insert [1,[null,2]]
      0 ok     insert [1,[1,null]]
      1 ok     insert [1,[null,2]]
      0 invoke insert [2,[3,null]]
      1 invoke insert [2,[null,4]]
      0 ok     insert [2,[3,null]]
      1 fail   insert [2,[null,4]]
      0 invoke insert [3,[5,null]]
      0 info   insert [3,[5,null]]
    `);
    expect(verdict).toEqual({
      valid: false,
      reason: mentioning(
        'write-skew (1)',
        'key 1',
        'process 0',
        '[1 [1 nil]]',
        '0.2 s',
        'process 1',
        '[1 [nil 2]]',
        '0.3 s',
      ),
      keyCount: 3,
      legalCount: 1,
      illegalCount: 1,
      illegal: [{ key: 1, inserts: 2 }],
      findings: [expect.objectContaining({ lines: [0, 1, 2, 3] })],
    });
  });

  test('uses the op key if there is one', () => {
    const text =
      '0 invoke insert [1,null] 7\n0 ok insert [1,null] 7\n1 invoke insert [null,2] 7\n1 ok insert [null,2] 7';
    expect(check(text)).toMatchObject({ valid: false, illegal: [{ key: 7, inserts: 2 }] });
  });

  test('is unknown if no op succeeded or an op is not a valid insert', () => {
    expect(check('0 invoke insert [1,[1,null]]\n0 fail insert')).toEqual({
      valid: 'unknown',
      reason: mentioning('no op succeeded', '1 invoked'),
      untested: true,
    });
    expect(check('0 invoke read\n0 ok read').reason).toMatch(/^line 1: .*read.*write-skew.*insert/);
    expect(check('0 invoke insert [1,2]\n0 ok insert [1,2]').valid).toBe('unknown');
    expect(check('0 invoke insert [1,[2],3]\n0 ok insert [1,[2],3]').valid).toBe('unknown');
    expect(check('0 invoke insert 7\n0 ok insert 7').reason).toEqual(mentioning('line 1', 'of 7', '[key [a b]]'));
  });

  const madeUp = fc.integer({ min: 0, max: 3 }).map((key): RandomOp => ({ f: 'insert', key, value: [1], result: [1] }));

  test('agrees with counting the inserts of each key', () => {
    fc.assert(
      fc.property(randomHistories(madeUp, 20), (history) => {
        const ops = plainOps(history);
        const counts = [0, 1, 2, 3].map((key) => ops.filter((op) => op.key === key && op.ends === 'ok').length);
        fc.pre(counts.some((count) => count > 0));
        expect(writeSkew.check(history)).toMatchObject({
          valid: counts.every((count) => count < 2),
          legalCount: counts.filter((count) => count === 1).length,
          illegalCount: counts.filter((count) => count > 1).length,
        });
      }),
      { numRuns },
    );
  });

  test('accepts a serializable table and detects write skew under snapshot reads', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedTable(draw, false), 20),
        simulatedHistories((draw) => new PlayedTable(draw, true), 20),
        (serializable, snapshots) => {
          expect(writeSkew.check(serializable.history).valid).not.toBe(false);
          const ok = plainOps(snapshots.history).filter(({ ends }) => ends === 'ok');
          const isSkewed = ok.some((one) => ok.some((other) => one !== other && one.key === other.key));
          if (isSkewed) convicted++;
          expect(writeSkew.check(snapshots.history).valid === false).toBe(isSkewed);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

/** Simulates a table that inserts a row if none exists. With snapshot reads it may miss the latest row. */
class PlayedTable implements SimulatedObject {
  readonly #rows: number[] = [];
  readonly #asked: ClientRequest[] = [];
  #fresh = 0;
  readonly #draw: Draw;
  readonly #snapshots: boolean;

  constructor(draw: Draw, snapshots: boolean) {
    this.#draw = draw;
    this.#snapshots = snapshots;
  }

  ask(): ClientRequest {
    if (this.#asked.length === 0) {
      const key = this.#fresh++;
      this.#asked.push({ f: 'insert', key, value: [1, null] }, { f: 'insert', key, value: [null, 2] });
    }
    return this.#asked.pop()!;
  }

  apply({ key, value }: ClientRequest): Value | undefined {
    const seen = this.#snapshots && this.#draw(2) === 0 ? this.#rows.slice(0, -1) : this.#rows;
    if (seen.includes(key as number)) return undefined;
    this.#rows.push(key as number);
    return value;
  }
}
