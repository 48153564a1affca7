import { describe, expect, test } from 'vitest';
import { durable } from '../../checkers/properties/durable.ts';
import { totalQueue } from '../../checkers/properties/total-queue.ts';
import { History } from '../../history/history.ts';
import { conclude, GapTally } from './gaps.ts';
import { gapsOfRun } from './run-gaps.ts';

const nodeIds = ['n1', 'n2'];
const nemesis = (f, value) => ['invoke', 'info'].map(() => ({ process: 'nemesis', type: 'info', f, value }));
const finalReads = nemesis('phase', 'final-reads').slice(1);
const kill = nemesis('kill', { f: 'kill', nodes: ['n2'] });

function call(node, f, argument, type, { value = argument, error } = {}) {
  const op = { node, f, ...(['read', 'write'].includes(f) && { key: 1 }) };
  return [
    { ...op, type: 'invoke', value: argument },
    { ...op, type, value, ...(error && { error }) },
  ];
}

const connected = { contacts: { withPeers: nodeIds, withClients: nodeIds } };
const write = call('n1', 'write', 5, 'ok');
const read = (node, value) => call(node, 'read', null, 'ok', { value });
const failedRead = (node, error, value = null) => call(node, 'read', null, 'fail', { error, value });

function gapsOf(
  steps,
  {
    withRefusals = false,
    checker = durable,
    execution = connected,
    spec = {},
    skippedChecks = [],
    system = { clusterFile: 'ftest.cluster.yaml' },
  } = {},
) {
  const ops = steps.flatMap((step, process) => step.map((op) => ({ process, ...op })));
  const history = History.from(ops.map((op, index) => ({ ...op, index, time: index * 1e7 })));
  const test = { system: { kind: 'server', ...system }, spec, nodeIds, checkers: [checker] };
  const checkers = { [checker.name]: checker.check(history) };
  expect(checkers[checker.name].valid).toBe(true);
  const gaps = gapsOfRun({ test, history, execution, checkers, skippedChecks });
  return gaps.filter(({ code }) => withRefusals || !['presumed-refusal', 'unread-node'].includes(code));
}

const outcomesOf = (...args) => gapsOf(...args).map(({ code, preventsPass = false }) => [code, preventsPass]);

test.each([
  [5, false],
  [6, true],
  [null, true],
])('a discarded read of %s after a write of 5 prevents a pass: %s', (value, preventsPass) => {
  const discarded = failedRead('n2', 'unexpected reply: HTTP 200: odd', value);
  const steps = [write, finalReads, read('n1', 5), discarded];
  expect(outcomesOf(steps)).toEqual([['unexpected-read', preventsPass]]);
  expect(gapsOf(steps)).toMatchObject([
    { subjects: ['n2'], count: 1, example: expect.stringContaining('"HTTP 200: odd"') },
  ]);
});

test('text in place of a value prevents a pass, unless a write gets the same reply', () => {
  const garbled = failedRead('n2', 'unexpected reply: NOT_LEADER', 'NOT_LEADER');
  const refusedWrite = call('n2', 'write', 6, 'info', { error: 'unexpected reply: NOT_LEADER' });
  const steps = [write, finalReads, read('n1', 5), garbled];
  expect(outcomesOf(steps)).toEqual([['unexpected-read', true]]);
  expect(outcomesOf([refusedWrite, ...steps], { withRefusals: true })).toEqual([
    ['unread-node', false],
    ['presumed-refusal', false],
  ]);
});

test('the example of a gap has no credentials', () => {
  const odd = call('n2', 'write', 6, 'info', { error: 'unexpected reply: {"password":"hunter2-x"}' });
  expect(gapsOf([write, odd, finalReads, read('n1', 5)])[0].example).toContain('{"password":***}');
});

describe('a refused final read', () => {
  const stepsWith = (first, last) => [write, read('n1', 5), first, kill, finalReads, read('n1', 5), ...last];

  test('prevents a pass if every node has served before the faults', () => {
    const steps = stepsWith(read('n2', 5), [failedRead('n2', 'HTTP 500: no data')]);
    expect(outcomesOf(steps)).toEqual([['refused-final-read', true]]);
  });

  test('is not a broken connection, unless there are more of those than clients', () => {
    const steps = stepsWith(read('n2', 5), [failedRead('n2', 'socket hang up')]);
    const execution = { ...connected, thrownErrors: ['socket hang up'] };
    expect(outcomesOf(steps, { execution })).toEqual([]);
    expect(outcomesOf(steps, { execution, spec: { concurrency: 0 } })).toEqual([['refused-final-read', true]]);
  });

  test('only limits the headline if it is declared', () => {
    const [gap] = gapsOf(stepsWith(read('n2', 5), [failedRead('n2', 'refused: HTTP 503')]));
    expect([gap.caveat, gap.preventsPass]).toEqual(['some final reads were refused', undefined]);
  });

  test('prevents a pass if its node serves other keys, and two others have this one', () => {
    const otherKey = read('n2', null).map((op) => ({ ...op, key: 2 }));
    const steps = [kill, write, finalReads, read('n1', 5), otherKey, failedRead('n2', 'HTTP 500: no block')];
    expect(outcomesOf(steps)).toEqual([]);
    expect(outcomesOf([...steps, read('n3', 5)])).toEqual([['refused-final-read', true]]);
  });

  test.each([
    ['followers refuse', failedRead('n2', 'not the leader'), [failedRead('n2', 'not the leader')]],
    ['a later read succeeds', read('n2', 5), [failedRead('n2', 'loading'), read('n2', 5), read('n1', 5)]],
  ])('is not a gap if %s', (_, first, last) => {
    expect(gapsOf(stepsWith(first, last)).map(({ code }) => code)).not.toContain('refused-final-read');
  });
});

