import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { hasRecorded, recordedPath } from '../../dev/testing/outside.ts';
import type { History } from '../../history/history.ts';
import { parseHistory } from '../../history/read.ts';
import { explainedBy } from '../explained.ts';
import { ModelMismatch } from '../models/model.ts';
import { historyOf } from '../testing/history-of.ts';
import { impossibleModels } from './consistency-models.ts';
import type { TransactionalVerdict } from './evidence.ts';
import { checkListAppend, listAppend } from './list-append.ts';
import { historyOfTransactions, smallTransactions } from './testing/arbitrary-transactions.ts';
import { isElleModel } from './testing/elle-models.ts';
import { onlyOps } from './testing/only-ops.ts';
import { historyOfText } from './testing/transactions-of-text.ts';

const check = (text: string, ...consistencyModels: string[]): TransactionalVerdict =>
  checkListAppend(historyOfText(text), consistencyModels.length === 0 ? {} : { consistencyModels });

const storyOf = (verdict: TransactionalVerdict, anomaly: string): readonly string[] | undefined =>
  verdict.evidence[anomaly]?.[0]?.story;

/** Adds an invocation directly before each completion, so that the ops run one after another. */
const serially = (text: string): string =>
  text
    .trim()
    .split('\n')
    .flatMap((line) => {
      const [process, , ...rest] = line.trim().split(/\s+/);
      return [`${process} invoke ${rest.join(' ')}`, line];
    })
    .join('\n');

/** Adds all invocations before the first completion, so that the ops are concurrent. */
function atOnce(text: string): string {
  const lines = text.trim().split('\n');
  return [...lines.map((line) => line.replace(/ok|info|fail/, 'invoke')), ...lines].join('\n');
}

describe('a valid history', () => {
  test('has an order that explains it', () => {
    const verdict = check(serially('0 ok ax1 ry=\n1 ok rx=1 ay2\n0 ok rx=1 ry=2 ax3\n2 ok rx=1,3 ry=2'));
    expect(verdict).toEqual({
      valid: true,
      proof: 'order',
      openPairs: 0,
      models: ['strict-serializable'],
      transactions: 4,
      anomalies: [],
      otherAnomalies: [],
      not: [],
      alsoNot: [],
      undecided: [],
      evidence: {},
    });
  });

  test('may have anomalies that the requested models allow', () => {
    const lost = atOnce('0 ok rx= ax1\n1 ok rx= ax2\n2 ok rx=1,2');
    expect(check(lost, 'read-committed')).toMatchObject({
      valid: true,
      anomalies: [],
      otherAnomalies: ['G-single-item', 'lost-update'],
      not: [],
      alsoNot: [],
    });
    expect(check(lost, 'read-committed', 'cursor-stability').valid).toBe(false);
  });

  test('may have a completed read that returns nil for the empty list', () => {
    expect(check(serially('0 ok rx\n0 ok ax1\n0 ok rx=1')).valid).toBe(true);
    expect(check(serially('0 ok ax1\n0 ok rx')).anomalies).toEqual(['G-single-item-realtime']);
  });

  test('may have an ok without a value, whose reads are ignored', () => {
    const history = historyOf(`
      0 invoke txn [["append","x",1],["r","y",null]]
      0 ok txn
      0 invoke txn [["r","x",null]]
      0 ok txn [["r","x",[1]]]`);
    expect(checkListAppend(history).valid).toBe(true);
  });
});

