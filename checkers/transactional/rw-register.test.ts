import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { sampled } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { hasRecorded, recordedPath } from '../../dev/testing/outside.ts';
import type { History } from '../../history/history.ts';
import { parseHistory } from '../../history/read.ts';
import { ModelMismatch } from '../models/model.ts';
import { historyOf } from '../testing/history-of.ts';
import type { TransactionalVerdict } from './evidence.ts';
import { checkRwRegister, type RwRegisterOptions, rwRegister } from './rw-register.ts';
import { satisfies } from './testing/definitions.ts';
import { isElleModel } from './testing/elle-models.ts';
import { referenceSubset } from './testing/reference-subset.ts';
import { historyOfText } from './testing/transactions-of-text.ts';

const check = (text: string, model = 'strict-serializable', options: RwRegisterOptions = {}): TransactionalVerdict =>
  checkRwRegister(historyOfText(text), { consistencyModels: [model], ...options });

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
    const verdict = check(serially('0 ok wx1 ry\n1 ok rx==1 wy2\n0 ok rx==1 ry==2 wx3\n2 ok rx==3 ry==2'));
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
    const lost = atOnce('0 ok rx wx1\n1 ok rx wx2');
    expect(check(lost, 'read-committed')).toMatchObject({ valid: true, anomalies: [], not: [] });
    expect(check(lost, 'read-committed').otherAnomalies).toContain('lost-update');
  });

  test('may have an ok without a value, whose reads are ignored', () => {
    const history = historyOf(`
      0 invoke txn [["w","x",1],["r","y",null]]
      0 ok txn
      0 invoke txn [["r","x",null]]
      0 ok txn [["r","x",1]]`);
    expect(checkRwRegister(history).valid).toBe(true);
  });
});

describe('an indeterminate transaction', () => {
  const later = (found: string): string =>
    `0 invoke wx1\n0 info wx1\n1 invoke rx\n1 ok rx==1\n1 invoke rx\n1 ok ${found}`;

  test('took effect if its write was read', () => {
    expect(check(later('rx==1')).valid).toBe(true);
    expect(check(later('rx')).anomalies).toContain('G-single-item-realtime');
    expect(check(later('rx').replace('0 info wx1\n', '')).anomalies).toContain('G-single-item-realtime');
    expect(check(later('rx'), 'strict-serializable', { inference: false }).valid).toBe(true);
  });

  test('may never take effect', () => {
    expect(check('0 invoke wx1\n0 info wx1\n1 invoke rx\n1 ok rx\n1 invoke rx\n1 ok rx').valid).toBe(true);
  });

  describe('took full effect if one of its writes was read', () => {
    const half = '0 invoke wx1 wy1\n0 info wx1 wy1\n3 invoke rx\n3 ok rx==1\n3 invoke ry\n3 ok ry';

    test('so a transaction that missed another of its writes precedes it', () => {
      const verdict = check(half);
      expect(verdict).toMatchObject({ anomalies: ['G-single-item-realtime'], not: ['strong-snapshot-isolation'] });
      expect(storyOf(verdict, 'G-single-item-realtime')).toMatchSnapshot();
      expect(check(half.replace('0 info wx1 wy1\n', '')).anomalies).toEqual(['G-single-item-realtime']);
      expect(check(half, 'strong-session-serializable').anomalies).toEqual(['G-single-item-process']);
      expect(check(atOnce('0 info wx1 wy1\n1 ok rx==1 ry'), 'snapshot-isolation').anomalies).toEqual(['G-single-item']);
    });

    test('which is not a violation if the reads are unordered or the model allows it', () => {
      expect(check(half, 'serializable').valid).toBe(true);
      expect(check('0 invoke wx1 wy1\n3 invoke rx\n4 invoke ry\n3 ok rx==1\n4 ok ry').valid).toBe(true);
      expect(check('0 invoke wx1 wy1\n3 invoke ry\n3 ok ry\n3 invoke rx\n3 ok rx==1').valid).toBe(true);
      expect(check(half, 'strict-serializable', { inference: false }).valid).toBe(true);
      expect(check(half, 'strong-read-committed').valid).toBe(true);
    });

    test('unless the value read is initial, unknown, or possibly from another transaction', () => {
      expect(check(half.replace('ok rx==1', 'ok rx')).valid).toBe(true);
      const untold = half.replace('ok rx==1', 'info rx==1').replaceAll('3 invoke ry\n3 ok', '4 invoke ry\n4 ok');
      expect(check(untold).anomalies).toEqual(['empty-transaction-graph']);
      expect(check(`1 invoke wx1\n${half}`)).toMatchObject({
        valid: 'unknown',
        anomalies: [],
      });
      expect(check(half.replaceAll('wx1 wy1', 'wx2 wy1').replace('3', '1 invoke wx1\n1 ok wx1\n3')).valid).toBe(true);
    });

    test('unless dirty reads are allowed', () => {
      // Process 0 read y = 2 and then wrote x and y. That was rolled back after process 3 had read x = 1.
      const undone = (end: string): string => `
        1 invoke wx2 wy2
        0 invoke ry
        0 ok ry==2
        0 invoke wx1 wy1
        3 invoke rx
        3 ok rx==1
        0 ${end}
        3 invoke rx
        3 ok rx==2
        1 ok wx2 wy2`;
      const asserted = { sequentialKeys: true };
      expect(check(undone('info wx1 wy1'), 'read-uncommitted', asserted).valid).toBe(true);
      expect(check(undone('info wx1 wy1'), 'read-committed', asserted).anomalies).toEqual(['G1c']);
      expect(check(undone('ok wx1 wy1'), 'read-uncommitted', asserted).anomalies).toEqual(['G0']);
    });
  });

  test('does not cause G0 if only reads show that it took effect', () => {
    const reads = atOnce('0 info wx1 wy1\n1 ok wx2 wy2\n2 ok rx==1 wx3\n3 ok rx==3');
    expect(check(reads, 'read-uncommitted').valid).toBe(true);
  });
});

