import { Buffer } from 'node:buffer';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns, sized } from '../../../dev/testing/cases.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { History } from '../../../history/history.ts';
import type { OpType } from '../../../history/op.ts';
import { parseHistory } from '../../../history/read.ts';
import type { Value } from '../../../history/value.ts';
import { plainOps } from '../testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from '../testing/simulated-histories.ts';
import { type KafkaOptions, type KafkaVerdict, kafka } from './kafka.ts';

const checkKafka = (history, options = {}) => kafka(options).check(history);

type Line = readonly [process: number, type: OpType, f: string, value: Value];

/** Lines are a second apart. */
function check(lines: readonly Line[], options?: KafkaOptions): KafkaVerdict {
  const ops = lines.map(([process, type, f, value], index) => ({ index, time: index * 1e9, process, type, f, value }));
  return checkKafka(History.from(ops), options) as KafkaVerdict;
}

const send = (key: string, value: Value, offset?: number): Value => [
  'send',
  key,
  offset === undefined ? value : [offset, value],
];
const poll = (key: string, ...pairs: readonly (readonly [number, Value])[]): Value => ['poll', { [key]: pairs }];

/** Builds an op with the given outcome. */
const did = (process: number, type: OpType, f: string, ...value: readonly Value[]): Line[] => [
  [process, 'invoke', f, value.map((each) => (Array.isArray(each) && each[0] === 'poll' ? ['poll'] : sendOf(each)))],
  [process, type, f, value],
];
const sendOf = (each: Value): Value => {
  const [f, key, value] = each as readonly [string, string, Value];
  return [f, key, Array.isArray(value) ? value[1] : value];
};
const assigned = (process: number, f: string, type: OpType, ...keys: readonly string[]): Line[] => [
  [process, 'invoke', f, keys],
  [process, type, f, keys],
];

/** Builds sends without offsets, so that every polled message has a sender. */
const sent = (...values: readonly string[]): Line[] =>
  did(9, 'info', 'send', ...values.map((value) => send('x', value)));

const found = (verdict: KafkaVerdict, kind: string): readonly string[] =>
  verdict.findings.filter((finding) => finding.kind === kind).map(({ sentence }) => sentence);

