/** Two oracles for the kafka checker: correct executions with one mutation per anomaly, and a search for a commit order. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../../dev/testing/cases.ts';
import { HistoryBuilder } from '../../../history/history-builder.ts';
import { exactInteger } from '../../../history/value.ts';
import { type KafkaVerdict, kafka } from './kafka.ts';

const checkKafka = (history, options = {}) => kafka(options).check(history);

type Draw = (below: number) => number;
type Dialect = 'ftest' | 'jepsen' | 'no final polls';

interface Message {
  readonly key: string;
  readonly offset: number;
  readonly value: number;
}

/** An op that does its polls and then its sends. Times are in seconds. */
interface Call {
  readonly process: number;
  type: 'ok' | 'fail' | 'info';
  start: number;
  end: number;
  polls: Message[];
  readonly sends: Message[];
  /** Marks a final poll: the first one, or one at the end of the logs. */
  readonly from?: 'beginning' | 'end';
  readonly isAssign?: true;
}

const keys = ['a', 'b'];
const finalTime = 1000;

/** Transactions on two logs with sparse offsets, each atomic at one instant. Then one reader polls everything. */
class Execution {
  readonly calls: Call[] = [];
  /** The contents of both logs, in the order of their offsets. */
  readonly log: Message[] = [];
  readonly dialect: Dialect;
  readonly draw: Draw;
  /** The messages that the final reader receives, and the number of empty polls that follow, one per second. */
  final: Message[];
  emptyPolls = 7;
  finalType: Call['type'] = 'ok';
  #fresh = 100;
  #offset = 0;

  constructor(draw: Draw, dialect: Dialect) {
    this.draw = draw;
    this.dialect = dialect;
    const threads = [0, 1, 2].map((process) => ({ process, position: 0, freeAt: 1 }));
    for (let time = 10, count = 4 + draw(16); count-- > 0; time += 10) {
      const thread = threads[draw(threads.length)]!;
      const type = (['fail', 'info'] as const)[draw(10)] ?? 'ok';
      const polls = type === 'ok' ? this.log.slice(thread.position, thread.position + draw(4)) : [];
      const sends = Array.from({ length: draw(3) }, () => this.message());
      if (type === 'ok' || (type === 'info' && draw(2) === 0)) this.log.push(...sends);
      const [start, end] = [Math.max(thread.freeAt, time - 1 - draw(25)), time + 1 + draw(8)];
      this.calls.push({ process: thread.process, type, start, end, polls, sends });
      Object.assign(thread, { position: thread.position + polls.length, freeAt: end + 0.5 });
      if (type === 'info') Object.assign(thread, { process: thread.process + threads.length, position: 0 });
    }
    this.final = [...this.log];
  }

  message(key = keys[this.draw(keys.length)]!): Message {
    this.#offset += 1 + this.draw(2);
    return { key, offset: this.#offset, value: this.#fresh++ };
  }

  /** Adds consecutive ok ops of a new process, after the other ops and before the final polls. */
  add(...calls: readonly Partial<Call>[]): void {
    const process = this.#fresh++;
    for (const call of calls) {
      const start = 500 + 2 * this.calls.length;
      this.calls.push({ process, type: 'ok', start, end: start + 1, polls: [], sends: [], ...call });
    }
  }

  /** The acknowledged messages of key a. Adds sends until there are at least three. */
  acknowledged(): Message[] {
    const isAcknowledged = (message: Message) =>
      message.key === 'a' && this.calls.some(({ type, sends }) => type === 'ok' && sends.includes(message));
    while (this.log.filter(isAcknowledged).length < 3 || !isAcknowledged(this.log.at(-1)!)) {
      const message = this.message('a');
      this.add({ sends: [message] });
      this.log.push(message);
      this.final.push(message);
    }
    return this.log.filter(isAcknowledged);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.draw(items.length)]!;
  }

  hide(message: Message): void {
    for (const call of this.calls) call.polls = call.polls.filter((each) => each !== message);
    this.final = this.final.filter((each) => each !== message);
  }

  check(): KafkaVerdict {
    const final: Call[] = [];
    const push = (call: Partial<Call>) => {
      const start = finalTime + 1 + final.length;
      final.push({ process: 99, type: this.finalType, start, end: start + 0.5, polls: [], sends: [], ...call });
    };
    push({ isAssign: true, type: 'ok' });
    const polls = this.finalType === 'ok' ? this.final : [];
    push({ polls, from: 'beginning' });
    for (let i = 0; i < this.emptyPolls; i++) push({ from: 'end' });
    const calls = this.dialect === 'no final polls' ? this.calls : [...this.calls, ...final];
    return check(calls, this.dialect, this.pick([0n, 2n ** 53n - 10n]), polls);
  }
}