describe('non-cycle anomalies', () => {
  test('G1a: a read of a failed write', () => {
    const verdict = check(atOnce('0 fail wx1\n1 ok rx==1'), 'read-committed');
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: ['G1a', 'empty-transaction-graph'],
      not: ['read-committed'],
    });
    expect(storyOf(verdict, 'G1a')).toEqual([mentioning('T1', 'failed'), mentioning('T2', 'read 1', 'key "x"')]);
    expect(check(atOnce('0 info wx1\n1 ok rx==1'), 'read-committed').valid).toBe(true);
    expect(check(atOnce('0 fail wx1\n2 ok wx1\n1 ok rx==1'), 'read-committed').valid).toBe(true);
  });

  test('G1b: a read of a value that its writer overwrote', () => {
    const verdict = check(atOnce('0 ok wx1 wx2\n1 ok rx==1\n2 ok rx==2'), 'read-committed');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['G1b'] });
    expect(storyOf(verdict, 'G1b')).toEqual([
      mentioning('T1', 'wrote 1', 'key "x"'),
      mentioning('T2', 'read 1', 'intermediate'),
    ]);
    expect(check(atOnce('0 ok wx1 rx==1 wx2\n1 ok rx==2'), 'read-committed').valid).toBe(true);
    expect(check(atOnce('0 ok wx1 wx2 wx1\n1 ok rx==1'), 'read-committed').valid).toBe(true);
  });

  test('garbage-read: a read of a non-nil value that no transaction wrote', () => {
    const verdict = check(atOnce('0 ok wx1\n1 ok rx==9'), 'read-committed');
    expect(verdict.anomalies).toContain('garbage-read');
    expect(storyOf(verdict, 'garbage-read')).toEqual([mentioning('read 9', 'key "x"', '--initial')]);
    expect(check(atOnce('0 ok wx1\n1 ok rx\n2 ok rx==1'), 'read-committed').anomalies).toEqual([]);
    expect(check(atOnce('0 ok wy9\n1 ok rx==9'), 'read-committed').anomalies).toContain('garbage-read');
  });

  test("internal: a read contradicts the transaction's own earlier read or write", () => {
    const verdict = check(atOnce('0 ok wx1 rx==2\n1 ok wx2\n2 ok rx==2'), 'read-atomic');
    expect(storyOf(verdict, 'internal')).toEqual([mentioning('read 2', 'key "x"', 'written 1')]);
    for (const own of ['wx1 rx', 'rx==3 rx==1', 'rx rx==3', 'wx1 wx2 rx==1']) {
      expect(check(atOnce(`0 ok ${own}\n1 ok wx3`), 'read-atomic').anomalies, own).toContain('internal');
    }
    expect(check(atOnce('0 ok rx==3 rx==3 wx1 rx==1\n1 ok wx3'), 'read-atomic').valid).toBe(true);
    // Elle does not check later reads against an earlier read of nil.
    expect(check(atOnce('0 ok rx rx==3\n1 ok wx3'), 'read-atomic', { inference: false }).anomalies).toEqual([]);
  });

  test('future-read: a transaction reads its own later write', () => {
    const verdict = check(serially('0 ok rx==1 wx1'), 'serializable');
    expect(storyOf(verdict, 'future-read')).toEqual([mentioning('read 1', 'key "x"', 'later')]);
    expect(check(serially('0 ok wx1 rx==1 wx1\n0 ok rx==1'), 'serializable').anomalies).toEqual([]);
    for (const fate of ['info', 'fail']) {
      expect(check(atOnce(`0 ${fate} rx==1 wx1\n1 ok ry==1\n2 ok wy1`), 'serializable').anomalies, fate).toEqual([]);
    }
  });

  test('future-read: reported even if the transaction then overwrites the value', () => {
    const seen = serially('0 ok wx1\n0 ok rx==1\n0 ok ry==1 wy1 wy2');
    const verdict = check(seen);
    expect(verdict).toMatchObject({ valid: false, anomalies: ['future-read'], not: ['read-committed'] });
    expect(storyOf(verdict, 'future-read')).toEqual([mentioning('read 1', 'key "y"', 'later')]);
    expect(verdict.evidence['future-read']![0]!.minimal).toEqual([4]);
    expect(check(seen, 'read-uncommitted').valid).toBe(true);
    expect(check(seen.replaceAll('ry==1 wy1 wy2', 'wy1 ry==1 wy1 wy2')).valid).toBe(true);
    expect(check(seen.replaceAll('ry==1 wy1 wy2', 'wy1 ry==1 wy2')).valid).toBe(true);
    const again = check(seen.replaceAll('ry==1 wy1 wy2', 'wy1 wy2 ry==1 wy1 wy3'));
    expect([...again.anomalies, ...again.otherAnomalies]).toEqual(['internal']);
    // The value may have come from process 1.
    for (const other of ['wy1', 'wy1 wy3']) {
      const invoked = `1 invoke ${other}\n`;
      for (const ofTwo of [invoked + seen, seen.replace('0 ok ry', `${invoked}0 ok ry`)]) {
        expect(check(ofTwo).valid, ofTwo).not.toBe(true);
        expect(check(ofTwo).anomalies, ofTwo).not.toContain('future-read');
      }
    }
    // The value cannot have come from a failed write.
    expect(check(`1 invoke wy1\n1 fail wy1\n${seen}`).anomalies).toEqual(['future-read']);
  });

  test('dirty-update: a committed write follows a read of an aborted write', () => {
    const verdict = check(atOnce('0 fail wx1\n1 ok rx==1 wx2\n2 ok rx==2'), 'read-committed');
    expect(verdict.anomalies).toEqual(['G1a', 'dirty-update']);
    expect(storyOf(verdict, 'dirty-update')).toEqual([
      mentioning('T1', 'failed'),
      mentioning('T2', "T1's 1", 'key "x"', 'wrote 2'),
    ]);
    expect(check(atOnce('0 fail wx1\n1 info rx wx2\n2 ok rx==2'), 'read-committed').anomalies).toEqual([]);
  });

  test('lost-update: two transactions read the same version and then write the key', () => {
    const verdict = check(atOnce('0 ok wx1\n1 ok rx==1 wx2\n2 ok rx==1 wx3'), 'cursor-stability');
    expect(verdict.anomalies).toEqual(['lost-update']);
    expect(verdict.evidence['lost-update']![0]).toMatchObject({ ops: [1, 2], minimal: [0, 1, 2] });
    expect(check(atOnce('0 ok rx wx1\n1 info rx wx2\n2 ok rx==2'), 'cursor-stability').anomalies).toEqual([]);
    expect(check(atOnce('0 ok rx wx1\n1 ok rx wy2\n2 ok wx3 rx==3'), 'cursor-stability').anomalies).toEqual([]);
    // The second transaction saw the first one's write before writing.
    expect(check(atOnce('0 ok rx wx1\n1 ok rx rx==1 wx2'), 'cursor-stability').anomalies).toEqual([]);
  });
});