test.each([
  [[], true],
  [[kill], false],
])('a missing element that a dequeue may have taken prevents a pass only without faults', (faults, preventsPass) => {
  const steps = [
    ...faults,
    call('n1', 'enqueue', 1, 'ok'),
    call('n1', 'enqueue', 2, 'ok'),
    call('n2', 'dequeue', null, 'info', { error: 'not the leader' }),
    call('n1', 'dequeue', null, 'ok', { value: 1 }),
    call('n1', 'dequeue', null, 'ok'),
  ];
  expect(outcomesOf(steps, { checker: totalQueue() })).toEqual([['excused-loss', preventsPass]]);
});

test.each([
  [{ withPeers: nodeIds, withClients: nodeIds }, [kill], []],
  [{ withPeers: [], withClients: nodeIds }, [kill], [['isolated-node', true]]],
  [{ withPeers: [], withClients: nodeIds }, [], [['isolated-node', false]]],
  [{ withPeers: [], withClients: ['n1'] }, [], [['unreached-node', true]]],
])('a node that serves nothing needs a peer: %j', (contacts, faults, expected) => {
  const steps = [write, failedRead('n2', 'not a member'), ...faults, finalReads, read('n1', 5)];
  expect(outcomesOf(steps, { execution: { contacts } })).toEqual(expected);
});

test.each([
  ['repeats its refusal', 'not the leader', true],
  ['does not reply', 'timeout', false],
])('after a fault, a node that %s excuses no missing element: %s', (_, error, preventsPass) => {
  const steps = [
    kill,
    call('n1', 'enqueue', 1, 'ok'),
    call('n1', 'enqueue', 2, 'ok'),
    call('n2', 'enqueue', 3, 'info', { error: 'not the leader' }),
    call('n2', 'dequeue', null, 'info', { error }),
    call('n1', 'dequeue', null, 'ok', { value: 1 }),
    call('n1', 'dequeue', null, 'ok'),
  ];
  expect(outcomesOf(steps, { checker: totalQueue() })).toEqual([['excused-loss', preventsPass]]);
});

test.each([
  [{}, ['retried-start', false]],
  [{ hasCalledNobody: true }, ['unexplained-start', true]],
])('only a start that has tried to reach a peer can have failed for lack of one: %j', (evidence, expected) => {
  const exits = [{ time: 2, node: 'n2', code: 1, log: ['Error'], retry: { time: 1, isLate: false, ...evidence } }];
  const steps = [write, kill, finalReads, read('n1', 5)];
  expect(outcomesOf(steps, { execution: { ...connected, exits } })).toEqual([expected]);
});

test('outside the simulator, a node that serves nothing limits the headline', () => {
  const steps = [write, failedRead('n2', 'not a member'), kill, finalReads, read('n1', 5)];
  expect(gapsOf(steps, { execution: {} })).toMatchObject([
    { code: 'unconfirmed-node', subjects: ['n2'], caveat: 'some nodes were not seen to take part' },
  ]);
});

test('a declared refusal is counted and quoted', () => {
  const refusal = call('n2', 'write', 6, 'fail', { error: 'refused: HTTP 503' });
  expect(gapsOf([write, refusal, refusal, finalReads, read('n1', 5)])).toMatchObject([
    { code: 'declared-refusal', count: 2, example: expect.stringContaining('"HTTP 503"') },
  ]);
});

test('every kind of target accounts for its skipped checks, and for the scheduled faults that did not fire', () => {
  const faults = ['at 1 s kill n2', 'at 2 s start n2', 'at 3 s kill leader', 'at 4 s pause leader'];
  const options = {
    system: { kind: 'state-machine' },
    spec: { schedule: { faults } },
    skippedChecks: [{ check: 'invariants', reason: 'checked only with --runtime sim' }],
  };
  expect(gapsOf([write, kill, finalReads, read('n1', 5)], options)).toMatchObject([
    { code: 'skipped-check', subjects: ['invariants'] },
    { code: 'fault-not-fired', subjects: ['kill', 'pause'], count: 2, example: '1 of 2 scheduled kill faults fired.' },
  ]);
});

test('only a gap that prevents a pass changes the verdict, and a tally puts it first', () => {
  const gap = { code: 'a', subjects: ['n2'], reason: 'it was odd', remedy: 'Fix it.', count: 2, example: 'first' };
  const checks = { durable: { valid: true } };
  expect(conclude(checks, [gap], 'all kept')).toEqual({ valid: true, checks, headline: 'all kept' });
  expect(conclude(checks, [{ ...gap, caveat: 'n2 was away' }], 'all kept').headline).toBe('all kept, but n2 was away');
  expect(conclude(checks, [{ ...gap, preventsPass: true }], 'all kept')).toMatchObject({
    valid: 'unknown',
    checks: { evidence: { valid: 'unknown' } },
    headline: 'it was odd (n2, 2 times). The first: first. Fix it',
  });
  const failed = conclude({ durable: { valid: false, reason: 'lost' } }, [{ ...gap, preventsPass: true }], 'all kept');
  expect(failed).toMatchObject({ valid: false, headline: 'lost' });
  const tally = new GapTally();
  tally.add(gap, { ...gap, subjects: ['n1'], example: 'second' }, { ...gap, preventsPass: true });
  expect(tally.all).toEqual([
    { ...gap, preventsPass: true },
    { ...gap, subjects: ['n1', 'n2'], count: 4 },
  ]);
});