/** @param returned the messages that final polls return. Each later poll starts after the key's last message. */
function check(calls: readonly Call[], dialect: Dialect, base = 0n, returned: readonly Message[] = []): KafkaVerdict {
  const exact = (offset: number) => exactInteger(base + BigInt(offset));
  const pair = ({ offset, value }: Message) => [exact(offset), value];
  const next = (key: string) => exact((returned.findLast((message) => message.key === key)?.offset ?? -1) + 1);
  const lines = calls.flatMap(({ process, type, start, end, polls, sends, from, isAssign }) => {
    const both = (f: string, asked: unknown, answer: unknown, extra?: object) => [
      { time: start, process, type: 'invoke', f, value: asked, extra },
      { time: end, process, type, f, value: type === 'ok' ? answer : asked, extra },
    ];
    if (isAssign)
      return dialect === 'ftest' ? both('assign', [], []) : both('assign', keys, keys, { 'seek-to-beginning?': true });
    const polled: Record<string, unknown[]> = {};
    for (const message of polls) polled[message.key] = [...(polled[message.key] ?? []), pair(message)];
    const offsets = Object.fromEntries(keys.map((key) => [key, from === 'beginning' ? 0 : next(key)]));
    return both(
      from === undefined ? 'txn' : 'poll',
      [
        from !== undefined && dialect === 'ftest' ? ['poll', null, offsets] : ['poll'],
        ...sends.map(({ key, value }) => ['send', key, value]),
      ],
      [['poll', polled], ...sends.map((message) => ['send', message.key, pair(message)])],
    );
  });
  const phase = {
    time: finalTime,
    process: 'nemesis',
    type: 'info',
    f: 'phase',
    value: 'final-reads',
    extra: undefined,
  };
  const builder = new HistoryBuilder();
  [...lines, ...(dialect === 'ftest' ? [phase, phase] : [])]
    .sort((a, b) => a.time - b.time)
    .forEach(({ extra, ...op }, index) => {
      builder.push({ ...op, index, time: op.time * 1e9 } as never);
      if (extra !== undefined) builder.setExtra(extra as never);
    });
  return checkKafka(builder.build()) as KafkaVerdict;
}

function forAll(dialects: readonly Dialect[], runs: number, property: (execution: Execution) => void): void {
  fc.assert(
    fc.property(
      fc.noBias(fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 - 2 }))),
      fc.constantFrom(...dialects),
      (seed, dialect) => {
        let state = seed;
        const draw: Draw = (below) => {
          state = (state * 48_271) % (2 ** 31 - 1);
          return state % below;
        };
        const execution = new Execution(draw, dialect);
        execution.acknowledged();
        property(execution);
      },
    ),
    { numRuns: Math.ceil(runs) },
  );
}

const withFinalPolls: readonly Dialect[] = ['ftest', 'jepsen'];
const allDialects: readonly Dialect[] = [...withFinalPolls, 'no final polls'];

test('correct executions are valid, and only those without final polls have unverified messages', () => {
  forAll(allDialects, numRuns, (execution) => {
    const { calls, dialect } = execution;
    const polled = new Set(dialect === 'no final polls' ? calls.flatMap(({ polls }) => polls) : execution.final);
    const unseen = calls.flatMap(({ type, sends }) => (type === 'ok' ? sends : [])).filter((each) => !polled.has(each));
    const { valid, reason } = execution.check();
    expect(valid, reason).toBe(true);
    expect(Number.parseInt(reason ?? '0', 10)).toBe(unseen.length);
  });
});

type Mutation = (execution: Execution, acknowledged: readonly Message[]) => void;