describe('cycles', () => {
  test('G1c: two transactions read from each other', () => {
    const verdict = check(atOnce('0 ok wx1 ry==2\n1 ok wy2 rx==1'), 'read-committed');
    expect(verdict).toMatchObject({ valid: false, anomalies: ['G1c'] });
    expect(storyOf(verdict, 'G1c')).toEqual([
      mentioning('T1 < T2', 'T2 read 1', 'key "x"'),
      mentioning('T2 < T1', 'T1 read 2', 'key "y"'),
    ]);
  });

  test('G-single-item: a transaction sees half of another', () => {
    const verdict = check(atOnce('0 ok wx1 wy1\n1 ok rx==1 ry'), 'snapshot-isolation');
    expect(verdict).toMatchObject({ anomalies: ['G-single-item'], not: ['consistent-view', 'repeatable-read'] });
    expect(storyOf(verdict, 'G-single-item')).toEqual([
      mentioning('T1 < T2', 'T1 read nil', 'key "y"', 'T2 wrote 1', 'initial'),
      mentioning('T2 < T1', 'T1 read 1', 'key "x"'),
    ]);
    expect(check(atOnce('0 ok wx1 wy1\n1 ok rx ry==1\n2 ok wz1'), 'read-committed').valid).toBe(true);
  });

  test('G-nonadjacent-item: a long fork', () => {
    const fork = atOnce('0 ok wx1\n1 ok wy1\n2 ok rx==1 ry\n3 ok rx ry==1');
    expect(check(fork, 'snapshot-isolation').anomalies).toEqual(['G-nonadjacent-item']);
    expect(check(fork, 'parallel-snapshot-isolation').valid).toBe(true);
  });

  test('G2-item: write skew', () => {
    const skew = atOnce('0 ok rx wy1\n1 ok ry wx1');
    expect(check(skew, 'serializable').anomalies).toEqual(['G2-item']);
    expect(check(skew, 'snapshot-isolation').valid).toBe(true);
  });

  test('use process and real-time edges only if a requested model needs them', () => {
    const stale = serially('0 ok wx1\n1 ok rx');
    expect(check(stale, 'strong-session-serializable').valid).toBe(true);
    expect(check(stale)).toMatchObject({ anomalies: ['G-single-item-realtime'], not: ['strong-snapshot-isolation'] });
    const own = serially('0 ok wx1\n0 ok rx');
    expect(check(own, 'serializable').valid).toBe(true);
    expect(check(own, 'strong-session-serializable').anomalies).toEqual(['G-single-item-process']);
  });
});