// The tests are from Jepsen's kafka_test.clj unless noted otherwise.
describe('the kafka checker', () => {
  describe('inconsistent offsets', () => {
    const crashed = did(0, 'info', 'send', send('x', 1, 0), send('y', 1));
    const ok = did(1, 'ok', 'send', send('x', 2, 0));

    test('are not reported if a crashed op may not have taken effect', () => {
      expect(check([...crashed, ...ok]).counts).toEqual({ unseen: 1 });
    });

    test('are reported once a poll shows that the crashed op took effect', () => {
      const verdict = check([...crashed, ...ok, ...did(2, 'ok', 'poll', poll('y', [5, 1]))]);
      expect(verdict.valid).toBe(false);
      expect(found(verdict, 'inconsistent-offsets')).toEqual([mentioning('Offset 0')]);
    });
  });

  test('G1a: a polled message was sent by a failed op', () => {
    const verdict = check([
      ...did(0, 'fail', 'send', send('x', 2), send('y', 3)),
      ...did(1, 'ok', 'poll', poll('x', [0, 2])),
    ]);
    expect(verdict).toMatchObject({
      valid: false,
      reason: mentioning('G1a (1)', 'Process 1', 'polled 2', '3 s', 'process 0', 'failed', '1 s'),
      counts: { G1a: 1 },
      findings: [{ kind: 'G1a', lines: [0, 1, 2, 3] }],
    });
  });

  describe('lost writes', () => {
    test('are messages that were never polled although later ones were', () => {
      const verdict = check([
        ...did(0, 'ok', 'send', send('x', 'a', 0)),
        ...did(0, 'ok', 'send', send('x', 'b', 1), send('x', 'd', 3)),
        ...did(1, 'info', 'send', send('x', 'c')),
        ...did(0, 'ok', 'poll', poll('x', [2, 'c'])),
      ]);
      expect(verdict.counts).toEqual({ 'lost-write': 2, 'int-send-skip': 1, unseen: 3 });
      expect(found(verdict, 'lost-write')).toEqual([
        mentioning('Process 0', 'sent "a"', '1 s', 'process 0', '7 s'),
        mentioning('Process 0', 'sent "b"', '3 s', 'process 0', '7 s'),
      ]);
    });

    test('are detected if another message took their offset', () => {
      const verdict = check([
        ...did(0, 'ok', 'send', send('x', 'a', 0)),
        ...did(0, 'ok', 'send', send('x', 'b', 0), send('x', 'c', 2)),
        ...did(0, 'ok', 'poll', poll('x', [0, 'b'], [2, 'c'])),
      ]);
      expect(verdict.counts).toMatchObject({ 'lost-write': 1, 'inconsistent-offsets': 1 });
    });

    test('include messages of a crashed op that had another message polled', () => {
      const crashed = did(0, 'info', 'send', send('x', 'a'), send('y', 'b', 0));
      const later = [...did(1, 'info', 'send', send('y', 'c')), ...did(3, 'ok', 'poll', poll('y', [1, 'c']))];
      expect(check([...crashed, ...later]).counts).toEqual({});
      const seen = did(2, 'ok', 'poll', poll('x', [0, 'a']));
      expect(check([...crashed, ...seen, ...later]).counts).toEqual({ 'lost-write': 1 });
    });

    // Jepsen differs here and reports these as lost.
    test('are uncertain after a crashed poll, unless a consumer skipped them', () => {
      const sends = did(0, 'ok', 'send', send('x', 'a', 0), send('x', 'b', 1), send('x', 'c', 2));
      const crashed: Line[] = [[5, 'invoke', 'poll', [['poll']]]];
      const later = did(1, 'ok', 'poll', poll('x', [2, 'c']));
      expect(check([...sends, ...later])).toMatchObject({ valid: false, counts: { 'lost-write': 2 } });
      expect(check([...sends, ...crashed, ...later])).toMatchObject({
        valid: 'unknown',
        possiblyLostCount: 2,
        reason: mentioning('2 acknowledged', 'crashed'),
      });
      const first = did(1, 'ok', 'poll', poll('x', [0, 'a']));
      expect(check([...sends, ...crashed, ...first, ...later])).toMatchObject({
        valid: false,
        counts: { 'lost-write': 1, 'poll-skip': 1 },
      });
    });

    test('are certain if a consumer rewound and skipped them', () => {
      const line = (process: number, type: string, f: string, value: unknown, extra = {}) =>
        JSON.stringify({ process, type, f, value, ...extra });
      const lines = [
        line(0, 'invoke', 'send', [
          ['send', 'x', 'a'],
          ['send', 'x', 'b'],
        ]),
        line(0, 'ok', 'send', [
          ['send', 'x', [0, 'a']],
          ['send', 'x', [1, 'b']],
        ]),
        line(5, 'invoke', 'poll', [['poll']]),
        line(1, 'invoke', 'assign', ['x']),
        line(1, 'ok', 'assign', ['x'], { 'seek-to-beginning?': true }),
        line(1, 'invoke', 'poll', [['poll']]),
        line(1, 'ok', 'poll', [['poll', { x: [[1, 'b']] }]]),
      ];
      expect(checkKafka(parseHistory(Buffer.from(lines.join('\n'))))).toMatchObject({
        valid: false,
        counts: { 'lost-write': 1, 'poll-skip': 1 },
      });
    });
  });

  describe('poll skips', () => {
    const polls = [
      did(0, 'ok', 'poll', poll('x', [1, 'a'], [2, 'b'])),
      did(1, 'ok', 'poll', poll('x', [3, 'c'])),
      did(0, 'ok', 'poll', poll('x', [4, 'd'])),
      [...did(2, 'ok', 'send', send('x', 'f', 6)), ...did(0, 'ok', 'poll', poll('x', [7, 'g']))],
      sent('a', 'b', 'c', 'd', 'g'),
    ] as const;

    test('are gaps over messages known to be in the log', () => {
      expect(found(check(polls.flat()), 'poll-skip')).toEqual([
        mentioning('Process 0', '"d"', '5 s', '"b"', 'skipping "c"'),
        mentioning('Process 0', '"g"', '9 s', '"d"', 'skipping "f"'),
      ]);
    });

    test('are not reported if the key was unassigned in between', () => {
      const [first, second, third, ...rest] = polls;
      const between = (...lines: Line[]) =>
        check([...first, ...second, ...lines, ...third, ...rest.flat()]).counts['poll-skip'];
      expect(between(...assigned(0, 'assign', 'ok', 'y'))).toBe(1);
      expect(between(...assigned(0, 'assign', 'fail', 'y'))).toBe(2);
      expect(between(...assigned(0, 'assign', 'ok', 'x', 'y'))).toBe(2);
    });

    // Matches Jepsen's `allowed-error-types` for tests that subscribe.
    test('are allowed for subscribed consumers', () => {
      const verdict = check([...assigned(0, 'subscribe', 'ok', 'x'), ...polls.flat()]);
      expect(verdict.counts).toMatchObject({ 'subscribed-poll-skip': 2 });
      expect(verdict.counts).not.toHaveProperty('poll-skip');
    });

    const numbers = did(0, 'ok', 'send', ...[0, 1, 2, 3, 4, 5].map((n) => send('x', n, n)));
    const upTo2 = [...did(1, 'ok', 'txn', poll('x', [0, 0])), ...did(1, 'fail', 'txn', poll('x', [1, 1], [2, 2]))];

    test('are not reported if the messages of a failed transaction are polled again', () => {
      const again = [
        ...did(1, 'fail', 'txn', poll('x', [1, 1], [2, 2])),
        ...did(1, 'ok', 'txn', poll('x', [1, 1], [2, 2])),
      ];
      expect(check([...numbers, ...upTo2, ...again]).valid).toBe(true);
    });

    test('are violations even in failed or crashed transactions', () => {
      const failed = did(1, 'fail', 'txn', poll('x', [3, 3], [4, 4]));
      const later = did(1, 'ok', 'txn', poll('x', [5, 5]));
      expect(found(check([...numbers, ...upTo2, ...failed, ...later]), 'poll-skip')).toEqual([
        mentioning('polled 3', '7 s', 'after 0', '2 messages', 'with 1'),
        mentioning('polled 5', '9 s', 'after 0', '4 messages', 'with 1'),
      ]);
      const crashed = did(1, 'info', 'txn', poll('x', [3, 3], [4, 4]));
      expect(check([...numbers, ...upTo2, ...crashed]).counts).toMatchObject({ 'poll-skip': 1 });
    });
  });

  test('detects nonmonotonic polls', () => {
    const sends = did(0, 'ok', 'send', ...['a', 'b', 'c', 'd'].map((value) => send('x', value)));
    const first = did(0, 'ok', 'poll', poll('x', [1, 'a'], [2, 'b'], [3, 'c']));
    const again = did(0, 'ok', 'poll', poll('x', [2, 'b'], [3, 'c'], [4, 'd']));
    expect(found(check([...sends, ...first, ...again]), 'nonmonotonic-poll')).toEqual([
      mentioning('Process 0', 'polled "b"', '5 s', 'after "c"', 'later in'),
    ]);
    const count = (f: string, ...keys: string[]) =>
      check([...sends, ...first, ...assigned(0, f, 'ok', ...keys), ...again]).counts;
    expect(count('assign', 'y')).toEqual({});
    expect(count('subscribe', 'y')).toEqual({});
    expect(count('assign', 'x', 'y')).toEqual({ 'nonmonotonic-poll': 1 });
    expect(count('subscribe', 'x', 'y')).toEqual({ 'subscribed-nonmonotonic-poll': 1 });
  });

  test('detects nonmonotonic sends', () => {
    const first = did(0, 'ok', 'send', send('x', 'c', 3), send('x', 'd', 4));
    const later = did(0, 'ok', 'send', send('x', 'a', 1), send('x', 'b', 2));
    expect(found(check([...first, ...later]), 'nonmonotonic-send')).toEqual([
      mentioning('Process 0', 'sent "a"', '3 s', 'after "d"', 'later in'),
    ]);
    expect(check([...first, ...assigned(0, 'assign', 'ok', 'y'), ...later]).counts).toEqual({ unseen: 4 });
    expect(check([...first, ...assigned(0, 'assign', 'ok', 'x', 'y'), ...later]).valid).toBe(false);
  });

  test('detects poll skips within one op', () => {
    const verdict = check([
      ...sent('a', 'b', 'd'),
      ...did(0, 'ok', 'poll', poll('x', [1, 'a'], [4, 'd'])),
      ...did(1, 'ok', 'poll', poll('x', [1, 'a']), poll('x', [4, 'd'])),
      ...did(2, 'ok', 'poll', poll('x', [2, 'b'])),
    ]);
    expect(verdict.counts).toEqual({ 'int-poll-skip': 2 });
    expect(found(verdict, 'int-poll-skip')[0]).toEqual(
      mentioning('Process 0', 'polled "d"', '3 s', 'after "a"', '"b"'),
    );
  });

  test('allows internal poll skips if keys may have been rebalanced', () => {
    const polls = did(1, 'ok', 'poll', poll('x', [1, 'a']), poll('x', [4, 'd']));
    const known = [...sent('a', 'b', 'd'), ...did(2, 'ok', 'poll', poll('x', [2, 'b']))];
    expect(check([...known, ...assigned(1, 'subscribe', 'ok', 'x'), ...polls]).counts).toEqual({
      'subscribed-poll-skip': 1,
    });
    expect(check([...known, ...assigned(1, 'assign', 'ok', 'x'), ...polls]).counts).toEqual({ 'int-poll-skip': 1 });
  });

  test('allows internal send skips', () => {
    const verdict = check([
      [0, 'invoke', 'send', [send('x', 'a'), send('x', 'c')]],
      [0, 'ok', 'send', [send('x', 'a', 1), ['send', 'x', 'c']]],
      ...did(1, 'info', 'send', send('x', 'b')),
      ...did(2, 'ok', 'poll', poll('x', [1, 'a'], [2, 'b'], [3, 'c'])),
    ]);
    expect(verdict).toMatchObject({ valid: true, counts: { 'int-send-skip': 1 } });
  });

  test('detects nonmonotonic polls and sends within one op', () => {
    const polls = check([
      ...sent('a', 'b', 'c'),
      ...did(0, 'ok', 'poll', poll('x', [3, 'c'], [1, 'a'])),
      ...did(1, 'ok', 'poll', poll('x', [2, 'b'], [3, 'c']), poll('x', [3, 'c'])),
    ]);
    expect(found(polls, 'int-nonmonotonic-poll')).toEqual([
      mentioning('Process 0', 'polled "a"', '3 s', 'after "c"', 'later in'),
      mentioning('Process 1', 'polled "c"', '5 s', 'after "c"', 'same place'),
    ]);
    const sends = check([
      ...did(0, 'ok', 'send', send('x', 'c', 3), send('x', 'a', 1)),
      ...did(1, 'info', 'send', send('y', 'd'), send('y', 'b')),
      ...did(2, 'info', 'send', send('y', 'c')),
      ...did(3, 'ok', 'poll', poll('y', [2, 'b'], [3, 'c'], [4, 'd'])),
    ]);
    expect(sends.counts).toMatchObject({ 'int-nonmonotonic-send': 2 });
  });

  test('detects a message at several offsets', () => {
    const verdict = check([
      ...did(0, 'ok', 'send', send('x', 'a', 1)),
      ...did(1, 'info', 'send', send('x', 'b')),
      ...did(2, 'ok', 'poll', poll('x', [2, 'b'], [3, 'a'])),
    ]);
    expect(found(verdict, 'duplicate')).toEqual([mentioning('"a"', 'offsets 1')]);
    const aborted = check([
      ...did(0, 'ok', 'send', send('x', 0, 1)),
      ...did(0, 'fail', 'send', send('x', 1, 2)),
      ...did(1, 'fail', 'poll', poll('x', [11, 0], [12, 1])),
    ]);
    expect(aborted.counts).toEqual({ duplicate: 1 });
  });

  // From the docstrings of precommitted-read-cases and unseen.
  test('detects a transaction that polls its own message', () => {
    const verdict = check(did(0, 'ok', 'txn', send('x', 1, 0), poll('x', [0, 1])));
    expect(verdict).toMatchObject({ valid: false, counts: { 'precommitted-read': 1 } });
  });

  test('unseen messages are a violation only after final polls', () => {
    const lines = did(0, 'ok', 'send', send('x', 1, 0));
    expect(check(lines)).toMatchObject({
      valid: true,
      reason: mentioning('never verified', 'no final polls'),
      unseen: [{ key: 'x', count: 1, messages: [1] }],
    });
    expect(check(lines, { finalPolls: true })).toMatchObject({ valid: false, badErrorTypes: ['unseen'] });
  });

  test('without times, a message is lost only after many empty final polls', () => {
    const untimed = (emptyPolls: number) => {
      const lines = [
        ...did(0, 'ok', 'send', send('x', 'a', 0)),
        ...assigned(1, 'assign', 'ok', 'x'),
        ...Array.from({ length: emptyPolls }, () => did(1, 'ok', 'poll', poll('x'))).flat(),
      ];
      const text = lines.map(([process, type, f, value]) =>
        JSON.stringify({ process, type, f, value, ...(f === 'assign' ? { 'seek-to-beginning?': true } : {}) }),
      );
      return checkKafka(parseHistory(Buffer.from(text.join('\n')))).valid;
    };
    expect([untimed(24), untimed(25)]).toEqual(['unknown', false]);
  });

  test('polls that are marked as final must return every message that was not polled earlier', () => {
    const afterFinalPoll = (...pairs: readonly (readonly [number, Value])[]) => {
      const lines = [
        ...did(0, 'ok', 'send', send('x', 'a', 0), send('x', 'b', 1), send('x', 'c', 2)),
        ...did(1, 'ok', 'poll', poll('x', [0, 'a'])),
        ...did(1, 'ok', 'poll', poll('x', ...pairs)),
      ];
      const text = lines.map(([process, type, f, value], i) =>
        JSON.stringify({ process, type, f, value, 'final?': i > 3 }),
      );
      return checkKafka(parseHistory(Buffer.from(text.join('\n')))).valid;
    };
    expect([afterFinalPoll([1, 'b']), afterFinalPoll([1, 'b'], [2, 'c'])]).toEqual(['unknown', true]);
  });

  test('a recovery probe that nobody polled is not a finding', () => {
    const recovery = [0, 1].map((): Line => ['nemesis' as never, 'info', 'phase', 'recovery']);
    const lines = [...did(0, 'ok', 'send', send('x', 1, 0)), ...recovery, ...did(0, 'ok', 'send', send('probe', 2, 0))];
    expect(check(lines).unseen.map(({ key }) => key)).toEqual(['x']);
    expect(check(lines, { finalPolls: true }).counts).toEqual({ unseen: 2 });
  });

  test('the evidence of a conflicting offset is one op for each message', () => {
    const polls = [2, 3, 4].flatMap((process) => did(process, 'ok', 'poll', poll('x', [0, 'b'])));
    const lines = [...did(0, 'ok', 'send', send('x', 'a', 0)), ...did(1, 'ok', 'send', send('x', 'b', 0)), ...polls];
    expect(check(lines).findings[0]).toMatchObject({
      kind: 'inconsistent-offsets',
      lines: [0, 1, 2, 3],
      focus: { key: 'x', values: ['a', 'b'] },
    });
  });

  test('final polls must cover every log of the load, but not that of the recovery probes', () => {
    const phase = (name: string): Line[] => [0, 1].map(() => ['nemesis' as never, 'info', 'phase', name]);
    const [x, y] = [did(0, 'ok', 'send', send('x', 1, 0)), did(0, 'ok', 'send', send('y', 2, 0))];
    const final: Line[] = [
      ...phase('final-reads'),
      [1, 'invoke', 'poll', [['poll', null, { x: 0 }]]],
      [1, 'ok', 'poll', [poll('x', [0, 1])]],
    ];
    expect(check([...x, ...y, ...phase('heal'), ...final])).toMatchObject({
      valid: 'unknown',
      reason: expect.stringContaining('no final poll returned 1 message of key y'),
    });
    expect(check([...x, ...phase('heal'), ...y, ...final])).toMatchObject({
      valid: true,
      reason: mentioning('never verified'),
    });
  });

  test('a poll between a failed send and its retry saw the failed one', () => {
    const lines = [
      ...did(0, 'fail', 'send', send('x', 1)),
      ...did(1, 'ok', 'poll', poll('x', [0, 1])),
      ...did(0, 'ok', 'send', send('x', 1, 0)),
    ];
    expect(check(lines).counts).toEqual({ G1a: 1 });
  });

  test('a long chain of transactions, each polling the next to begin, does not overflow the stack', () => {
    const count = sized(15_000, 1_000_000);
    const [begins, outcome]: [Line[], Line[]] = [[], []];
    for (let i = 0; i < count; i++) {
      const polled = i + 1 < count ? [poll('x', [count - i - 2, i + 1])] : [];
      const [begin, end] = did(i, 'ok', 'txn', ...polled, send('x', i, count - i - 1));
      begins.push(begin!);
      outcome.push(end!);
    }
    expect(check(begins.concat(outcome))).toMatchObject({ valid: true, polledCount: count - 1 });
  });

  test('detects a polled message that was never sent', () => {
    expect(check(did(0, 'ok', 'poll', poll('x', [0, 1])))).toMatchObject({ valid: false, counts: { unexpected: 1 } });
  });

  test('is unknown if no op succeeded or an op is unsupported', () => {
    expect(check(did(0, 'info', 'send', send('x', 1)))).toMatchObject({ valid: 'unknown' });
    expect(check([...did(0, 'ok', 'send', send('x', 1)), [0, 'invoke', 'read', null]]).reason).toMatch(
      /^line 3: .*read.*kafka.*send, poll/,
    );
    expect(
      check([
        [0, 'invoke', 'poll', 7],
        [0, 'ok', 'poll', 7],
      ]).reason,
    ).toEqual(mentioning('line 2', 'of 7', 'a list'));
  });

  test('accepts correct logs', () => {
    const tally: Record<string, number> = {};
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedLogs(draw), 30),
        ({ history, object }) => {
          const verdict = kafka({ finalPolls: object.isPolledAtLast }).check(history);
          tally[`${verdict.valid}`] = (tally[`${verdict.valid}`] ?? 0) + 1;
          expect(verdict.valid).not.toBe(false);
        },
      ),
      { numRuns },
    );
    expect(tally.true).toBeGreaterThan(numRuns / 2);
  });

  test.each([
    ['loses acknowledged messages', 'loses', 'lost-write'],
    ['writes twice', 'repeats', 'duplicate'],
    ['exposes failed sends', 'leaks', 'G1a'],
    ['lets consumers skip messages', 'skips', 'poll-skip'],
    ['lets consumers go back', 'rewinds', 'nonmonotonic-poll'],
  ] as const)('detects a log that %s', (_, fault, kind) => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedLogs(draw, fault), 30),
        ({ history, object }) => {
          const ops = plainOps(history);
          fc.pre(ops.every(({ ends: outcome }) => outcome === 'ok' || (fault === 'leaks' && outcome === 'fail')));
          fc.pre(ops.some(({ ends: outcome }) => outcome === 'ok'));
          const verdict = checkKafka(history) as KafkaVerdict;
          expect(verdict.valid).toBe(!object.wasFaulty);
          if (!object.wasFaulty) return;
          convicted++;
          expect(verdict.badErrorTypes.some((found) => found.endsWith(kind))).toBe(true);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 100);
  });
});

