import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { hasRecorded, recordedPath } from '../../dev/testing/outside.ts';
import { parseHistory } from '../../history/read.ts';
import type { Value } from '../../history/value.ts';
import { worst } from '../checker.ts';
import { fifoQueue } from '../models/fifo-queue.ts';
import { models } from '../models/index.ts';
import { unknownValue } from '../models/initial-values.ts';
import { ModelMismatch } from '../models/model.ts';
import { casRegister, register } from '../models/register.ts';
import { historyOf } from '../testing/history-of.ts';
import { checkLinearizable, type LinearizableOptions, linearizable } from './linearizable.ts';

const check = (text: string, options: Partial<LinearizableOptions> = {}) =>
  checkLinearizable(historyOf(text), { model: casRegister(), ...options });

const staleRead = `
  0 invoke write 4
  0 ok write 4
  1 invoke write 5
  1 ok write 5
  2 invoke read
  2 ok read 5
  3 invoke read
  3 ok read 4`;

describe('the verdict', () => {
  test('is valid if some order explains every op', () => {
    expect(
      check(`
        0 invoke write 1
        1 invoke read
        1 ok read null
        2 invoke read
        2 ok read 1
        3 invoke cas [1,2]
        0 ok write 1
        3 ok cas [1,2]
        1 invoke read
        1 ok read 2`),
    ).toEqual({ valid: true, keys: 1, ops: 5, failures: [], undecided: [] });
  });

  test('ignores nemesis ops and accepts an empty history', () => {
    expect(check('nemesis info heal')).toMatchObject({ valid: true, keys: 0, ops: 0 });
  });

  test('lets a crashed write take effect at any later time, but only once', () => {
    const late = `
      0 invoke write 1
      0 info write 1
      1 invoke write 2
      1 ok write 2
      1 invoke read
      1 ok read 1`;
    expect(check(late).valid).toBe(true);
    const twice = `${late}
      1 invoke write 2
      1 ok write 2
      1 invoke read
      1 ok read 1`;
    expect(check(twice).valid).toBe(false);
  });

  test('keeps configurations that used more crashed ops if they used different ones', () => {
    // The first read of 2 can use either the crashed write or both crashed cas ops. Only the second choice saves the
    // write for the last read.
    const others = `
      0 invoke write 2
      0 info write 2
      1 invoke cas [null,1]
      1 info cas [null,1]
      2 invoke cas [1,2]
      2 info cas [1,2]
      3 invoke read
      3 ok read 2
      3 invoke write 5
      3 ok write 5
      3 invoke read
      3 ok read 2`;
    expect(check(others).valid).toBe(true);
    expect(check(others.replace('1 invoke cas [null,1]\n', '1 invoke cas [3,1]\n')).valid).toBe(false);
  });

  test('counts how often equal crashed ops were used', () => {
    // One of the two crashed writes of 2 is needed for the last read, so the second read must use both cas ops.
    const twice = `
      0 invoke write 2
      0 info write 2
      1 invoke write 2
      1 info write 2
      2 invoke cas [5,1]
      2 info cas [5,1]
      3 invoke cas [1,2]
      3 info cas [1,2]
      4 invoke read
      4 ok read 2
      4 invoke write 5
      4 ok write 5
      4 invoke read
      4 ok read 2
      4 invoke write 7
      4 ok write 7
      4 invoke read
      4 ok read 2`;
    expect(check(twice).valid).toBe(true);
    expect(check(twice.replace('2 invoke cas [5,1]\n', '2 invoke cas [6,1]\n')).valid).toBe(false);
  });

  test('assumes that a failed op did not take effect', () => {
    expect(check('0 invoke write 1\n0 fail write 1\n1 invoke read\n1 ok read 1').valid).toBe(false);
  });

  test('treats a refused cas as an observation only with observeFailedCas', () => {
    const refused = '0 invoke write 1\n0 ok write 1\n0 invoke cas [1,2]\n0 fail cas [1,2]';
    expect(check(refused).valid).toBe(true);
    expect(check(refused, { observeFailedCas: true }).valid).toBe(false);
  });

  test('takes a read of nil literally, except with nilReadIsUnknown', () => {
    const nilRead = '0 invoke write 1\n0 ok write 1\n0 invoke read\n0 ok read null';
    expect(check(nilRead).valid).toBe(false);
    expect(check(nilRead, { model: casRegister({ nilReadIsUnknown: true }) }).valid).toBe(true);
  });

  test('checks each key separately and lists the earliest failure first', () => {
    const verdict = check(`
      0 invoke write 1 "a"
      0 ok write 1 "a"
      1 invoke read null "b"
      1 ok read 9 "b"
      0 invoke read null "a"
      0 ok read null "a"
      2 invoke read null "c"
      2 ok read null "c"`);
    expect(verdict).toMatchObject({ valid: false, keys: 3, ops: 4 });
    expect(verdict.failures.map(({ key, completion }) => [key, completion])).toEqual([
      ['b', 3],
      ['a', 5],
    ]);
    expect(verdict.reason).toEqual(mentioning('key "b"', '1 more', 'Process 1 read 9', '0.3 s'));
  });

  test('is unknown for a key that exceeds the budget, and still checks the other keys', () => {
    // Each value is written twice, so a read does not identify its write.
    const writers = Array.from(
      { length: 14 },
      (_, i) => `${i} invoke write ${i >> 1} 7\n${i} info write ${i >> 1} 7`,
    ).join('\n');
    const readers = Array.from({ length: 14 }, (_, i) => `99 invoke read null 7\n99 ok read ${(i * 5) % 7} 7`).join(
      '\n',
    );
    // This read depends on two pending ops, which defeats the fast path.
    const first = `
      50 invoke write 100 7
      51 invoke cas [100,101] 7
      52 invoke read null 7
      52 ok read 101 7
      50 ok write 100 7
      51 ok cas [100,101] 7`;
    const text = `${first}\n${writers}\n${readers}\n99 invoke read null 8\n99 ok read null 8`;
    expect(check(text).valid).toBe(true);
    const verdict = check(text, { budget: 10 });
    expect(verdict).toMatchObject({ valid: 'unknown', failures: [] });
    expect(verdict.undecided).toHaveLength(1);
    expect(verdict.undecided[0]?.key).toBe(7);
    expect(verdict.reason).toEqual(mentioning('key 7', '14 concurrent unknown writes', 'budget of 10 '));
    const failing = check(`${text}\n98 invoke read null 8\n98 ok read 5 8`, { budget: 10 });
    expect(failing).toMatchObject({ valid: false, undecided: [{ key: 7 }] });
  });

  test('rejects unsupported ops and names the line', () => {
    const options = { model: register() };
    expect(() => check('0 invoke read\n0 invoke cas [1,2]', options)).toThrow(ModelMismatch);
    expect(() => check('0 invoke cas 5')).toThrow(/op 0 .*cas of 5.*pair/);
  });

  test('comes from a checker named linearizable, and models are listed by name', () => {
    const checker = linearizable({ model: register() });
    expect(checker.name).toBe('linearizable');
    expect(checker.check(historyOf('0 invoke read\n0 ok read null')).valid).toBe(true);
    expect([...models.keys()].slice(0, 2)).toEqual(['register', 'cas-register']);
  });
});