describe('writes follow reads', () => {
  // T2 overwrote the x that T3 read, but T3 saw T2's write to y.
  const half = atOnce('0 ok wx1\n1 ok rx==1 wx2 wy2\n2 ok rx==1 ry==2');

  test('for committed transactions, under read-committed and above', () => {
    const verdict = check(half, 'snapshot-isolation');
    expect(verdict).toMatchObject({ anomalies: ['G-single-item'], not: ['consistent-view', 'repeatable-read'] });
    expect(storyOf(verdict, 'G-single-item')).toMatchSnapshot();
    expect(verdict.evidence['G-single-item']![0]!.minimal).toEqual([0, 1, 2]);
  });

  test('only if inference is on or the property is asserted', () => {
    expect(check(half, 'snapshot-isolation', { inference: false }).valid).toBe(true);
    expect(check(half, 'snapshot-isolation', { inference: false, writesFollowReads: true }).valid).toBe(false);
    expect(check(half.replaceAll('rx==1 wx2', 'wx2'), 'snapshot-isolation').valid).toBe(true);
  });

  test('and a cycle is cyclic-versions if the property is asserted, but otherwise G1c', () => {
    const each = atOnce('0 ok rx==1 wx2\n1 ok rx==2 wx1');
    expect(check(each).not).toEqual(['read-committed']);
    const verdict = check(each, 'read-uncommitted', { writesFollowReads: true });
    expect(verdict).toMatchObject({ valid: false, not: ['read-uncommitted'], anomalies: ['cyclic-versions'] });
    expect(verdict.otherAnomalies).toContain('G1c');
    expect(storyOf(verdict, 'cyclic-versions')).toEqual([
      mentioning('key "x"', 'precedes 2', 'T1 read 1', 'wrote 2'),
      mentioning('key "x"', 'precedes 1', 'T2 read 2', 'wrote 1'),
    ]);
  });
});