type Fault = 'loses' | 'repeats' | 'leaks' | 'skips' | 'rewinds';
type MicroOp = readonly [string, string?, Value?];
type Message = readonly [offset: number, value: number];

/**
 * Simulates two logs. Assigned consumers each read both from the start, and subscribed consumers share a position. An
 * op's sends are appended when it finishes. At the end, one consumer may reread both logs.
 */
class PlayedLogs implements SimulatedObject {
  wasFaulty = false;
  readonly isPolledAtLast: boolean;
  readonly last: readonly ClientRequest[];
  readonly #logs: Record<string, Message[]> = { x: [], y: [] };
  readonly #nextOffset: Record<string, number> = { x: 0, y: 0 };
  readonly #places = new Map<number, Record<string, number>>();
  readonly #groupPlace = { x: 0, y: 0 };
  readonly #lost: (readonly [key: string, offset: number])[] = [];
  readonly #leaked = new Set<number>();
  readonly #isSubscribed: boolean;
  #isLast = false;
  #fresh = 0;
  readonly #draw: Draw;
  readonly #fault: Fault | undefined;

  constructor(draw: Draw, fault?: Fault) {
    this.#draw = draw;
    this.#fault = fault;
    this.#isSubscribed = fault === undefined && draw(2) === 0;
    this.isPolledAtLast = fault === 'loses' || fault === 'repeats' || draw(2) === 0;
    const anew: ClientRequest[] = [
      { f: 'assign', value: [] },
      { f: 'assign', value: ['x', 'y'] },
      { f: 'poll', value: [['poll']] },
    ];
    this.last = this.isPolledAtLast ? anew : [];
  }

