import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../dev/testing/cases.ts';
import { errorWith } from '../dev/testing/error-with.ts';
import type { Op } from '../history/op.ts';
import { invocations, partsOf, probed, runScripted, type ScriptedSettings } from './testing/scripted.ts';

type MicroOp = readonly [f: string, key: number, value: number | null];

const transactionsIn = (history: readonly Op[]): (readonly MicroOp[])[] =>
  invocations(history).map(({ value }) => value as unknown as readonly MicroOp[]);
const load = (settings: ScriptedSettings = {}, workload = 'list-append') =>
  transactionsIn(runScripted(workload, settings).load);

/** Returns each key's share of the micro-ops, with key replacement disabled. */
function shares(options: Record<string, string>): number[] {
  const keys = load({ ops: 4000, options: { 'max-writes-per-key': '1000000', ...options } })
    .flat()
    .map(([, key]) => key);
  const counts: number[] = [];
  for (const key of keys) counts[key] = (counts[key] ?? 0) + 1;
  return Array.from(counts, (count = 0) => count / keys.length);
}

const near = (actual: readonly number[], expected: readonly number[]): void => {
  expect(actual).toHaveLength(expected.length);
  for (const [i, share] of expected.entries()) expect(Math.abs(actual[i]! - share)).toBeLessThan(0.015);
};

describe('transactions', () => {
  test('have 1 to 4 micro-ops with equal probability, half of them reads', () => {
    const txns = load({ ops: 4000 });
    for (const length of [1, 2, 3, 4]) {
      expect(txns.filter((txn) => txn.length === length).length / txns.length).toBeCloseTo(0.25, 1);
    }
    const microOps = txns.flat();
    expect(microOps.filter(([f]) => f === 'r').length / microOps.length).toBeCloseTo(0.5, 1);
    expect(new Set(microOps.map(([f]) => f))).toEqual(new Set(['r', 'append']));
    expect(new Set(load({}, 'rw-register').flatMap((txn) => txn.map(([f]) => f)))).toEqual(new Set(['r', 'w']));
  });

  test('respect the length options', () => {
    const lengths = load({ options: { 'min-txn-length': '3', 'max-txn-length': '9' } }).map(({ length }) => length);
    expect([Math.min(...lengths), Math.max(...lengths)]).toEqual([3, 9]);
    expect(load({ options: { 'min-txn-length': '7' } }).every(({ length }) => length === 7)).toBe(true);
  });

  test('use ten keys, each twice as likely as the previous one', () => {
    near(
      shares({}),
      Array.from({ length: 10 }, (_, place) => 2 ** place / 1023),
    );
  });

  test('respect the key count, base, and distribution', () => {
    near(shares({ 'key-count': '3', 'key-dist-base': '4' }), [1 / 21, 4 / 21, 16 / 21]);
    near(shares({ 'key-dist': 'uniform' }), [1 / 3, 1 / 3, 1 / 3]);
    near(shares({ 'key-dist': 'zipf', 'key-count': '4' }), [12 / 25, 6 / 25, 4 / 25, 3 / 25]);
  });

  test('write 1 to 32 to each key, and then replace it', () => {
    const microOps = load({ ops: 4000 }).flat();
    const written = new Map<number, number>();
    for (const [f, key, value] of microOps) {
      if (f !== 'append') continue;
      expect(value).toBe((written.get(key) ?? 0) + 1);
      written.set(key, value as number);
    }
    expect(Math.max(...written.values())).toBe(32);
    expect([...written.values()].filter((count) => count < 32).length).toBeLessThanOrEqual(10);
    const last = new Map(microOps.map(([, key], i) => [key, i]));
    const full = [...written].filter(([, count]) => count === 32).map(([key]) => last.get(key)!);
    expect(Math.min(...full)).toBeLessThan(microOps.length / 10);
  });

  test('are determined by the seed', () => {
    expect(load({ seed: 5 })).toEqual(load({ seed: 5 }));
    expect(load({ seed: 5 })).not.toEqual(load({ seed: 6 }));
  });

  test('respect any combination of options', () => {
    const options = fc.record({
      count: fc.integer({ min: 1, max: 12 }),
      least: fc.integer({ min: 1, max: 5 }),
      more: fc.integer({ min: 0, max: 5 }),
      writes: fc.integer({ min: 1, max: 5 }),
      distribution: fc.constantFrom('exponential', 'uniform', 'zipf'),
      seed: fc.nat(),
    });
    fc.assert(
      fc.property(options, ({ count, least, more, writes, distribution, seed }) => {
        const txns = load({
          ops: 50,
          seed,
          options: {
            'key-count': `${count}`,
            'min-txn-length': `${least}`,
            'max-txn-length': `${least + more}`,
            'max-writes-per-key': `${writes}`,
            'key-dist': distribution,
          },
        });
        expect(txns.every(({ length }) => length >= least && length <= least + more)).toBe(true);
        const values = new Set<string>();
        const isRight = ([f, key, value]) => {
          if (f === 'r') return value === null;
          const isFresh = !values.has(`${key} ${value}`);
          values.add(`${key} ${value}`);
          return isFresh && value <= writes;
        };
        expect(txns.flat().filter((microOp) => !isRight(microOp))).toEqual([]);
      }),
      { numRuns },
    );
  });
});