const mutations: readonly (readonly [kind: string, dialects: readonly Dialect[], Mutation])[] = [
  ['inconsistent-offsets', allDialects, (e, all) => e.add({ sends: [{ ...e.pick(all), value: -1 }] })],
  ['duplicate', allDialects, (e, all) => e.add({ polls: [{ ...e.pick(all), offset: 900 }] })],
  ['unexpected', allDialects, (e) => e.add({ polls: [e.message()] })],
  [
    'G1a',
    withFinalPolls,
    (e, all) => {
      const message = e.pick(all);
      e.calls.find(({ sends }) => sends.includes(message))!.type = 'fail';
    },
  ],
  [
    'precommitted-read',
    allDialects,
    (e) => {
      const messages = [e.message()];
      e.add({ sends: messages, polls: messages });
    },
  ],
  ['polled-before-sent', allDialects, (e, all) => e.add({ start: 0.1, end: 0.2, polls: [e.pick(all)] })],
  [
    'G1c',
    allDialects,
    (e) => {
      const ring = Array.from({ length: 2 + e.draw(10) }, () => e.message());
      for (const [i, message] of ring.entries())
        e.add({ start: 900, end: 901, sends: [message], polls: [ring.at(i - 1)!] });
    },
  ],
  [
    'G1c-realtime',
    allDialects,
    (e) => {
      const [early, late] = [e.message(), e.message()];
      e.add({ start: 900, end: 910, sends: [early], polls: [late] });
      e.add({ start: 901, end: 902, polls: [early] });
      e.add({ start: 903, end: 904, sends: [late] });
    },
  ],
  [
    'lost-write',
    withFinalPolls,
    (e, all) => {
      e.hide(all[1]!);
    },
  ],
  ['lost-end', withFinalPolls, (e, all) => e.hide(all.at(-1)!)],
  [
    'lost-beginning',
    ['ftest'],
    (e, [first]) => {
      e.final = e.final.filter(({ key, offset }) => key !== 'a' || offset > first!.offset);
    },
  ],
  ['poll-skip', allDialects, (e, all) => e.add({ polls: [all[0]!] }, { polls: [all[2]!] })],
  ['int-poll-skip', allDialects, (e, all) => e.add({ polls: [all[0]!, all[2]!] })],
  ['nonmonotonic-poll', allDialects, (e, all) => e.add({ polls: [all.at(-1)!] }, { polls: [e.pick(all)] })],
  ['int-nonmonotonic-poll', allDialects, (e, all) => e.add({ polls: [all.at(-1)!, e.pick(all)] })],
  [
    'nonmonotonic-send',
    allDialects,
    (e) => {
      const [first, second] = [e.message('a'), e.message('a')];
      e.add({ sends: [second] }, { sends: [first] });
    },
  ],
  ['int-nonmonotonic-send', allDialects, (e) => e.add({ sends: [e.message('a'), e.message('a')].reverse() })],
];

describe('one mutation of a correct execution', () => {
  test.each(mutations)('is reported as %s', (kind, dialects, mutate) => {
    forAll(dialects, numRuns / 10, (execution) => {
      mutate(execution, execution.acknowledged());
      const verdict = execution.check();
      expect([verdict.valid, verdict.badErrorTypes]).toEqual([false, expect.arrayContaining([kind])]);
    });
  });

  const inconclusive: Readonly<Record<string, Mutation>> = {
    fail: (e) => {
      e.finalType = 'fail';
    },
    'stop before the end': (e, all) => {
      e.hide(all.at(-1)!);
      e.emptyPolls = e.draw(4);
    },
  };
  test.each(Object.entries(inconclusive))('is unknown if the final polls %s', (_, mutate) => {
    forAll(withFinalPolls, numRuns / 10, (execution) => {
      mutate(execution, execution.acknowledged());
      expect(execution.check().valid).toBe('unknown');
    });
  });
});

/** Whether the transactions can commit one at a time, each within its interval and after all whose messages it polled. */
function hasCommitOrder(left: readonly Call[], now = 0): boolean {
  if (left.length === 0) return true;
  return left.some((call) => {
    const time = Math.max(now, call.start);
    const waits = left.some(({ sends }) => sends.some((message) => call.polls.includes(message)));
    return (
      !waits &&
      time < call.end &&
      hasCommitOrder(
        left.filter((other) => other !== call),
        time,
      )
    );
  });
}

test('dependencies between transactions are valid exactly if some commit order explains them', () => {
  const transaction = fc.record({
    start: fc.nat(6),
    length: fc.nat(8),
    reads: fc.uniqueArray(fc.nat(4), { maxLength: 2 }),
  });
  const kinds = new Set<string>();
  fc.assert(
    fc.property(fc.noBias(fc.array(transaction, { minLength: 2, maxLength: 5 })), (transactions) => {
      const messages = transactions.map((_, i) => ({ key: `k${i}`, offset: 0, value: i }));
      const calls = transactions.map(({ start, length, reads }, process): Call => {
        const polls = reads.flatMap((other) => (other === process ? [] : (messages[other] ?? [])));
        return { process, type: 'ok', start, end: start + length + 0.5, polls, sends: [messages[process]!] };
      });
      const verdict = check(calls, 'no final polls');
      expect(verdict.valid).toBe(hasCommitOrder(calls));
      kinds.add(verdict.badErrorTypes[0] ?? 'none');
    }),
    { numRuns },
  );
  expect([...kinds]).toEqual(expect.arrayContaining(['none', 'G1c', 'polled-before-sent']));
});
