import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { parseHistory } from '../../history/read.ts';
import { ValueMap } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { type BankOptions, bank } from './bank.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

const checkBank = (history, options = {}) => bank(options).check(history);

const read = (...balances: readonly string[]) =>
  historyOf(balances.map((each) => `0 invoke read\n0 ok read ${each}`).join('\n'));

describe('the bank checker', () => {
  const options: BankOptions = { accounts: [0, 1], total: 10 };

  test('is unknown if an op with another name returns balances', () => {
    const after = (f: string, value: string) =>
      checkBank(historyOf(`0 invoke read\n0 ok read [4,6]\n0 invoke ${f}\n0 ok ${f} ${value}`));
    expect(after('audit', '[4,5]')).toMatchObject({
      valid: 'unknown',
      reason: mentioning('line 4', 'audit'),
    });
    expect(after('init', 'true').valid).toBe(true);
  });

  test('checks every read against the total', () => {
    const verdict = checkBank(
      read('{"0":4,"1":6}', '{"0":4,"1":7}', '{"0":0,"1":10}', '{"0":1,"1":1}', '{"0":9,"1":0}'),
      options,
    );
    expect(verdict).toMatchObject({
      valid: false,
      reason: mentioning('wrong-total (3)', 'process 0', '0.3 s', '11', '10'),
      readCount: 5,
      errorCount: 3,
      total: 10,
      firstError: { kind: 'wrong-total', read: 3, total: 11 },
      errors: {
        'wrong-total': {
          count: 3,
          first: { read: 3 },
          last: { read: 9 },
          worst: { read: 7, total: 2 },
          lowest: { read: 7 },
          highest: { read: 3 },
        },
      },
    });
  });

  test('detects unexpected accounts and nil balances', () => {
    expect(checkBank(read('{"0":4,"1":4,"2":2}'), options)).toMatchObject({
      valid: false,
      firstError: { kind: 'unexpected-key', accounts: ['2'] },
    });
    expect(checkBank(read('{"0":10,"1":null}'), options)).toMatchObject({
      valid: false,
      firstError: { kind: 'nil-balance', accounts: ['1'] },
    });
  });

  test('rejects negative balances only if they are disallowed', () => {
    expect(checkBank(read('{"0":-1,"1":11}'), options).valid).toBe(true);
    expect(checkBank(read('{"0":-1,"1":11}'), { ...options, negativeBalances: false })).toMatchObject({
      valid: false,
      reason: mentioning('negative-value (1)', 'process 0', '0.1 s', '"0"'),
    });
  });

  test('defaults to the most frequent total', () => {
    expect(checkBank(read('{"0":4,"1":6}', '{"0":3,"1":7}'))).toMatchObject({ valid: true, total: 10 });
    expect(checkBank(read('{"0":4,"1":7}', '{"0":3,"1":7}', '{"0":3,"1":7}'))).toMatchObject({
      valid: false,
      total: 10,
      firstError: { read: 1, total: 11 },
    });
  });

  test('is unknown if there are no reads or a read is malformed', () => {
    expect(checkBank(historyOf('0 invoke transfer\n0 ok transfer'))).toMatchObject({
      valid: 'unknown',
      reason: mentioning('no balances'),
    });
    expect(checkBank(read('7'), options)).toEqual({
      valid: 'unknown',
      reason: mentioning('line 2', 'returned 7', 'balances'),
    });
    expect(checkBank(read('{"0":"many"}'), options).valid).toBe('unknown');
    expect(checkBank(historyOf(''), options).valid).toBe('unknown');
  });

  test.each([
    ['a vector', '[5 5]', '[7 3]', '[7 4]'],
    ['pairs', '[[0 5] [1 5]]', '[[1 3] [0 7]]', '[[0 7]]'],
    ['rows', '[{:id 0 :balance 5} {:id 1 :balance 5}]', '[{:id 0 :balance 10}]', '[{:id 0 :balance 9}]'],
    ['decimals', '{0 5M 1 5.00M}', '{0 9.99M 1 0.01M}', '{0 9.99M 1 0.011M}'],
    ['decimals in strings', '{0 "5.00" 1 "5"}', '{0 "-0.50" 1 "1.05E1"}', '{0 "0.50" 1 "10.50"}'],
    [
      'short floats',
      '{0 50000000000.25 1 -49999999990.25}',
      '{0 50000000000.01 1 -49999999990.01}',
      '{0 50000000000.02 1 -49999999990.01}',
    ],
    ['rounded floats', '{0 5.0 1 5.0}', '{0 3.3333333333333335 1 6.666666666666667}', '{0 3.33 1 6.66}'],
  ])('reads balances as %s', (_, first, kept, changed) => {
    const check = (second) =>
      checkBank(
        parseHistory(
          [first, second]
            .map((value) => `{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value ${value}}`)
            .join('\n'),
        ),
      );
    expect(check(kept)).toMatchObject({ valid: true, total: 10 });
    expect(check(changed)).toMatchObject({ valid: false, firstError: { kind: 'wrong-total' } });
  });

  const balance = fc.option(fc.constantFrom(-2, 0, 2, 4, 6), { freq: 12 });
  const madeUp = fc
    .array(fc.tuple(fc.integer({ min: 0, max: 3 }), balance), { maxLength: 4 })
    .map((entries): RandomOp => ({ f: 'read', value: null, result: new ValueMap(entries) }));

  test('agrees with a direct check of each read', () => {
    const kinds: Record<string, number> = {};
    fc.assert(
      fc.property(randomHistories(madeUp, 12), fc.boolean(), (history, negativeBalances) => {
        const reads = plainOps(history).filter(({ ends }) => ends === 'ok');
        fc.pre(reads.length > 0);
        const wrong = reads.map(({ output }) => {
          const entries = (output as ValueMap).entries as readonly (readonly [number, number | null])[];
          if (entries.some(([account]) => account === 3)) return 'unexpected-key';
          if (entries.some(([, amount]) => amount === null)) return 'nil-balance';
          if (entries.reduce((sum, [, amount]) => sum + (amount ?? 0), 0) !== 4) return 'wrong-total';
          return !negativeBalances && entries.some(([, amount]) => amount !== null && amount < 0)
            ? 'negative-value'
            : '';
        });
        const found = wrong.filter((kind) => kind !== '');
        for (const kind of found) kinds[kind] = (kinds[kind] ?? 0) + 1;
        const verdict = checkBank(history, { accounts: [0, 1, 2], total: 4, negativeBalances });
        expect(verdict).toMatchObject({ valid: found.length === 0, errorCount: found.length });
        for (const kind of found) {
          const count = found.filter((other) => other === kind).length;
          expect(verdict.errors).toMatchObject({ [kind]: { count } });
        }
      }),
      { numRuns },
    );
    expect(Object.keys(kinds).sort()).toEqual(['negative-value', 'nil-balance', 'unexpected-key', 'wrong-total']);
  });

  const promise: BankOptions = { accounts: [0, 1, 2], total: 30, negativeBalances: false };

  test('accepts a bank with atomic reads', () => {
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedBank(draw, false), 24),
        ({ history }) => {
          expect(bank(promise).check(history).valid).not.toBe(false);
          expect(bank().check(history).valid).not.toBe(false);
        },
      ),
      { numRuns },
    );
  });

  test('detects every torn read that changes the total', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedBank(draw, true), 24),
        ({ history }) => {
          const reads = plainOps(history).filter(({ f, ends }) => f === 'read' && ends === 'ok');
          fc.pre(reads.length > 0);
          const isTorn = reads.some(({ output }) => Object.values(output as object).reduce((a, b) => a + b, 0) !== 30);
          if (isTorn) convicted++;
          expect(bank(promise).check(history).valid).toBe(!isTorn);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 10);
  });
});

/** Simulates a bank with three accounts. If `torn` is set, a read sees some balances from before the last transfer. */
class PlayedBank implements SimulatedObject {
  readonly last: readonly ClientRequest[] = [{ f: 'read', value: null }];
  #balances = [10, 10, 10];
  #before = [10, 10, 10];
  readonly #draw: Draw;
  readonly #torn: boolean;

  constructor(draw: Draw, torn: boolean) {
    this.#draw = draw;
    this.#torn = torn;
  }

  ask(): ClientRequest {
    if (this.#draw(2) === 0) return { f: 'read', value: null };
    return { f: 'transfer', value: { from: this.#draw(3), to: this.#draw(3), amount: 1 + this.#draw(5) } };
  }

  apply({ f, value }: ClientRequest) {
    if (f === 'read') {
      return Object.fromEntries(
        this.#balances.map((now, i) => [i, this.#torn && this.#draw(4) === 0 ? this.#before[i]! : now]),
      );
    }
    const { from, to, amount } = value as { from: number; to: number; amount: number };
    if (this.#balances[from]! < amount) return undefined;
    this.#before = [...this.#balances];
    this.#balances[from]! -= amount;
    this.#balances[to]! += amount;
    return value;
  }
}
