import { describe, expect, test } from 'vitest';
import { durable } from '../../checkers/properties/durable.ts';
import { totalQueue } from '../../checkers/properties/total-queue.ts';
import { History } from '../../history/history.ts';
import { GapTally, withEvidence } from './gaps.ts';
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

const write = call('n1', 'write', 5, 'ok');
const read = (node, value) => call(node, 'read', null, 'ok', { value });
const failedRead = (node, error, value = null) => call(node, 'read', null, 'fail', { error, value });

function gapsOf(steps, { checker = durable, execution = {}, system = { clusterFile: 'ftest.cluster.yaml' } } = {}) {
  const ops = steps.flatMap((step, process) => step.map((op) => ({ process, ...op })));
  const history = History.from(ops.map((op, index) => ({ ...op, index, time: index * 1e8 })));
  const test = { system: { kind: 'server', ...system }, nodeIds, checkers: [checker] };
  const checkers = { [checker.name]: checker.check(history) };
  expect(checkers[checker.name].valid).toBe(true);
  return gapsOfRun({ test, history, execution, checkers, skippedChecks: [] });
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

describe('a refused final read', () => {
  const stepsWith = (first, last) => [write, read('n1', 5), first, kill, finalReads, read('n1', 5), ...last];

  test('prevents a pass if every node has served before the faults', () => {
    const steps = stepsWith(read('n2', 5), [failedRead('n2', 'HTTP 500: no data')]);
    expect(outcomesOf(steps)).toEqual([['refused-final-read', true]]);
  });

  test.each([
    ['followers refuse', failedRead('n2', 'not the leader'), [failedRead('n2', 'not the leader')]],
    ['it is declared', read('n2', 5), [failedRead('n2', 'refused: HTTP 503')]],
    ['a later read succeeds', read('n2', 5), [failedRead('n2', 'loading'), read('n2', 5), read('n1', 5)]],
  ])('is not a gap if %s', (_, first, last) => {
    expect(gapsOf(stepsWith(first, last))).toEqual([]);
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

test('only a gap that prevents a pass changes the verdict, and a tally puts it first', () => {
  const gap = { code: 'a', subjects: ['n2'], reason: 'it was odd', remedy: 'Fix it.', count: 2, example: 'first' };
  const checks = { durable: { valid: true } };
  expect(withEvidence(checks, [gap])).toBe(checks);
  expect(withEvidence(checks, [{ ...gap, preventsPass: true }]).evidence.valid).toBe('unknown');
  const tally = new GapTally();
  tally.add(gap, { ...gap, subjects: ['n1'], example: 'second' }, { ...gap, preventsPass: true });
  expect(tally.all).toEqual([
    { ...gap, preventsPass: true },
    { ...gap, subjects: ['n1', 'n2'], count: 4 },
  ]);
});