describe('an indeterminate transaction', () => {
  test('took effect if its append was read, even if it never completed', () => {
    for (const completion of ['0 info ax1', '']) {
      expect(check(`0 invoke ax1\n${completion}\n1 invoke rx\n1 ok rx=1\n1 invoke rx\n1 ok rx=1`).valid).toBe(true);
      const unread = check(`0 invoke ax1\n${completion}\n1 invoke rx\n1 ok rx=1\n1 invoke rx\n1 ok rx=`);
      expect(unread.anomalies).toEqual(['G-single-item-realtime']);
    }
  });

  test('may never take effect', () => {
    expect(check('0 invoke ax1\n0 info ax1\n1 invoke rx\n1 ok rx=\n1 invoke rx\n1 ok rx=').valid).toBe(true);
  });

  test('may take effect at any time after its invocation', () => {
    const read = (late: string, early: string) => `
      1 invoke rx
      1 ok ${early}
      0 invoke ax1
      0 info ax1
      1 invoke rx
      1 ok rx=
      1 invoke rx
      1 ok ${late}`;
    expect(check(read('rx=1', 'rx=')).valid).toBe(true);
    expect(check(read('rx=1', 'rx=1')).valid).toBe(false);
  });

  test('has its reads ignored', () => {
    expect(check('0 invoke ax1\n0 ok ax1\n1 invoke rx\n1 info rx=7\n2 invoke rx\n2 ok rx=1').valid).toBe(true);
  });

  test('is not assumed to have committed if dirty reads are allowed', () => {
    // Process 0 appended to x and y, and was rolled back after its element of y was read. Process 1 appended later.
    const undone = `
      0 invoke ax1 ay1
      2 invoke ry
      2 ok ry=1
      0 info ax1 ay1
      1 invoke ay2 ax2
      1 ok ay2 ax2
      2 invoke rx
      2 ok rx=2`;
    expect(check(undone, 'read-uncommitted').valid).toBe(true);
    expect(check(undone, 'read-committed')).toMatchObject({
      valid: false,
      anomalies: ['G1c'],
      not: ['read-committed'],
    });
  });
});

