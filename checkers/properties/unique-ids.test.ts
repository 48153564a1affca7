import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { valueKey } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import { type Draw, type SimulatedObject, simulatedHistories } from './testing/simulated-histories.ts';
import { uniqueIds } from './unique-ids.ts';

const check = (text: string) => uniqueIds.check(historyOf(text));

describe('the unique-ids checker', () => {
  test('reports duplicate ids and the processes that received them', () => {
    const verdict = check(`
      0 invoke generate
      0 ok     generate 3
      1 invoke generate
      1 ok     generate 7
      2 invoke generate
      2 info   generate 7
      3 invoke generate
      3 fail   generate 3
      1 invoke generate
      1 ok     generate 3
    `);
    expect(verdict).toEqual({
      valid: false,
      reason: mentioning('duplicated (1)', 'process 0', '0.1 s', 'process 1', '0.9 s'),
      attemptedCount: 4,
      acknowledgedCount: 3,
      duplicatedCount: 1,
      duplicated: [{ id: 3, times: 2 }],
      range: [3, 7],
      findings: [
        {
          kind: 'duplicated',
          lines: [0, 1, 8, 9],
          sentence: mentioning('process 0', '0.1 s', 'process 1', '0.9 s'),
        },
      ],
    });
  });

  test('distinguishes ids by type, and reports a range only for comparable ids', () => {
    const verdict = check('0 invoke generate\n0 ok generate 1\n1 invoke generate\n1 ok generate "1"');
    expect(verdict.valid).toBe(true);
    expect(verdict).not.toHaveProperty('range');
    const words = check('0 invoke generate\n0 ok generate "b"\n1 invoke generate\n1 ok generate "a"');
    expect(words).toMatchObject({ valid: true, range: ['a', 'b'] });
  });

  test('is unknown if no id was returned', () => {
    expect(check('').valid).toBe('unknown');
    expect(check('0 invoke generate\n0 info generate').valid).toBe('unknown');
  });

  const id = fc.oneof(fc.integer({ min: 0, max: 4 }), fc.constantFrom('0', '1'), fc.array(fc.nat(1), { maxLength: 2 }));
  const madeUp = id.map((result): RandomOp => ({ f: 'generate', value: null, result }));

  test('agrees with a pairwise comparison', () => {
    fc.assert(
      fc.property(randomHistories(madeUp, 16), (history) => {
        const ids = plainOps(history)
          .filter(({ ends }) => ends === 'ok')
          .map(({ output }) => valueKey(output));
        fc.pre(ids.length > 0);
        const repeated = new Set(ids.filter((one, index) => ids.indexOf(one) !== index));
        expect(uniqueIds.check(history)).toMatchObject({
          valid: repeated.size === 0,
          acknowledgedCount: ids.length,
          duplicatedCount: repeated.size,
        });
      }),
      { numRuns },
    );
  });

  test('accepts an increasing counter and detects one that rolls back', () => {
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedGenerator(draw, 0), 20),
        simulatedHistories((draw) => new PlayedGenerator(draw, 4), 20),
        (correct, forgetful) => {
          const verdict = uniqueIds.check(correct.history);
          expect(verdict.valid).not.toBe(false);
          const given = plainOps(forgetful.history).filter(({ ends }) => ends === 'ok');
          fc.pre(given.length > 0);
          const isUnique = new Set(given.map(({ output }) => output)).size === given.length;
          expect(uniqueIds.check(forgetful.history).valid).toBe(isUnique);
        },
      ),
      { numRuns },
    );
  });
});

/** Simulates a counter that occasionally rolls back. */
class PlayedGenerator implements SimulatedObject {
  #next = 1000;
  readonly #draw: Draw;
  readonly #faults: number;

  constructor(draw: Draw, faults: number) {
    this.#draw = draw;
    this.#faults = faults;
  }

  ask() {
    return { f: 'generate', value: null };
  }

  apply() {
    if (this.#draw(16) < this.#faults) this.#next -= this.#draw(3);
    return this.#next++;
  }
}
