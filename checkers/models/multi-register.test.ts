import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { hasRecorded, recordedPath } from '../../dev/testing/outside.ts';
import { parseHistory } from '../../history/read.ts';
import { Keyword, ValueMap } from '../../history/value.ts';
import { checkLinearizable } from '../linearizable/linearizable.ts';
import { callDescriptionsOf, mismatchOf, statesOf, verdictOf } from '../linearizable/testing/verdict-of.ts';
import { historyOf } from '../testing/history-of.ts';
import { multiRegister } from './multi-register.ts';
import { objectsOf } from './objects.ts';

/** Expands lines of the form `process micro-ops` into sequential transactions. A trailing `?` makes one crash. */
const txns = (text: string): string =>
  text
    .trim()
    .split('\n')
    .map((line) => {
      const [process, done] = line.trim().split(/\s+/) as [string, string];
      const micros = JSON.parse(done.replace('?', '')) as [string, string, unknown][];
      const asked = JSON.stringify(micros.map(([f, k, v]) => [f, k, f.startsWith('r') ? null : v]));
      return done.endsWith('?')
        ? `${process} invoke txn ${asked}\n${process} info txn`
        : `${process} invoke txn ${asked}\n${process} ok txn ${JSON.stringify(micros)}`;
    })
    .join('\n');

describe('a transaction', () => {
  test('is atomic', () => {
    const skewed = `
      0 invoke txn [["w","x",1],["w","y",1]]
      1 invoke txn [["r","x",null],["r","y",null]]
      1 ok txn [["r","x",1],["r","y",0]]
      0 ok txn [["w","x",1],["w","y",1]]`;
    expect(verdictOf(multiRegister({ initial: { x: 0, y: 0 } }), skewed)).toBe(false);
    expect(verdictOf(multiRegister({ initial: { x: 1, y: 0 } }), skewed)).toBe(true);
    expect(verdictOf(multiRegister({ initial: { x: 0, y: 0 } }), skewed.replace('"y",0', '"y",1'))).toBe(true);
  });

  test('reads its own writes', () => {
    expect(verdictOf(multiRegister(), txns('0 [["w","x",1],["r","x",1],["w","x",2]]\n0 [["r","x",2]]'))).toBe(true);
    expect(verdictOf(multiRegister(), txns('0 [["w","x",1],["r","x",2]]'))).toBe(false);
    expect(verdictOf(multiRegister(), txns('0 [["r","x",1],["r","x",2]]'))).toBe(false);
  });

  test('may take effect atomically at any later time if it crashed', () => {
    const crashed = '0 [["write","x",1],["read","y",null],["write","y",1]]?';
    const initial = { x: 0, y: 0 };
    expect(
      verdictOf(multiRegister({ initial }), txns(`${crashed}\n1 [["r","x",0]]\n1 [["r","x",1],["r","y",1]]`)),
    ).toBe(true);
    expect(
      verdictOf(multiRegister({ initial }), txns(`${crashed}\n1 [["r","x",0]]\n1 [["r","x",1],["r","y",0]]`)),
    ).toBe(false);
  });
});

describe('an initial value', () => {
  test('is inferred from the first reads if it is not given', () => {
    expect(verdictOf(multiRegister(), txns('0 [["r","x",5]]\n1 [["r","x",5]]'))).toBe(true);
    expect(verdictOf(multiRegister(), txns('0 [["r","x",5]]\n1 [["r","x",6]]'))).toBe(false);
    expect(verdictOf(multiRegister(), txns('0 [["r","x",5],["w","x",6]]\n1 [["r","x",6]]'))).toBe(true);
    expect(verdictOf(multiRegister(), txns('0 [["w","x",6]]\n1 [["r","x",5]]'))).toBe(false);
    expect(verdictOf(multiRegister(), txns('0 [["r","x",null]]\n1 [["r","x",5]]'))).toBe(false);
  });

  test('is the same for all reads, even if that value is also written', () => {
    const either = (...reads: readonly number[]): string => `
      0 invoke txn [["w","x",1]]
      1 invoke txn [["w","x",2]]
      ${txns(reads.map((value) => `2 [["r","x",${value}]]`).join('\n'))}
      0 ok txn [["w","x",1]]
      1 ok txn [["w","x",2]]`;
    expect(verdictOf(multiRegister(), either(1, 2, 1))).toBe(true);
    expect(verdictOf(multiRegister(), either(2, 1, 2))).toBe(true);
    expect(verdictOf(multiRegister(), either(1, 2, 1, 2))).toBe(false);
  });

  test('is nil for keys that are missing from the map', () => {
    const nil = txns('0 [["r","x",null]]');
    expect(verdictOf(multiRegister({ initial: {} }), nil)).toBe(true);
    expect(verdictOf(multiRegister({ initial: { x: 1 } }), nil)).toBe(false);
    expect(verdictOf(multiRegister({ initial: { x: 1 }, nilReadIsUnknown: true }), nil)).toBe(true);
    expect(() => multiRegister({ initial: 3 })).toThrow(/value 3 .*map/);
  });

  test('can be given for keyword and number keys', () => {
    const read =
      '[{:type :invoke :f :txn :process 0 :value [[:read :x nil] [:r 7 nil]]} {:type :ok :f :txn :process 0 :value [[:read :x 1] [:r 7 2]]}]';
    const valid = (initial: Parameters<typeof multiRegister>[0]): unknown =>
      checkLinearizable(parseHistory(read), { model: multiRegister(initial) }).valid;
    expect(valid({ initial: { x: 1, '7': 2 } })).toBe(true);
    expect(valid({ initial: { x: 1, '7': 3 } })).toBe(false);
    expect(
      valid({
        initial: new ValueMap([
          [Keyword.of('x'), 1],
          [7, 2],
        ]),
      }),
    ).toBe(true);
    expect(
      valid({
        initial: new ValueMap([
          [Keyword.of('x'), 2],
          [7, 2],
        ]),
      }),
    ).toBe(false);
  });
});