describe('non-cycle anomalies', () => {
  test('G1a: a failed append was read', () => {
    const verdict = check(atOnce('0 fail ax1\n1 ok rx=1'), 'serializable');
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: ['G1a', 'empty-transaction-graph'],
      not: ['read-committed'],
    });
    expect(storyOf(verdict, 'G1a')).toEqual([mentioning('T1', 'failed'), mentioning('T2', '[1]', 'key "x"')]);
    expect(verdict.evidence.G1a![0]).toMatchObject({ ops: [0, 1], minimal: [0, 1], key: 'x' });
    expect(verdict.reason).toEqual(mentioning('not serializable', 'G1a', ...storyOf(verdict, 'G1a')!));
  });

  test('G1a: not reported if another transaction appended the same element', () => {
    const again = atOnce('0 fail ax1\n1 ok ax1\n2 ok rx=1');
    expect(check(again, 'serializable')).toMatchObject({ valid: true, anomalies: [] });
    expect(check(atOnce('1 ok ax1\n0 fail ax1\n2 ok rx=1'), 'serializable').valid).toBe(true);
    expect(check(atOnce('0 fail ax1\n1 info ax1\n2 ok rx=1'), 'serializable').valid).toBe(true);
    expect(check(atOnce('0 fail ax1\n1 fail ax1\n2 ok rx=1'), 'serializable').anomalies).toContain('G1a');
    expect(check(atOnce('0 fail ax1\n1 ok ax1\n3 ok ax1\n2 ok rx=1'), 'serializable').valid).toBe('unknown');
  });

  test("G1b: a read of another transaction's intermediate state, but not of its own", () => {
    expect(check(atOnce('0 ok ax1 ax2\n1 ok rx=1'), 'read-committed').anomalies).toContain('G1b');
    expect(check(atOnce('0 ok ax1 rx=1 ax2\n1 ok rx=1,2'), 'serializable').valid).toBe(true);
  });

  test("G1b: a read contains a transaction's second append but not its first", () => {
    const verdict = check(atOnce('0 ok ax1 ax2\n1 ok rx=2'), 'read-committed');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['G1b'] });
    expect(storyOf(verdict, 'G1b')).toEqual([
      mentioning('T1', 'appended 1', 'key "x"'),
      mentioning('T2', '[2]', 'not 1'),
    ]);
  });

  test('garbage-read: an element that no transaction appended', () => {
    const verdict = check(serially('0 ok ax1\n1 ok rx=1,7\n2 ok ax2'), 'read-committed');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['garbage-read'], not: ['read-committed'] });
    expect(storyOf(verdict, 'garbage-read')).toEqual([mentioning('[1 7]', 'key "x"', 'appended 7')]);
  });

  test('garbage-read: an element from another key, or one that matches only when converted to JSON', () => {
    expect(check(serially('0 ok ax1 ay2\n1 ok rx=1,2')).anomalies).toContain('garbage-read');
    const edn = (read: string) => `
      {:process 0 :type :invoke :f :txn :value [[:append :x :a]]}
      {:process 0 :type :ok :f :txn :value [[:append :x :a]]}
      {:process 0 :type :invoke :f :txn :value [[:r :x nil]]}
      {:process 0 :type :ok :f :txn :value [[:r :x [${read}]]]}`;
    expect(checkListAppend(parseHistory(edn(':a'))).valid).toBe(true);
    expect(checkListAppend(parseHistory(edn('"a"'))).anomalies).toContain('garbage-read');
  });

  test('duplicate-elements: a read contains an element twice', () => {
    const verdict = check(serially('0 ok ax1\n1 ok rx=1,1'));
    expect(verdict).toMatchObject({ valid: false, anomalies: ['duplicate-elements'], not: ['read-uncommitted'] });
  });

  test('duplicate-elements: positions after a duplicate are not trusted', () => {
    const within = check(atOnce('0 ok ax2 rx=1,1\n1 ok ax1\n2 ok rx=1,1,2'), 'serializable');
    expect(within.anomalies).toEqual(['duplicate-elements', 'internal']);
    // A read of x that contains a duplicate must not be mistaken for a version of y.
    const apart = check(atOnce('0 ok ax1\n1 ok ax2\n2 ok rx=1,1,2 ax3\n3 ok ry= ay1'), 'serializable');
    expect([...apart.anomalies, ...apart.otherAnomalies]).toEqual(['duplicate-elements']);
  });

  test('incompatible-order: neither read is a prefix of the other', () => {
    const verdict = check(atOnce('0 ok ax1\n1 ok ax2\n2 ok ax3\n3 ok rx=1,2\n4 ok rx=1,3'), 'read-committed');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['incompatible-order'] });
    expect(verdict.evidence['incompatible-order']![0]!.reads).toEqual([
      { op: 3, value: [1, 2] },
      { op: 4, value: [1, 3] },
    ]);
  });

  test('incompatible-order: the divergent read is checked for other anomalies and counts as a separate version', () => {
    const garbage = atOnce('0 ok ax1\n1 ok ax2\n2 ok ax3\n3 ok rx=1,2,3\n4 ok rx=1,9');
    expect(check(garbage, 'read-committed').anomalies).toEqual(['garbage-read', 'incompatible-order']);
    const apart = atOnce('0 ok ax1\n1 ok ax2\n2 ok ax3\n3 ok rx=1,2 ax4\n4 ok rx=1,3 ax5\n5 ok rx=1,2,4');
    expect(check(apart, 'cursor-stability').anomalies).not.toContain('lost-update');
    const failed = check(atOnce('0 ok ax1\n1 fail ax3\n2 ok ax2\n3 ok rx=1,2\n4 ok rx=1,3'), 'serializable');
    expect(failed.anomalies).toEqual(['G1a', 'incompatible-order']);
    expect(failed.evidence.G1a!.map(({ ops }) => ops)).toEqual([[1, 4]]);
    const twice = '0 ok ax1\n1 ok ax2\n2 ok rx=1,2,1\n3 ok rx=1,1';
    expect(check(atOnce(twice), 'serializable').evidence['duplicate-elements']!.map(({ ops }) => ops)).toEqual([
      [0, 2],
      [0, 3],
    ]);
    const ofTwo = check(atOnce(`${twice}\n4 ok ax1`), 'serializable');
    expect([...ofTwo.anomalies, ...ofTwo.otherAnomalies]).not.toContain('duplicate-elements');
  });

  test('incompatible-order: long lists are trimmed around the first difference', () => {
    const long = Array.from({ length: 300 }, (_, i) => i + 1);
    const verdict = check(atOnce(`0 ok rx=${long}\n1 ok rx=${long.with(199, 999)}`), 'read-committed');
    for (const { value, from } of verdict.evidence['incompatible-order']![0]!.reads!) {
      expect([value, from]).toEqual([expect.objectContaining({ length: 100, 0: 150 }), 149]);
    }
  });

  test("incompatible-order: a read reverses one transaction's appends", () => {
    const verdict = check(atOnce('0 ok ax1 ax2\n1 ok rx=2,1'), 'read-committed');
    expect(storyOf(verdict, 'incompatible-order')).toEqual([
      mentioning('T1', 'appended 1', 'key "x"', 'appended 2'),
      mentioning('T2', '[2 1]'),
    ]);
    expect(check(atOnce('0 fail ax1 ax2\n1 ok rx=2,1'), 'read-committed').anomalies).not.toContain(
      'incompatible-order',
    );
    expect(check(atOnce('0 ok ax1 ax2\n2 ok ax1\n1 ok rx=2,1'), 'read-committed').valid).toBe('unknown');
  });

  test('incompatible-order: a divergent read adds no anti-dependency', () => {
    const two = atOnce('0 ok ax1\n1 ok ax2\n2 ok ax3\n3 ok ax4 ay1\n4 ok rx=1,2,4\n5 ok rx=1,3 ry=1');
    const verdict = check(two, 'serializable');
    expect([...verdict.anomalies, ...verdict.otherAnomalies]).toEqual(['incompatible-order']);
  });

  test("internal: a read contradicts the transaction's own earlier reads or appends", () => {
    for (const own of ['ax1 rx=', 'rx=1 ax2 rx=1', 'rx= rx=1', 'ax2 ax3 rx=3']) {
      expect(check(atOnce(`0 ok ${own}\n1 ok ax1 az9`), 'read-atomic').anomalies, own).toContain('internal');
    }
    expect(check(atOnce('0 ok ax1 rx=5,1 ax2 rx=5,1,2\n1 ok ax5'), 'serializable').valid).toBe(true);
    const another = atOnce('0 ok rx=1,2 rx=1,3\n1 ok ax1 az9\n2 ok rx=1,2,5');
    expect(check(another, 'read-atomic').anomalies).toContain('internal');
  });

  test('future-read: a transaction reads its own later append', () => {
    const verdict = check(serially('0 ok rx=1 ax1'), 'serializable');
    expect(verdict.anomalies).toContain('future-read');
    expect(storyOf(verdict, 'future-read')).toEqual([mentioning('T1', '[1]', 'key "x"', 'later')]);
  });

  test('dirty-update: a committed append follows a failed one', () => {
    const verdict = check(atOnce('0 fail ax1\n1 ok ax2\n2 ok rx=1,2'), 'read-committed');
    expect(verdict.anomalies).toEqual(['G1a', 'dirty-update']);
    expect(check(atOnce('0 fail ax1\n1 info ax2\n2 ok rx=1,2'), 'read-committed').anomalies).toEqual(['G1a']);
    // The 2 may come from the indeterminate transaction.
    expect(check(atOnce('0 fail ax1\n1 ok ax2\n3 info ax2\n2 ok rx=1,2'), 'read-committed').anomalies).not.toContain(
      'dirty-update',
    );
    expect(check(atOnce('0 fail ax1\n1 info ax2\n3 ok ax3\n2 ok rx=1,2,3'), 'read-committed').anomalies).toContain(
      'dirty-update',
    );
  });

  test('dirty-update: a run of failed appends is reported once, by its first element', () => {
    const verdict = check(atOnce('0 fail ax1\n1 fail ax2\n2 ok ax3\n3 ok ax4\n4 ok rx=1,2,3,4'), 'read-committed');
    expect(verdict.evidence['dirty-update']!.map(({ ops }) => ops)).toEqual([[0, 2]]);
  });

  test('lost-update: two transactions read the same version and then append to it', () => {
    expect(check(atOnce('0 ok rx= ax1\n1 ok rx= ax2'), 'cursor-stability').anomalies).toEqual(['lost-update']);
    // The first transaction appended after the third without having read its element.
    expect(check(atOnce('0 ok rx= ax1\n1 ok rx= ay2\n2 ok ax3 rx=3'), 'cursor-stability').anomalies).toEqual([
      'lost-update',
    ]);
    expect(check(atOnce('0 ok rx= ax1\n1 info rx= ax2\n2 ok rx=1,2'), 'cursor-stability').anomalies).not.toContain(
      'lost-update',
    );
  });
});

