import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { randomStream } from '../../harness/support/random.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { ModelMismatch } from '../models/model.ts';
import { replicaHistory } from '../sequential/testing/replicas.ts';
import { historyOf } from '../testing/history-of.ts';
import { type SessionGuarantee, sessionGuarantees } from './guarantees.ts';
import { checkSession, session } from './session.ts';
import { type PlainOp, satisfiesGuarantee } from './testing/literal.ts';
import { storeHistory } from './testing/replicated-store.ts';

const check = (text: string, guarantee: SessionGuarantee) => checkSession(historyOf(text), guarantee);

/** Returns the verdict for each guarantee, in the order of `sessionGuarantees`. */
const validities = (text: string) => sessionGuarantees.map((guarantee) => check(text, guarantee).valid);

describe('the definitions', () => {
  test('read your writes: a process may not read the initial value after its own write', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      0 invoke read
      0 ok read null`;
    expect(validities(text)).toEqual([false, true, true, true]);
    expect(check(text, 'read-your-writes')).toEqual({
      valid: false,
      reason: mentioning('read-your-writes', 'Process 0 wrote 1', 'read nil'),
      guarantee: 'read-your-writes',
      note: mentioning('read-your-writes', 'each key', 'causal'),
      keys: 1,
      ops: 2,
      failures: [
        {
          key: null,
          conflict: [0, 2],
          ...explainedBy([mentioning('Process 0 wrote 1', '0.1 s', 'read nil', '0.3 s', 'initial value')]),
        },
      ],
      undecided: [],
    });
  });

  test('read your writes: two processes may not each read the write of the other after their own', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      1 invoke write 2
      1 ok write 2
      0 invoke read
      0 ok read 2
      1 invoke read
      1 ok read 1`;
    expect(validities(text)).toEqual([false, true, true, true]);
    const [failure] = check(text, 'read-your-writes').failures;
    expect(failure).toMatchObject({ key: null, conflict: [0, 2, 4, 6] });
    expect(failure!.story).toMatchSnapshot();
  });

  test('read your writes: reading a superseded own write is inconclusive, but then reading the newer one is a violation', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      0 invoke write 2
      0 ok write 2
      0 invoke read
      0 ok read 1`;
    expect(check(text, 'read-your-writes')).toMatchObject({
      valid: 'unknown',
      reason: mentioning('undecided', 'wrote 2', 'read 1', 'monotonic-writes'),
    });
    const both = `${text}
      0 invoke read
      0 ok read 2`;
    expect(check(both, 'read-your-writes').valid).toBe(false);
  });

  test('read your writes: a crashed write need not be visible', () => {
    expect(
      validities(`
        0 invoke write 1
        0 info write 1
        0 invoke read
        0 ok read null`),
    ).toEqual([true, true, true, true]);
  });

  test('monotonic reads: a process may not return to an earlier version', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      0 invoke write 2
      0 ok write 2
      1 invoke read
      1 ok read 2
      1 invoke read
      1 ok read 1
      1 invoke read
      1 ok read 2`;
    expect(check(text, 'monotonic-reads').failures[0]).toEqual({
      key: null,
      conflict: [0, 2, 4, 6, 8],
      ...explainedBy([
        mentioning('Process 1', '0.7 s', '0.9 s', '1 comes before 2'),
        mentioning('Process 1', '0.5 s', '0.7 s', '2 comes before 1'),
        mentioning('1 and 2'),
      ]),
    });
    expect(check(text, 'read-your-writes').valid).toBe(true);
    // The reads of process 1 are not monotonic, so they reveal nothing about the order of the writes.
    expect(check(text, 'monotonic-writes').valid).toBe('unknown');
  });

  test('monotonic reads: two processes may not see two versions in opposite orders', () => {
    expect(
      validities(`
        0 invoke write 1
        0 ok write 1
        1 invoke write 2
        1 ok write 2
        2 invoke read
        2 ok read 1
        2 invoke read
        2 ok read 2
        3 invoke read
        3 ok read 2
        3 invoke read
        3 ok read 1`),
    ).toEqual([true, false, true, true]);
  });

  test('monotonic reads: a process may not read the initial value after another one', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      1 invoke read
      1 ok read 1
      1 invoke read
      1 ok read null`;
    expect(validities(text)).toEqual([true, false, true, true]);
    expect(check(text, 'monotonic-reads').failures[0]!.conflict).toEqual([0, 2, 4]);
  });

  test('monotonic writes: the writes of one process are seen in order', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      0 invoke write 2
      0 ok write 2
      1 invoke read
      1 ok read 2
      1 invoke read
      1 ok read 1`;
    expect(validities(text)).toEqual([true, true, false, true]);
    const [failure] = check(text, 'monotonic-writes').failures;
    expect(failure).toMatchObject({ key: null, conflict: [0, 2, 4, 6] });
    expect(failure!.story).toMatchSnapshot();
    const crashedLater = text.replace('0 ok write 2', '0 info write 2');
    expect(check(crashedLater, 'monotonic-writes').valid).toBe(false);
    const crashedEarlier = text.replace('0 ok write 1', '0 info write 1');
    expect(check(crashedEarlier, 'monotonic-writes').valid).toBe(true);
  });

  test('writes follow reads: a write is seen after the version that its writer had read', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      1 invoke read
      1 ok read 1
      1 invoke write 2
      1 ok write 2
      2 invoke read
      2 ok read 2
      2 invoke read
      2 ok read 1`;
    expect(validities(text)).toEqual([true, true, true, false]);
    expect(check(text, 'writes-follow-reads').failures[0]).toEqual({
      key: null,
      conflict: [0, 2, 4, 6, 8],
      ...explainedBy([
        mentioning('Process 1 read 1', '0.3 s', 'wrote 2', '0.5 s'),
        mentioning('Process 2 read 2', '0.7 s', 'read 1', '0.9 s'),
      ]),
    });
  });

  test('writes follow reads: a cas is ordered after its expected value', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      1 invoke cas [1,2]
      1 ok cas [1,2]
      2 invoke read
      2 ok read 2
      2 invoke read
      2 ok read 1`;
    expect(check(text, 'writes-follow-reads').failures[0]!.story[0]).toMatch(/^Process 1 [^.]*1 to 2[^.]* 0\.3 s\.$/);
  });

  test('each key is checked separately', () => {
    const verdict = check(
      `
      0 invoke write 1 "x"
      0 ok write 1 "x"
      0 invoke read null "y"
      0 ok read null "y"
      0 invoke read null "x"
      0 ok read null "x"`,
      'read-your-writes',
    );
    expect(verdict).toMatchObject({ valid: false, keys: 2, ops: 3, failures: [{ key: 'x', conflict: [0, 4] }] });
    expect(verdict.reason).toEqual(mentioning('key "x"', 'read-your-writes'));
  });
});