describe('process order', () => {
  // Process 0 read x = 1 and then x = 2. Process 3 read x = 1 along with the y that was written together with x = 2.
  const seen = atOnce('1 ok wx1\n2 ok wx2 wy2')
    .concat('\n', serially('0 ok rx==1\n0 ok rx==2'))
    .concat('\n', atOnce('3 ok rx==1 ry==2'));

  test('determines the version order under models that guarantee it', () => {
    const verdict = check(seen, 'strong-session-serializable');
    expect(verdict.anomalies).toEqual(['G-single-item-process']);
    expect(verdict.not).toEqual(['strong-session-snapshot-isolation']);
    expect(storyOf(verdict, 'G-single-item-process')).toMatchSnapshot();
    expect(verdict.evidence['G-single-item-process']![0]).toMatchObject({ ops: [8, 1], minimal: [0, 1, 4, 6, 8] });
    expect(verdict.evidence['G-single-item-process']![0]!.steps![0]).toMatchObject({ kind: 'rw', restsOn: 'process' });
    expect(check(seen, 'serializable').valid).toBe(true);
    expect(check(seen, 'strong-session-serializable', { inference: false }).valid).toBe(true);
  });

  test('applies to every model if asserted', () => {
    const verdict = check(seen, 'snapshot-isolation', { sequentialKeys: true });
    expect(verdict).toMatchObject({ anomalies: ['G-single-item'], not: ['consistent-view', 'repeatable-read'] });
  });

  test('is violated by a read of an older version, which is cyclic-versions only if asserted', () => {
    const back = serially('0 ok wx1 wy1\n0 ok wx2\n0 ok rx==1');
    expect(check(back, 'strong-session-read-uncommitted').valid).toBe(true);
    expect(check(back, 'strong-session-serializable').not).toEqual(['strong-session-snapshot-isolation']);
    const verdict = check(back, 'read-uncommitted', { sequentialKeys: true });
    expect(verdict.anomalies).toEqual(['cyclic-versions']);
    expect(storyOf(verdict, 'cyclic-versions')).toMatchSnapshot();
  });
});

describe('per-key real-time order', () => {
  const seen = `
    1 invoke wx1
    1 ok wx1
    2 invoke wx2 wy2
    4 invoke rx ry
    0 invoke rx
    0 ok rx==1
    3 invoke rx
    3 ok rx==2
    2 ok wx2 wy2
    4 ok rx==1 ry==2`;

  test('determines the version order under models that guarantee it', () => {
    const verdict = check(seen);
    expect(verdict.anomalies).toContain('G-single-item-realtime');
    expect(verdict.not).toEqual(['strong-snapshot-isolation']);
    expect(storyOf(verdict, 'G-single-item-realtime')).toMatchSnapshot();
    expect(check(seen, 'strong-session-serializable').valid).toBe(true);
    expect(check(seen, 'strict-serializable', { inference: false }).valid).toBe(true);
  });

  test('applies to every model if asserted', () => {
    expect(check(seen, 'snapshot-isolation', { linearizableKeys: true }).anomalies).toEqual(['G-single-item']);
    const stale = serially('0 ok wx1\n1 ok rx');
    expect(check(stale, 'read-uncommitted', { linearizableKeys: true }).anomalies).toEqual(['cyclic-versions']);
    expect(check(stale, 'read-uncommitted').valid).toBe(true);
  });
});