describe('cycles', () => {
  test('G0: two transactions overwrite each other', () => {
    const verdict = check(atOnce('0 ok ax1 ay1\n1 ok ax2 ay2\n2 ok rx=1,2 ry=2,1'), 'read-uncommitted');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['G0'], not: ['read-uncommitted'] });
    expect(verdict.evidence.G0).toEqual([
      {
        ops: [0, 1],
        minimal: [0, 1, 2],
        length: 2,
        shortest: true,
        steps: [
          {
            from: 0,
            to: 1,
            kind: 'ww',
            because: mentioning('T1 < T2', 'key "x"'),
            key: 'x',
          },
          {
            from: 1,
            to: 0,
            kind: 'ww',
            because: mentioning('T2 < T1', 'key "y"'),
            key: 'y',
          },
        ],
        ...explainedBy(expect.any(Array)),
      },
    ]);
    expect(storyOf(verdict, 'G0')).toMatchSnapshot();
  });

  test('G1c: two transactions read from each other', () => {
    const verdict = check(atOnce('0 ok ax1 ry=2\n1 ok ay2 rx=1'), 'read-committed');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['G1c'] });
    expect(storyOf(verdict, 'G1c')).toEqual([
      mentioning('T1 < T2', 'T2 read 1', 'key "x"'),
      mentioning('T2 < T1', 'T1 read 2', 'key "y"'),
    ]);
  });

  test('G-single-item: a transaction sees half of another', () => {
    const verdict = check(atOnce('0 ok ax1 ay1\n1 ok rx=1 ry='), 'snapshot-isolation');
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: ['G-single-item'],
      not: ['consistent-view', 'repeatable-read'],
    });
    expect(storyOf(verdict, 'G-single-item')).toMatchSnapshot();
  });

  test('G-nonadjacent-item: a long fork', () => {
    const fork = atOnce('0 ok ax1\n1 ok ay1\n2 ok rx=1 ry=\n3 ok rx= ry=1');
    expect(check(fork, 'snapshot-isolation').anomalies).toEqual(['G-nonadjacent-item']);
    expect(check(fork, 'parallel-snapshot-isolation').valid).toBe(true);
  });

  test('G2-item: write skew', () => {
    const skew = atOnce('0 ok rx= ay1\n1 ok ry= ax1');
    expect(check(skew, 'serializable').anomalies).toEqual(['G2-item']);
    expect(check(skew, 'snapshot-isolation').valid).toBe(true);
  });

  test('use real-time edges only if a requested model needs them', () => {
    const stale = serially('0 ok ax1\n1 ok rx=');
    expect(check(stale, 'serializable').valid).toBe(true);
    const verdict = check(stale);
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: ['G-single-item-realtime'],
      not: ['strong-snapshot-isolation'],
    });
    expect(storyOf(verdict, 'G-single-item-realtime')).toMatchSnapshot();
    expect(check(serially('0 ok ax1\n1 ok ax2\n2 ok rx=2,1')).anomalies).toContain('G0-realtime');
    expect(check('0 invoke ax1\n1 invoke rx\n1 ok rx=1\n2 invoke rx\n2 ok rx=\n0 ok ax1').valid).toBe(false);
  });

  test('use process edges only if a requested model needs them', () => {
    const own = serially('0 ok ax1\n0 ok rx=');
    expect(check(own, 'strong-session-snapshot-isolation').anomalies).toEqual(['G-single-item-process']);
    expect(storyOf(check(own, 'strong-session-serializable'), 'G-single-item-process')).toEqual([
      mentioning('T1 < T2', '[]', 'key "x"'),
      mentioning('T2 < T1', 'process 0', 'T2 before T1'),
    ]);
    expect(check(serially('0 ok ax1\n1 ok rx='), 'strong-session-serializable').valid).toBe(true);
    // An indeterminate op may take effect at any later time, even though its process continued.
    const goesOn = serially('0 info ax1\n0 ok rx=\n1 ok rx=1');
    expect(check(goesOn, 'strong-session-serializable').valid).toBe(true);
  });

  test('are abbreviated if they are long', () => {
    const count = 150;
    const key = (i: number): string => `["r","k${i % count}",`;
    const lines = Array.from({ length: count }, (_, i) => [
      `${i} invoke txn [${key(i)}null],["append","k${i + 1 === count ? 0 : i + 1}",1]]`,
      `${i} ok txn [${key(i)}[]],["append","k${i + 1 === count ? 0 : i + 1}",1]]`,
    ]);
    const history = historyOf([...lines.map(([invoke]) => invoke), ...lines.map(([, ok]) => ok)].join('\n'));
    const [cycle] = checkListAppend(history, { consistencyModels: ['serializable'] }).evidence['G2-item']!;
    expect(cycle).toMatchObject({ length: count });
    expect(cycle!.steps).toHaveLength(100);
    expect(cycle!.minimal).toHaveLength(count);
    expect(cycle!.story[50]).toEqual(mentioning('50 more', 'T101'));
  });
});