describe('initial values', () => {
  const text = `
    2 invoke read null "a"
    2 ok read 73 "a"
    1 invoke write 5 "a"
    1 ok write 5 "a"
    2 invoke read null "b"
    2 ok read 12 "b"`;
  const checkFrom = (initial?: Value, more = '') =>
    check(text + more, { model: casRegister(initial === undefined ? {} : { initial }) });

  test('can be shared, given per key, or unknown', () => {
    expect(checkFrom().failures.map(({ key, firstValue }) => [key, firstValue])).toEqual([
      ['a', 73],
      ['b', 12],
    ]);
    expect(checkFrom(73).failures.map(({ key }) => key)).toEqual(['b']);
    expect(checkFrom({ a: 73, b: 12 }).valid).toBe(true);
    expect(checkFrom({ a: 73 }).failures.map(({ key }) => key)).toEqual(['b']);
    expect(checkFrom({ a: 73, b: unknownValue }).valid).toBe(true);
    expect(checkFrom(unknownValue).valid).toBe(true);
  });

  test('are a single value even if unknown, and cannot be read once overwritten', () => {
    const again = '\n2 invoke read null "b"\n2 ok read 13 "b"';
    expect(checkFrom(unknownValue, again).failures.map(({ key }) => key)).toEqual(['b']);
    const late = '\n2 invoke read null "a"\n2 ok read 73 "a"';
    expect(checkFrom(unknownValue, late)).toMatchObject({ valid: false, failures: [{ key: 'a', conflict: [2, 6] }] });
  });

  test('are rejected if none of their keys is in the history', () => {
    expect(() => checkFrom({ c: 73 })).toThrow(/"c" 73.*"a", "b"/);
  });

  test('are not suggested after a completed write', () => {
    const { failures } = check('0 invoke write 1\n0 ok write 1\n1 invoke read\n1 ok read 9');
    expect(failures[0]?.firstValue).toBeUndefined();
  });
});