describe('the verdict is unknown', () => {
  test('if no transaction depends on another', () => {
    expect(check(serially('0 ok wx1'))).toMatchObject({
      valid: 'unknown',
      anomalies: ['empty-transaction-graph'],
      not: [],
    });
    expect(check('').valid).toBe('unknown');
  });

  test('if a value that was read has two writers and there is no violation', () => {
    const twice = '0 ok wx1\n1 ok wx1\n2 ok wy1\n1 ok ry==1';
    expect(check(serially(twice), 'serializable').valid).toBe(true);
    const verdict = check(serially(`${twice}\n1 ok rx==1`), 'serializable');
    expect(verdict).toMatchObject({ valid: 'unknown', anomalies: [] });
    expect(verdict.reason).toEqual(mentioning('key "x"', 'twice', 'ops 0 and 2'));
    expect(check(serially(`${twice}\n1 ok rx==1\n1 fail wz1\n1 ok rz==1`)).anomalies).toContain('G1a');
    // The ambiguous value also counts if it is read second, after a different value.
    const again = '0 ok wx1\n1 ok wx1\n2 ok rx rx==1';
    expect(check(serially(again), 'repeatable-read').valid).toBe('unknown');
    // The write builds on the last value read, whichever transaction wrote it.
    const onTop = '0 ok wx3\n1 ok rx rx==3 wx2\n0 ok rx wx3';
    expect(check(serially(onTop), 'cursor-stability').valid).toBe('unknown');
    // A read of the transaction's own write says nothing about other writers.
    expect(check(serially('0 ok wx1\n1 ok wx1 rx==1 wy1\n2 ok ry==1'), 'serializable').valid).toBe(true);
    const mutual = check(atOnce('2 ok wx1\n0 ok wx1 ry==2\n1 ok wy2 rx==1'), 'read-committed');
    expect(mutual).toMatchObject({ valid: 'unknown', anomalies: [] });
    expect(check('1 invoke wx1\n0 invoke rx wx1\n0 ok rx==1 wx1\n2 invoke rx\n2 ok rx==1').anomalies).toEqual([]);
  });

  test('if nil was both written and read', () => {
    const history = historyOf(`
      0 invoke txn [["w","x",null],["w","y",1]]
      0 ok txn [["w","x",null],["w","y",1]]
      1 invoke txn [["r","x",null],["r","y",null]]
      1 ok txn [["r","x",null],["r","y",1]]`);
    expect(checkRwRegister(history)).toMatchObject({
      valid: 'unknown',
      reason: mentioning('nil', 'key "x"', 'op 0', 'initial value'),
    });
  });
});

describe('invalid input is rejected', () => {
  test.each([
    ['a value that is not a list', '0 invoke txn 5', ['op 0', 'value 5']],
    ['an append', '0 invoke txn [["append","x",1]]', ['op 0', '["append" "x" 1]', '["w" key value]']],
  ])('%s', (_, text, values) => {
    expect(() => checkRwRegister(historyOf(text))).toThrow(ModelMismatch);
    expect(() => checkRwRegister(historyOf(text))).toThrow(expect.objectContaining({ message: mentioning(...values) }));
  });

  test('an unknown consistency model', () => {
    expect(() => check('', 'serialisable')).toThrow(RangeError);
  });
});

test('the checker is named rw-register', () => {
  const checker = rwRegister();
  expect(checker.name).toBe('rw-register');
  expect(checker.check(historyOfText(serially('0 ok wx1\n0 ok rx==1'))).valid).toBe(true);
});

const recorded = recordedPath('histories/elle');

interface Recorded {
  readonly file: string;
  readonly workload: string;
  readonly model: string;
  readonly options: Readonly<Record<string, boolean>>;
  readonly 'valid?': boolean | 'unknown' | 'error';
  readonly 'anomaly-types': readonly string[];
  readonly not: readonly string[];
  readonly 'also-not': readonly string[];
}

const garbage = 'a read of a value that no transaction wrote, which Elle ignores';

/** Histories in which ftest finds more than Elle under any options, and why. */
const saysMore: Readonly<Record<string, string>> = { 'wr-unwritten-read.edn': garbage };

/**
 * Histories in which ftest finds more through inference or by proving that no order exists. Elle uses
 * writes-follow-reads and per-key orders only if they are asserted, and never searches for an order.
 */
const sharperOf = [
  'wr-G-single-wfr.edn',
  'wr-G0-linkeys.edn',
  'wr-fractured-1000tx-s2.edn',
  'wr-internal-2.edn',
  'wr-lag-100tx-s0.edn',
  'wr-lostlate-100tx-s0.edn',
  'wr-psi-2000tx.edn',
  'wr-psi-300tx-s1.edn',
  'wr-si-100tx-s0.edn',
  'wr-si-2000tx.edn',
  'wr-si-300tx-s1.edn',
  'wr-stale-1000tx-s2.edn',
  'wr-stale-2000tx.edn',
  'wr-writeskew-from-1.edn',
];

/** Whether some small minimal sub-history violates the model according to its definition. */
const isConfirmed = (history: History, { evidence }: TransactionalVerdict, model: string): boolean =>
  Object.values(evidence)
    .flat()
    .some(({ minimal }) => minimal.length < 9 && !satisfies(referenceSubset(history, minimal), model));