describe('the verdict is unknown', () => {
  test('if no transaction depends on another', () => {
    const verdict = check(serially('0 ok ax1'));
    expect(verdict).toMatchObject({ valid: 'unknown', anomalies: ['empty-transaction-graph'], not: [] });
    expect(verdict.reason).toEqual(mentioning('nothing was tested'));
    expect(check('').valid).toBe('unknown');
  });

  test('if an element was appended to a key twice and there is no violation', () => {
    const verdict = check(serially('0 ok ax1\n1 ok ax1\n2 ok ax2 ay1\n1 ok rx=1,1,2 ry=1'), 'serializable');
    expect(verdict).toMatchObject({ valid: 'unknown', anomalies: [] });
    expect(verdict.reason).toEqual(mentioning('key "x"', 'twice', 'ops 0 and 2'));
    expect(check(atOnce('0 ok ax1 ax2\n1 ok ax1\n2 ok rx=1'), 'read-committed').anomalies).not.toContain('G1b');
    expect(check(serially('0 ok ax1\n1 ok ax1\n2 fail ax2\n1 ok rx=1,1,2')).anomalies).toContain('G1a');
  });
});

describe('invalid input is rejected', () => {
  test.each([
    ['a value that is not a list', '0 invoke txn 5', ['op 0', 'value 5']],
    ['a micro-op without f', '0 invoke txn [["x",1]]', ['op 0', '["x" 1]', '["append" key element]']],
    ['a write', '0 invoke txn [["w","x",1]]', ['op 0', '["w" "x" 1]']],
    ['a read of a number', '0 invoke txn [["r","x",null]]\n0 ok txn [["r","x",5]]', ['op 1', '["r" "x" 5]']],
    ['an independent key', '0 invoke txn [["r","x",null]] 7', ['op 0', 'independent key']],
  ])('%s', (_, text, values) => {
    expect(() => checkListAppend(historyOf(text))).toThrow(ModelMismatch);
    expect(() => checkListAppend(historyOf(text))).toThrow(expect.objectContaining({ message: mentioning(...values) }));
  });

  test('an unknown consistency model', () => {
    expect(() => check('', 'serialisable')).toThrow(RangeError);
  });
});