  ask(process: number): ClientRequest {
    if (!this.#places.has(process)) {
      return { f: this.#isSubscribed ? 'subscribe' : 'assign', value: ['x', 'y'] };
    }
    const microOps = Array.from({ length: 1 + this.#draw(3) }, (): Value => {
      return this.#draw(2) === 0 ? ['poll'] : ['send', this.#key(), this.#fresh++];
    });
    const fs = new Set(microOps.map((each) => (each as MicroOp)[0]));
    return { f: fs.size > 1 ? 'txn' : [...fs][0]!, value: microOps };
  }

  apply({ f, value }: ClientRequest, process: number): Value | undefined {
    const microOps = value as readonly MicroOp[];
    if (f === 'assign' || f === 'subscribe') {
      this.#isLast = microOps.length === 0 || this.#isLast;
      this.#places.set(process, { x: 0, y: 0 });
      return value;
    }
    if (this.#fault === 'leaks' && f === 'send' && this.#draw(8) === 0) {
      for (const [, key, message] of microOps) {
        this.#append(key!, message as number);
        this.#leaked.add(message as number);
      }
      return undefined;
    }
    const place = this.#isSubscribed && !this.#isLast ? this.#groupPlace : this.#places.get(process)!;
    const polled = microOps.map(([name]) => (name === 'poll' ? this.#poll(place) : null));
    return microOps.map(([name, key, message], i): Value => {
      return name === 'poll' ? ['poll', polled[i]!] : ['send', key!, [this.#append(key!, message as number), message!]];
    });
  }

  #poll(place: Record<string, number>): Value {
    const keys = this.#isLast ? ['x', 'y'] : [this.#key()];
    return Object.fromEntries(
      keys.map((key): [string, Value] => {
        const log = this.#logs[key]!;
        if (place[key]! > 0 && this.#draw(4) === 0) this.#misplace(place, key);
        const from = place[key]!;
        const polled = log.slice(from, this.#isLast ? log.length : from + 1 + this.#draw(3));
        place[key] = from + polled.length;
        if (polled.some(([, message]) => this.#leaked.has(message))) this.wasFaulty = true;
        if (this.#lost.some(([of, offset]) => of === key && polled.some(([later]) => later > offset)))
          this.wasFaulty = true;
        return [key, polled as unknown as Value];
      }),
    );
  }

  #misplace(place: Record<string, number>, key: string): void {
    const skips = this.#fault === 'skips' && place[key]! + 1 < this.#logs[key]!.length;
    if (!skips && this.#fault !== 'rewinds') return;
    this.wasFaulty = true;
    place[key]! += skips ? 1 : -1;
  }

  #append(key: string, message: number): number {
    const offset = this.#nextOffset[key]! + this.#draw(2);
    this.#nextOffset[key] = offset + 1;
    if (this.#fault === 'loses' && this.#draw(8) === 0) {
      this.#lost.push([key, offset]);
      return offset;
    }
    this.#logs[key]!.push([offset, message]);
    if (this.#fault === 'repeats' && this.#draw(8) === 0) {
      this.wasFaulty = true;
      this.#logs[key]!.push([this.#nextOffset[key]!++, message]);
    }
    return offset;
  }

  #key(): string {
    return this.#draw(2) === 0 ? 'x' : 'y';
  }
}

test.each([
  ['all of it', { x: [[0, 1]], y: [[0, 2]] }, 9, true],
  ['none of it', {}, 9, true],
  ['half of it', { x: [[0, 1]] }, 9, false],
  ['half of it, and stop early', { x: [[0, 1]] }, 1, 'unknown'],
])('the final polls after a crashed transaction return %s', (_, polled, emptyPolls, valid) => {
  const lines = [
    ...did(0, 'info', 'txn', send('x', 1), send('y', 2)),
    ...assigned(1, 'assign', 'ok', 'x', 'y'),
    ...[polled, ...Array(emptyPolls).fill({})].flatMap((each) => did(1, 'ok', 'poll', ['poll', each])),
  ];
  const ops = lines.map(([process, type, f, value], index) =>
    JSON.stringify({
      time: index * 1e9,
      process,
      type,
      f,
      value,
      ...(f === 'assign' && { 'seek-to-beginning?': true }),
    }),
  );
  expect(checkKafka(parseHistory(ops.join('\n'))).valid).toBe(valid);
});

describe('half of a crashed transaction is polled', () => {
  const op = (process, f, [from, to], type, value, result = value, extra = {}) => [
    { process, f, time: from * 1e9, type: 'invoke', value, ...extra },
    { process, f, time: to * 1e9, type, value: result, ...extra },
  ];
  const rewind = (process, keys) => op(process, 'assign', [1, 1.5], 'ok', keys, keys, { 'seek-to-beginning?': true });
  const polls = (process, span, messages) => op(process, 'poll', span, 'ok', [['poll']], [['poll', messages]]);
  const emptyPolls = (process) => [3, 4, 5, 6, 7, 8, 9].flatMap((at) => polls(process, [at, at + 0.5], {}));
  function validityOf(f, witnessEnd, otherKeys) {
    const lines = [
      ...op(0, f, [0, 0.5], 'info', [send('x', 1), send('y', 2)]),
      ...rewind(1, ['x']),
      ...rewind(2, otherKeys),
      ...polls(1, [2, witnessEnd], { x: [[0, 1]] }),
      ...emptyPolls(2),
    ].sort((a, b) => a.time - b.time);
    return checkKafka(parseHistory(lines.map((line) => JSON.stringify(line)).join('\n'))).valid;
  }

  test.each(['txn', 'send'])('which is a violation if the op is called %s', (f) => {
    expect(validityOf(f, 2.5, ['y'])).toBe(false);
  });

  test('which proves nothing about the polls that came before the commit was known', () => {
    expect(validityOf('txn', 8.75, ['y'])).toBe('unknown');
  });

  test('which is valid if nobody reads the other key', () => expect(validityOf('txn', 2.5, ['z'])).toBe(true));
});