describe('ambiguous values', () => {
  const twice = `
    0 invoke write 1
    0 ok write 1
    1 invoke write 1
    1 ok write 1`;

  test('a read of a value that was written twice is inconclusive', () => {
    expect(validities(twice)).toEqual([true, true, true, true]);
    const read = `${twice}
      2 invoke read
      2 ok read 1`;
    for (const guarantee of sessionGuarantees) {
      expect(check(read, guarantee)).toMatchObject({
        valid: 'unknown',
        reason: mentioning('undecided', '0.1 s', '0.3 s', 'ambiguous'),
        undecided: [{ key: null }],
      });
    }
  });

  test('a read of an initial value that was also written is inconclusive', () => {
    const text = `
      0 invoke write null
      0 ok write null
      0 invoke read
      0 ok read null`;
    expect(check(text, 'read-your-writes').reason).toEqual(mentioning('undecided', 'nil', 'initial value', '0.1 s'));
  });

  test('do not hide violations by other reads', () => {
    const text = `${twice}
      2 invoke read
      2 ok read 1
      2 invoke write 5
      2 ok write 5
      2 invoke read
      2 ok read null`;
    expect(check(text, 'read-your-writes').valid).toBe(false);
  });

  test('a failed write does not make a value ambiguous, and reading it is a violation', () => {
    const text = `
      0 invoke write 1
      0 fail write 1
      0 invoke write 1
      0 ok write 1
      1 invoke read
      1 ok read 1`;
    expect(validities(text)).toEqual([true, true, true, true]);
    const garbage = `
      0 invoke write 1
      0 fail write 1
      1 invoke read
      1 ok read 1`;
    expect(validities(garbage)).toEqual([false, false, false, false]);
    expect(check(garbage, 'monotonic-reads').failures[0]!.story).toEqual([
      mentioning('Process 1 read 1', 'process 0', 'write failed', '0.1 s'),
    ]);
  });
});

test('honors nilReadIsUnknown and initial', () => {
  const text = `
    0 invoke write 1
    0 ok write 1
    0 invoke read
    0 ok read null`;
  expect(checkSession(historyOf(text), 'read-your-writes', { nilReadIsUnknown: true }).valid).toBe(true);
  const zero = text.replace('read null', 'read 0');
  expect(checkSession(historyOf(zero), 'read-your-writes').reason).toMatch(/nothing ever wrote 0/);
  expect(checkSession(historyOf(zero), 'read-your-writes', { initial: 0 }).reason).toMatch(/initial value/);
});

test('rejects unsupported ops', () => {
  const text = `
    0 invoke enqueue 1
    0 ok enqueue 1`;
  expect(() => check(text, 'monotonic-reads')).toThrow(ModelMismatch);
  expect(session('monotonic-reads').name).toBe('monotonic-reads');
  expect(session('monotonic-reads').check(historyOf('nemesis info heal')).valid).toBe(true);
});