test('an element that was appended twice has no known writer, so it is not a future-read', () => {
  const text = '0 invoke rx ax1\n1 invoke ax1\n1 ok ax1\n0 ok rx=1 ax1';
  expect(check(text)).toMatchObject({ valid: 'unknown', anomalies: ['empty-transaction-graph'] });
  expect(check(text.replaceAll('1 invoke ax1\n1 ok ax1', '1 invoke ax2\n1 ok ax2')).anomalies).toContain('future-read');
});

test('a garbage element that appears twice in a read is also a duplicate', () => {
  expect(check(serially('0 ok ax1\n0 ok rx=9,1\n0 ok rx=9,1,9'), 'read-uncommitted').anomalies).toEqual([
    'duplicate-elements',
  ]);
  expect(check(serially('0 ok rx=9,9\n0 ok rx=8'), 'read-uncommitted').anomalies).toContain('duplicate-elements');
  expect(check(serially('0 ok ax1\n0 ok rx=9,1'), 'read-uncommitted').anomalies).toEqual([]);
});

test('the checker is named list-append', () => {
  const checker = listAppend();
  expect(checker.name).toBe('list-append');
  expect(checker.check(historyOfText(serially('0 ok ax1\n0 ok rx=1'))).valid).toBe(true);
});

test('each minimal sub-history rules out the same models as its anomaly', () => {
  const ruledOut = (anomalies: readonly string[]): string[] => {
    const { not, alsoNot } = impossibleModels(anomalies);
    return [...not, ...alsoNot];
  };
  fc.assert(
    fc.property(smallTransactions(6), (transactions) => {
      const history = historyOfTransactions(transactions);
      const options = { consistencyModels: ['strict-serializable'] };
      const { evidence } = checkListAppend(history, options);
      for (const [anomaly, cases] of Object.entries(evidence)) {
        for (const { minimal } of cases) {
          const found = Object.keys(checkListAppend(onlyOps(history, minimal), options).evidence);
          expect(ruledOut(found)).toEqual(expect.arrayContaining(ruledOut([anomaly])));
        }
      }
    }),
    { numRuns },
  );
});