describe('option validation', () => {
  test.each([
    [{ 'key-dist': 'unifrom' }, errorWith('invalid-value', 'unifrom', 'uniform')],
    [{ 'key-count': '0' }, errorWith('invalid-value', 'key-count', 1000)],
    [{ 'key-count': 'ten' }, errorWith('invalid-value', 'key-count', 'ten')],
    [{ 'key-count': '40' }, errorWith('invalid-value', '40 keys', 2)],
    [{ 'key-dist-base': '1' }, errorWith('invalid-value', 'key-dist-base', 2, 1000)],
    [{ 'min-txn-length': '5', 'max-txn-length': '4' }, errorWith('invalid-value', 'max-txn-length', 5, 4)],
    [{ 'max-writes-per-key': '1.5' }, errorWith('invalid-value', 'max-writes-per-key', 1.5)],
  ])('rejects %o', (options, error) => {
    expect(() => partsOf('list-append', { options: options as Record<string, string> })).toThrow(error);
  });

  test('accepts 40 keys with a uniform distribution', () => {
    expect(() => partsOf('list-append', { options: { 'key-count': '40', 'key-dist': 'uniform' } })).not.toThrow();
  });
});

describe('the final reads', () => {
  test('read the last 64 keys, in transactions of up to 4, on 3 nodes', () => {
    const asked = runScripted('list-append', { ops: 4000 });
    const used = Math.max(
      ...transactionsIn(asked.load)
        .flat()
        .map(([, key]) => key),
    );
    const txns = transactionsIn(asked.final);
    expect(txns.flat().every(([f]) => f === 'r')).toBe(true);
    expect(Math.max(...txns.map(({ length }) => length))).toBe(4);
    const keys = [...new Set(txns.flat().map(([, key]) => key))];
    expect(keys).toHaveLength(64);
    expect(Math.max(...keys)).toBeGreaterThanOrEqual(used);
    expect(txns.flat()).toHaveLength(64 * 3);
    expect(new Set(invocations(asked.final).map(({ node }) => node)).size).toBe(3);
  });

  test('are skipped if the load was empty', () => {
    expect(runScripted('list-append', { ops: 0 }).final).toEqual([]);
  });
});

test('the probes write unique values to a separate key and read it', () => {
  for (const [workload, write] of [
    ['list-append', 'append'],
    ['rw-register', 'w'],
  ] as const) {
    const [ops] = probed(workload, 20);
    const written = ops!.map(({ value }) => {
      const [[f, key, of], read] = value as unknown as readonly [readonly unknown[], readonly unknown[]];
      expect([f, key, read]).toEqual([write, 'recovery', ['r', 'recovery', null]]);
      return of;
    });
    expect(new Set(written).size).toBe(20);
  }
});