describe('agrees with a literal implementation of the definitions', () => {
  const op = fc.record({
    process: fc.integer({ min: 0, max: 2 }),
    f: fc.constantFrom('read', 'read', 'read', 'write', 'write', 'cas'),
    pick: fc.integer({ min: 0, max: 7 }),
    isCrashed: fc.integer({ min: 0, max: 7 }).map((draw) => draw === 0),
  });

  /** Written values are distinct. Most reads return a value that some op writes, possibly a later one. */
  const opsOf = (drawn: readonly { process: number; f: string; pick: number; isCrashed: boolean }[]): PlainOp[] => {
    const written = drawn.flatMap(({ f }, at) => (f === 'read' ? [] : [at + 1]));
    const valueAt = (pick: number): Value => (pick === 7 ? 99 : (written[pick] ?? written[0] ?? null));
    return drawn.map(({ process, f, pick, isCrashed }, at): PlainOp => {
      const read = pick === 6 ? null : pick === 7 && at % 4 > 0 ? (written[1] ?? null) : valueAt(pick);
      if (f === 'read') return { process, read, isCrashed };
      if (f === 'write') return { process, wrote: at + 1, isCrashed };
      return { process, read: read === at + 1 ? null : read, wrote: at + 1, isCrashed };
    });
  };

  const historyFrom = (ops: readonly PlainOp[]): History => {
    const lines = ops.flatMap(({ process, read, wrote, isCrashed }): Omit<Op, 'index' | 'time'>[] => {
      const f = wrote === undefined ? 'read' : read === undefined ? 'write' : 'cas';
      const input: Value = f === 'read' ? null : f === 'write' ? wrote! : [read!, wrote!];
      const output = f === 'read' && !isCrashed ? read! : input;
      return [
        { process, type: 'invoke', f, value: input },
        { process, type: isCrashed ? 'info' : 'ok', f, value: output },
      ];
    });
    return History.from(lines.map((line, index) => ({ ...line, index, time: index })));
  };

  test.each(sessionGuarantees)('%s', (guarantee) => {
    let broken = 0;
    let kept = 0;
    fc.assert(
      fc.property(fc.noBias(fc.array(op, { minLength: 3, maxLength: 9 })), (drawn) => {
        const ops = opsOf(drawn);
        const truth = satisfiesGuarantee(ops, guarantee);
        if (truth) kept++;
        else broken++;
        const verdict = checkSession(historyFrom(ops), guarantee);
        expect(verdict.valid === false).toBe(!truth);
        for (const { conflict } of verdict.failures) {
          const named = ops.filter((_, index) => conflict.includes(index * 2));
          expect(satisfiesGuarantee(named, guarantee)).toBe(false);
        }
      }),
      { numRuns },
    );
    expect(Math.min(broken, kept)).toBeGreaterThan(numRuns / 50);
  });
});

describe('a replicated store', () => {
  const runs = Math.max(200, Math.floor(numRuns / 20));
  const shape = { processes: 4, keys: 2, ops: 80 };

  /** The guarantees that a store must provide to pass each check. See `session`. */
  const enough: Readonly<Record<SessionGuarantee, readonly SessionGuarantee[]>> = {
    'read-your-writes': ['read-your-writes'],
    'monotonic-reads': ['monotonic-reads'],
    'monotonic-writes': ['monotonic-writes', 'monotonic-reads'],
    'writes-follow-reads': ['writes-follow-reads', 'monotonic-reads'],
  };

  test.each(sessionGuarantees)('that provides %s is never reported to violate it', (guarantee) => {
    for (let seed = 0; seed < runs; seed++) {
      const history = storeHistory({ ...shape, guarantees: enough[guarantee] }, randomStream(seed, guarantee));
      expect(checkSession(history, guarantee).failures, `seed ${seed}`).toEqual([]);
    }
  });

  test.each(sessionGuarantees)('that provides everything except %s is caught violating it', (guarantee) => {
    const guarantees = sessionGuarantees.filter((other) => other !== guarantee);
    let found = 0;
    for (let seed = 0; seed < runs; seed++) {
      const history = storeHistory({ ...shape, guarantees }, randomStream(seed, guarantee));
      if (checkSession(history, guarantee).valid === false) found++;
    }
    expect(found).toBeGreaterThan(runs / 200);
  });

  test('that lags but is sequentially consistent passes every check', () => {
    for (const family of ['distinct', 'compare-and-set'] as const) {
      const history = replicaHistory({
        family,
        processes: 10,
        keys: 3,
        invocations: 3_000,
        crashedPerMille: 20,
        lag: 30,
        seed: 1,
      });
      for (const guarantee of sessionGuarantees) expect(checkSession(history, guarantee).valid).toBe(true);
    }
  });
});