describe('histories recorded with Elle', () => {
  const lines = hasRecorded
    ? readFileSync(join(recorded, 'verdicts.jsonl'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as Recorded)
        .filter(({ workload }) => workload === 'wr')
    : [];
  // Each history has 25 recorded verdicts. Sample a few from each, varying the models.
  const judged = sampled(lines, 160);
  const histories = new Map<string, History>();
  const verdictOf = ({ file, model, options }: Recorded, inference: boolean): TransactionalVerdict => {
    const history = histories.get(file) ?? parseHistory(readFileSync(join(recorded, file)));
    histories.set(file, history);
    return checkRwRegister(history, {
      consistencyModels: [model],
      inference,
      sequentialKeys: options['sequential-keys?'] ?? false,
      linearizableKeys: options['linearizable-keys?'] ?? false,
      writesFollowReads: options['wfr-keys?'] ?? false,
    });
  };
  const findings = (types: readonly string[]): string[] => types.filter((name) => !name.endsWith('-cycle-exists'));

  /** Elle allows this under repeatable-read and the models below it, so ftest rules out more. */
  function missesOwnWrite(line: Recorded, verdict: TransactionalVerdict, where: string): boolean {
    if (!verdict.anomalies.includes('missed-own-write')) return false;
    expect([line.file, verdict.valid], where).toEqual([expect.stringContaining('-internal-'), false]);
    const theirs = [...line.not, ...line['also-not']];
    expect([...verdict.not, ...verdict.alsoNot], where).toEqual(expect.arrayContaining(theirs));
    return true;
  }

  test.runIf(hasRecorded)(`get the same verdicts without inference`, () => {
    expect(lines.length).toBeGreaterThan(1000);
    for (const line of judged) {
      const verdict = verdictOf(line, false);
      const where = `${line.file} ${line.model} ${JSON.stringify(line.options)}`;
      expect(verdict.undecided, where).toEqual([]);
      if (saysMore[line.file] === garbage) {
        expect(verdict, where).toMatchObject({ valid: false, not: ['read-committed'] });
        expect(verdict.anomalies, where).toContain('garbage-read');
        continue;
      }
      if (missesOwnWrite(line, verdict, where)) continue;
      expect(verdict.valid, where).toBe(line['valid?']);
      expect(verdict.not, where).toEqual([...line.not].sort());
      expect(verdict.alsoNot.filter(isElleModel), where).toEqual([...line['also-not']].sort());
      expect(verdict.anomalies, where).toEqual(expect.arrayContaining(findings(line['anomaly-types'])));
    }
  });

  test.runIf(hasRecorded)(`get the same or stricter verdicts with inference`, () => {
    const sharper = new Set<string>();
    for (const line of judged) {
      if (saysMore[line.file] !== undefined) continue;
      const verdict = verdictOf(line, true);
      const where = `${line.file} ${line.model} ${JSON.stringify(line.options)}`;
      expect(verdict.undecided, where).toEqual([]);
      expect(verdict.anomalies, where).toEqual(expect.arrayContaining(findings(line['anomaly-types'])));
      if (missesOwnWrite(line, verdict, where)) continue;
      const theirs = [...line.not, ...line['also-not']].sort();
      const ours = [...verdict.not, ...verdict.alsoNot].sort();
      const more = ours.filter((model) => isElleModel(model) && !theirs.includes(model));
      expect(ours, where).toEqual(expect.arrayContaining(theirs));
      if (more.length === 0) {
        expect(verdict.valid, where).toBe(line['valid?']);
        continue;
      }
      sharper.add(line.file);
      expect(verdict.valid, where).toBe(false);
      // Assertions about keys are not part of the model's definition.
      if (line['valid?'] === true && Object.keys(line.options).length === 0) {
        expect(isConfirmed(histories.get(line.file)!, verdict, line.model), where).toBe(true);
      }
    }
    expect(sharperOf).toEqual(expect.arrayContaining([...sharper]));
    expect(sharper.size).toBeGreaterThan(judged.length < lines.length ? 5 : sharperOf.length - 1);
  });
});

test("a read of the transaction's own write is not G1b, even if another transaction wrote the same value", () => {
  const text = '0 invoke wy1 wy2\n0 ok wy1 wy2\n1 invoke wy1 ry wy3\n1 ok wy1 ry==1 wy3';
  expect(check(text).anomalies).toEqual([]);
  expect(check('0 invoke wy1 wy2\n0 ok wy1 wy2\n1 invoke ry wy3\n1 ok ry==1 wy3').anomalies).toContain('G1b');
});