const recorded = recordedPath('histories/elle');

interface Recorded {
  readonly file: string;
  readonly workload: string;
  readonly model: string;
  readonly 'valid?': boolean | 'unknown' | 'error';
  readonly 'anomaly-types': readonly string[];
  readonly not: readonly string[];
  readonly 'also-not': readonly string[];
}

/** The correct verdicts for histories on which Elle throws an error. */
const insteadOfErrors: Readonly<Record<string, { readonly valid: boolean; readonly anomaly?: string }>> = {
  // The reads contain elements that no transaction appended.
  'append-garbage-100tx-s0.edn': { valid: false, anomaly: 'garbage-read' },
  'append-garbage-1000tx-s2.edn': { valid: false, anomaly: 'garbage-read' },
  // The read observes a transaction that never completed, which may still have taken effect.
  'append-crashed-invoke-no-completion.edn': { valid: true },
};

/** Whether Elle is reporting a timeout or an unidentified cycle instead of a specific anomaly. */
const isNoFinding = (anomaly: string): boolean =>
  anomaly === 'cycle-search-timeout' || anomaly.endsWith('-cycle-exists');

describe('histories recorded with Elle', () => {
  const lines = hasRecorded
    ? readFileSync(join(recorded, 'verdicts.jsonl'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as Recorded)
        .filter(({ workload }) => workload === 'append')
    : [];

  test.runIf(hasRecorded)(`get the same verdicts`, () => {
    expect(lines.length).toBeGreaterThan(200);
    const histories = new Map<string, History>();
    for (const { file, model, 'valid?': valid, 'anomaly-types': types, not, 'also-not': alsoNot } of lines) {
      const history = histories.get(file) ?? parseHistory(readFileSync(join(recorded, file)));
      histories.set(file, history);
      const verdict = checkListAppend(history, { consistencyModels: [model] });
      const where = `${file} ${model}`;
      expect(verdict.undecided, where).toEqual([]);
      const instead = insteadOfErrors[file];
      if (instead !== undefined) {
        expect(valid, where).toBe('error');
        expect(verdict.valid, where).toBe(instead.valid);
        if (instead.anomaly !== undefined) expect(verdict.anomalies, where).toContain(instead.anomaly);
        continue;
      }
      // Elle allows a transaction to miss its own write under repeatable-read and the models below it.
      if (verdict.anomalies.includes('missed-own-write')) {
        expect([file, verdict.valid], where).toEqual([expect.stringContaining('-internal-'), false]);
        expect([...verdict.not, ...verdict.alsoNot], where).toEqual(expect.arrayContaining([...not, ...alsoNot]));
        continue;
      }
      expect(verdict.valid, where).toBe(valid);
      expect(verdict.not, where).toEqual([...not].sort());
      expect(verdict.alsoNot.filter(isElleModel), where).toEqual([...alsoNot].sort());
      for (const anomaly of types) if (!isNoFinding(anomaly)) expect(verdict.anomalies, where).toContain(anomaly);
    }
  });
});