describe('the evidence for a stale read', () => {
  const [failure] = check(staleRead).failures;

  test('names the op that could not be linearized and the prefix before it', () => {
    expect(failure).toMatchObject({ key: null, completion: 7, prefix: [0, 2, 4] });
  });

  test('names the writes and the read that contradict each other', () => {
    expect(failure?.conflict).toEqual([0, 2, 6]);
    expect(failure?.minimal).toEqual([6]);
  });

  test('lists the possible states and why each one fails', () => {
    expect(failure?.configurations).toEqual([
      {
        state: '5',
        pending: [6],
        whyDead: mentioning('held 5', 'process 3', 'needs 4'),
      },
    ]);
  });

  test('explains the violation in sentences, ending with the contradiction', () => {
    expect(failure?.story).toMatchSnapshot();
  });
});

describe('the search for evidence', () => {
  const model = fifoQueue();

  test('terminates even if a crashed op could grow the queue without bound', () => {
    const { valid, failures } = check(
      `
      3 invoke dequeue
      2 invoke enqueue 1
      2 ok enqueue 1
      1 invoke dequeue
      2 invoke enqueue 0
      3 ok dequeue 0
      0 invoke enqueue 3
      1 ok dequeue 0
      2 info enqueue 0`,
      { model },
    );
    expect(valid).toBe(false);
    expect(failures[0]?.conflict).toEqual([0, 3, 4]);
  });

  test('is skipped after the deadline, but the verdict still names the impossible op', () => {
    const verdict = check(staleRead, { isOverdue: () => true });
    expect(verdict.valid).toBe(false);
    expect(verdict.reason).toEqual(mentioning('not linearizable', 'Process 3 read 4', '0.7 s'));
    expect(verdict.failures).toMatchObject([{ completion: 7, minimal: [], configurations: [] }]);
  });
});

test('with evidence disabled, the verdict names only the impossible op', () => {
  const { valid, reason, failures } = check(staleRead, { evidence: false });
  expect(valid).toBe(false);
  expect(reason).toEqual(mentioning('not linearizable', 'Process 3 read 4', '0.7 s'));
  expect(failures).toMatchObject([{ completion: 7, minimal: [], paths: [] }]);
});

test('explains each kind of contradiction on a register', () => {
  const lastSentence = (text: string, options: Partial<LinearizableOptions> = {}): string | undefined =>
    check(text, options).failures[0]?.story.at(-1);
  const oppositeOrders = `
    0 invoke write 1
    1 invoke write 2
    2 invoke read
    2 ok read 1
    2 invoke read
    2 ok read 2
    2 invoke read
    2 ok read 1`;
  const refusedCas = '0 invoke write 1\n0 ok write 1\n0 invoke cas [1,2]\n0 fail cas [1,2]';
  expect({
    'a read of a failed write': lastSentence('101 invoke write 3\n101 fail write 3\n1 invoke read\n1 ok read 3'),
    'a read of nil after a write': lastSentence('0 invoke write 1\n0 ok write 1\n1 invoke read\n1 ok read null'),
    'concurrent writes read in both orders': lastSentence(oppositeOrders),
    'a cas that should have succeeded': lastSentence(refusedCas, { observeFailedCas: true }),
  }).toMatchSnapshot();
});

const recorded = recordedPath('histories');

interface Recorded {
  readonly file: string;
  readonly workload: string;
  readonly 'valid?': boolean;
}

describe.each([
  ['etcd', false],
  ['knossos', true],
] as const)('the recorded histories of %s', (folder, nilReadIsUnknown) => {
  const verdicts = hasRecorded
    ? readFileSync(join(recorded, folder, 'verdicts.jsonl'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as Recorded)
        .filter(({ workload }) => workload === 'cas-register')
    : [];

  test.runIf(hasRecorded)(`get their recorded verdicts`, () => {
    expect(verdicts.length).toBeGreaterThan(40);
    for (const { file, 'valid?': valid } of verdicts) {
      const history = parseHistory(readFileSync(join(recorded, folder, file)));
      const verdict = checkLinearizable(history, { model: casRegister({ nilReadIsUnknown }) });
      expect(verdict.valid, file).toBe(valid);
      expect(worst([verdict.valid]), file).toBe(valid);
      for (const failure of verdict.failures) {
        expect(failure.conflict?.length, file).toBeLessThan(10);
        expect(failure.minimal.length, file).toBeLessThan(5);
      }
    }
  });
});