describe('the multi-register model', () => {
  test('describes its states', () => {
    const text = txns('0 [["w","x",1],["w","z",1]]\n0 [["r","x",1],["w","y",2]]\n0 [["r","y",2]]');
    expect(statesOf(multiRegister(), text)).toEqual(['{"x" 1, "y" unknown}', '{"x" 1, "y" 2}', '{"x" 1, "y" 2}']);
  });

  test('describes its calls', () => {
    expect(callDescriptionsOf(multiRegister(), `${txns('0 [["r","x",1]]')}\n1 invoke txn [["w","x",2]]`)).toEqual({
      nouns: ['transaction [["r" "x" 1]]', 'transaction [["w" "x" 2]]'],
      pasts: ['executed [["r" "x" 1]]'],
    });
  });

  test('splits unconnected registers into parts and omits those that are never read', () => {
    const text = txns(`
      0 [["w","x",1],["w","q",1]]
      0 [["w","y",1],["w","q",2]]
      0 [["r","y",1],["r","z",1]]
      0 [["r","x",1]]
      0 [["w","q",3]]
      0 [["r","z",1]]`);
    expect(multiRegister().parts!(objectsOf(historyOf(text)).calls[0]!)).toEqual([
      [0, 3],
      [1, 2, 5],
    ]);
    const joined = txns('0 [["w","x",1]]\n0 [["r","x",1],["r","y",1]]\n0 [["w","y",1]]');
    expect(multiRegister().parts!(objectsOf(historyOf(joined)).calls[0]!)).toBeUndefined();
  });

  test('rejects unsupported ops and malformed transactions', () => {
    expect(mismatchOf(multiRegister(), '0 invoke read 1\n0 ok read 1')).toEqual(
      mentioning('op 0', 'read', 'multi-register', 'txn'),
    );
    for (const value of ['3', '[3]', '[["add","x",1]]', '[["w","x"]]', '[["r","x",null,1]]', 'null']) {
      expect(mismatchOf(multiRegister(), `0 invoke txn ${value}`), value).toEqual(
        mentioning('op 0', '[read key value]'),
      );
    }
    expect(mismatchOf(multiRegister(), '0 invoke txn []\n0 ok txn null')).toEqual(mentioning('op 0', 'returned nil'));
    for (const other of ['[]', '[["w","x",2]]', '[["w","y",1]]', '[["r","x",1]]']) {
      expect(mismatchOf(multiRegister(), `0 invoke txn [["w","x",1]]\n0 ok txn ${other}`), other).toEqual(
        mentioning('op 0', 'different reads'),
      );
    }
  });
});

const recorded = recordedPath('histories/knossos');

describe.runIf(hasRecorded)('recorded histories', () => {
  test('the multi-register history is valid, in agreement with Knossos, unless the initial values are wrong', () => {
    const history = parseHistory(readFileSync(join(recorded, 'multi-register.edn')));
    const valid = (model: ReturnType<typeof multiRegister>): unknown => checkLinearizable(history, { model }).valid;
    expect(valid(multiRegister())).toBe(true);
    expect(valid(multiRegister({ initial: { x: 0, y: 0 } }))).toBe(true);
    expect(valid(multiRegister({ initial: { x: 0, y: 5 } }))).toBe(false);
  });
});
