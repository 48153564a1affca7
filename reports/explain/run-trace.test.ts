import { describe, expect, test } from 'vitest';
import { checkLinearizable } from '../../checkers/linearizable/linearizable.ts';
import { register } from '../../checkers/models/register.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { causalPastOf } from './causal-past.ts';
import { traceOfRun } from './run-trace.ts';
import { readSpans } from './spans.ts';
import { describeStates } from './state-table.ts';
import { StepLog } from './step-log.ts';

type Line = Omit<Op, 'index'>;

const nodeIds = ['n1', 'n2', 'n3'];

/** Returns the entries of an op that takes one millisecond. */
const op = (ms: number, f: string, key: number, input: Value, output = input, end: Partial<Line> = {}): Line[] => [
  { time: ms * 1e6, process: 0, node: 'n1', type: 'invoke', f, key, value: input },
  { time: (ms + 1) * 1e6, process: 0, node: 'n1', type: 'ok', f, key, value: output, ...end },
];

const nemesis = (ns: number, f: string, value: Value): Line[] =>
  [0, 1].map((later) => ({ time: ns + later, process: 'nemesis', type: 'info', f, value }));

const fault = (ms: number, f: string, nodes?: string[]): Line[] => nemesis(ms * 1e6, f, { f, nodes } as never);

const change = (ms: number, role: string) => ({
  time: ms * 1e6,
  node: 'n1',
  role,
  term: 0,
  primary: role === 'keeper',
});

/** Records the lines and the changes in order of time. A change follows the lines of its millisecond's fault. */
function traceOf(lines: readonly Line[][], changes: readonly NodeChange[] = [], eventsMax = 40) {
  const ops = lines.flat().sort((a, b) => a.time - b.time);
  const history = History.from(ops.map((line, index) => ({ index, ...line })));
  const log = new StepLog();
  const journal = log.wrapJournal(unrecorded);
  const pending = [...changes];
  for (const op of history.ops()) {
    while (pending[0] !== undefined && pending[0].time < op.time) journal.nodeChanged(pending.shift());
    journal.record(op);
  }
  const results = { checkers: { linearizable: checkLinearizable(history, { model: register() }) } };
  const past = causalPastOf(results, history, log.entries);
  return traceOfRun({ history, log: log.entries, past, nodeIds }, eventsMax);
}

test('lists causes before their effects and ends at the violation', () => {
  const lines = [op(1, 'write', 3, 7), fault(5, 'kill', ['n1']), fault(8, 'start', ['n1']), op(9, 'read', 3, null)];
  const changes = [change(0, 'keeper'), change(5, 'down'), change(8, 'keeper')];
  expect(traceOf([...lines, op(20, 'read', 4, null), fault(30, 'kill', ['n2'])], changes).lines).toEqual([
    '0.000 s  n1 starts as keeper.',
    '0.001 s  Process 0 → n1: write 7 on key 3. It returns ok.',
    '0.005 s  Fault: kill n1.',
    '0.005 s  n1 crashes.',
    '0.008 s  n1 restarts.',
    '0.008 s  n1 becomes keeper.',
    '0.009 s  Process 0 → n1: read of key 3. It returns nil.',
  ]);
});

test('leaves out the probes of recovery, unless they are evidence', () => {
  const lines = [
    op(1, 'write', 3, 7),
    nemesis(8e6, 'phase', 'heal'),
    op(9, 'read', 3, null, 7),
    op(12, 'read', 3, null),
  ];
  expect(traceOf(lines).lines.map((line) => line.slice(0, 5))).toEqual(['0.001', '0.012']);
});

test('names each key of a transaction and the values read', () => {
  const [append, read] = [['append', 1, 6], (value: Value): Value => ['r', 2, value]] as const;
  const lines = op(1, 'txn', 0, [append, read(null)], [append, read([5])]).map(({ key: _, ...line }) => line);
  const history = History.from(lines.map((line, index) => ({ index, ...line })));
  const past = causalPastOf({ checkers: {} }, history, []);
  expect(traceOfRun({ history, log: [], past, nodeIds }, 40).lines).toEqual([
    '0.001 s  Process 0 → n1: txn (append 6 on key 1, read of key 2). It returns [5] for key 2.',
  ]);
});

test('keeps the faults, the terms, and the evidence of a long run, and counts the rest', () => {
  const others = Array.from({ length: 200 }, (_, i) => op(10 + 2 * i, 'read', 3 + (i % 2), null, i % 2 ? null : 7));
  const terms = [1, 2, 3].map((term) => ({ ...change(10 * term, 'candidate'), term }));
  const all = [op(1, 'write', 3, 7), fault(5, 'pause', ['n2']), ...others, op(500, 'read', 3, null)];
  const { lines, omitted } = traceOf(all, terms, 20);
  expect(lines).toEqual(expect.arrayContaining(['0.005 s  Fault: pause n2.', expect.stringMatching(/Terms 1 to 3/)]));
  expect(lines.length).toBeLessThanOrEqual(20);
  expect(lines.at(-1)).toMatch(/^0\.500 s .*read of key 3.*nil/);
  expect(omitted).toBeGreaterThan(360);
});

describe('the steps of nodes', () => {
  /** Returns a log, and a function that lets a node handle a message and send others. */
  function cluster() {
    const log = new StepLog();
    const journal = log.wrapJournal(unrecorded);
    let atNs = 0;
    const step = (node, message, sends = [], state = {}, effects = []) => {
      const event = message ? { type: 'message', nowMs: 0, message } : { type: 'timer', nowMs: 0, name: 'tick' };
      const sent = sends.map(([dest, type]) => ({ src: node, dest, body: { type } }));
      const all = [...effects, ...sent.map(({ dest, body }) => ({ type: 'send', to: dest, body }))];
      atNs += 1e6;
      log.stepped(atNs, node, event, all, { role: 'peer', primary: false, term: 1, ...state });
      for (const each of sent) log.left(atNs, each);
      return sent;
    };
    for (const node of nodeIds) step(node);
    const finish = (node, reason) => {
      const broken = { name: 'rule', node, time: atNs, reason };
      journal.invariantBroken(broken);
      const history = History.from([]);
      const results = { checkers: { invariants: { valid: false } }, brokenInvariants: [broken] };
      const past = causalPastOf(results, history, log.entries);
      const { lines } = traceOfRun({ history, log: log.entries, past, nodeIds }, 40);
      return { text: lines.join('\n'), states: describeStates(log.entries, past).join('\n') };
    };
    return { log, journal, step, finish };
  }

  test('shows only the causal past, and marks duplicates and messages of earlier terms', () => {
    const { step, finish } = cluster();
    const [ask, aside] = step('n1', undefined, [
      ['n2', 'ask'],
      ['n3', 'aside'],
    ]);
    step('n3', aside);
    step('n2', ask, [], { term: 2, count: 1 });
    step('n2', ask, [], { term: 2, count: 2 });
    const { text } = finish('n2', 'n2 counted more than n1 asked for');
    expect(text).not.toContain('n3 receives');
    expect(text).toContain('send ask to n2; send aside to n3\n');
    expect(text).toMatch(/n2 receives ask from n1 \(a duplicate, sent at 0\.004 s in term 1\)\n +count 1 → 2\n.*rule/);
  });

  test('says which messages had not arrived', () => {
    const { step, finish } = cluster();
    const [ask] = step('n1', undefined, [
      ['n2', 'ask'],
      ['n3', 'ask'],
    ]);
    step('n2', ask);
    expect(finish('n2', 'n2 is wrong').text).toContain('send ask to n2 and n3 (not received by n3)');
  });

  test('counts the messages to one node that had not arrived', () => {
    const { step, finish } = cluster();
    const [first] = step('n1', undefined, [
      ['n2', 'ask'],
      ['n2', 'ask'],
      ['n3', 'ask'],
      ['c1', 'ask'],
    ]);
    step('n2', first);
    step('n2', first);
    expect(finish('n2', 'n2 is wrong').text).toContain(
      'send ask to n2 and n3 (1 of 2 not received by n2; not received by n3)',
    );
  });

  test('attributes a body that two steps send to each of them in turn', () => {
    const { log, step, finish } = cluster();
    const body = { type: 'ask' };
    for (const count of [1, 2]) step('n1', undefined, [], { count }, [{ type: 'send', to: 'n2', body }]);
    const message = { src: 'n1', dest: 'n2', body };
    log.left(5e6, message);
    step('n2', message);
    expect(finish('n2', 'n1 and n2 differ').text).toMatch(/send ask to n2\n.*send ask to n2 \(not received\)/s);
  });

  test('says when a message arrived if that was after the heal', () => {
    const { log, journal, step } = cluster();
    const [ask] = step('n1', undefined, [['n2', 'ask']]);
    const history = History.from(nemesis(4e6, 'phase', 'heal').map((line, index) => ({ index, ...line })));
    for (const line of history.ops()) journal.record(line);
    step('n2', ask);
    const past = causalPastOf({ checkers: {} }, history, log.entries);
    const { lines } = traceOfRun({ history, log: log.entries, past, nodeIds }, 40);
    expect(lines.join('\n')).toContain('send ask to n2 (not received until 0.005 s)');
  });

  test('follows the reply that the client accepted, not the last one', () => {
    const { log, journal, step } = cluster();
    const history = History.from(op(4, 'read', 3, null, 7).map((line, index) => ({ index, ...line })));
    const replies = [7, 8].map((value) => ({
      type: 'send',
      to: 'c1',
      body: { type: 'read_ok', in_reply_to: 1, value },
    }));
    journal.record(history.op(0));
    step('n1', undefined, [], {}, [replies[0]]);
    step('n2', undefined, [], {}, [replies[1]]);
    log.answered(5e6, 0, replies[0].body);
    journal.record(history.op(1));
    const results = { checkers: { linearizable: checkLinearizable(history, { model: register() }) } };
    expect(causalPastOf(results, history, log.entries).anchors.map(({ node }) => node)).toEqual(['n1']);
  });

  test('shortens long lists before it drops a field, and shows everything at a larger scale', () => {
    const { log, step } = cluster();
    const [ask] = step('n1', undefined, [['n2', 'ask']]);
    Object.assign(ask.body, { entries: Array.from({ length: 100 }, (_, i) => ({ term: i })), commit: 7 });
    step('n2', ask);
    const history = History.from([]);
    const run = { history, log: log.entries, past: causalPastOf({ checkers: {} }, history, log.entries), nodeIds };
    expect(traceOfRun(run, 40).lines.at(-1)).toContain('…], commit: 7}');
    expect(traceOfRun(run, 40, 50).lines.at(-1)).toContain('{term: 99}], commit: 7}');
  });

  test('lists the writes that a crash lost, and no others', () => {
    const { log, journal, step, finish } = cluster();
    const [kept, lost] = ['kept', 'lost'].map((key) => ({ type: 'put', key, value: 1 }));
    step('n1', undefined, [], {}, [kept, lost]);
    log.stored(4e6, 'n1', kept);
    journal.nodeChanged(change(5, 'down'));
    expect(finish('n1', 'n1 forgot').text).toContain('n1 crashes. These writes were not durable: put lost 1.');
  });

  test('lists only the lost entries of a torn append', () => {
    const { log, journal, step, finish } = cluster();
    const append = { type: 'append', log: 'wal', entries: [7, 8, 9] };
    step('n1', undefined, [], {}, [append]);
    log.stored(4e6, 'n1', { ...append, entries: [7] });
    journal.nodeChanged(change(5, 'down'));
    expect(finish('n1', 'n1 forgot').text).toContain('not durable: append to wal [8, 9].');
  });

  test('shows the difference between states with the same progress', () => {
    const { step, finish } = cluster();
    const applied = (digest, x) => ({ progress: 4, digest, appliedState: () => ({ x, same: 1 }) });
    step('n1', undefined, [], applied(1, 'old'));
    step('n1', undefined, [], { ...applied(3, 'later'), progress: 5 });
    step('n2', undefined, [], applied(2, 'new'));
    const { states } = finish('n2', 'n1 and n2 differ');
    expect(states).toMatch(/applied\.x +old +new$/);
    expect(states).not.toContain('same');
  });

  test('survives descriptions with cycles, large collections, and getters that throw', () => {
    const { step, finish } = cluster();
    const inner = {
      many: new Set(Array(100).keys()),
      get broken() {
        throw new Error('not yet');
      },
    };
    inner.self = inner;
    const outer = Object.defineProperty({ inner }, 'text', { value: '\x1b[2J', enumerable: true });
    step('n1', undefined, [], { many: inner.many, list: [outer] });
    const { text } = finish('n1', 'n1 is odd');
    expect(text).toContain('many = 100 items');
    expect(text).not.toContain('\x1b');
  });
});

test('keeps the lost write of the evidence, however many others follow it', () => {
  const ops = op(1, 'add', 0, 1).map((line, index) => ({ index, ...line }));
  const file = (text, ms, fields) => ({ kind: 'file', from: 'n1', text, sentNs: ms * 1e6, ...fields });
  const programSteps = [
    file('rename /first', 1.5, { op: 0, isLost: true }),
    ...Array.from({ length: 20 }, (_, i) => file(`write /kept-${i}`, 1.51 + i / 100)),
    ...Array.from({ length: 5 }, (_, i) => file(`rename /later-${i}`, 1.9 + i / 100, { isLost: true })),
  ];
  const history = History.from(ops);
  const past = { ...causalPastOf({ checkers: {}, brokenInvariants: [] }, history, []), ops: readSpans(history) };
  const earlier = Array.from({ length: 20 }, (_, i) => file(`write /earlier-${i}`, 1.1 + i / 100));
  const run = { history, log: [], past, nodeIds, programSteps: [...earlier, ...programSteps] };
  expect(traceOfRun(run, 8).lines.join('\n')).toContain('rename /first');
});
