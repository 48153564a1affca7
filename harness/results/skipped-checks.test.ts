import { expect, test } from 'vitest';
import { describeSkipped, skippedChecksOf, skipsMore } from './skipped-checks.ts';

const skippedIn = (runtime, system, { execution = {}, checkers = {} } = {}) =>
  skippedChecksOf({ spec: { runtime }, system: { invariants: [], ...system } }, execution, checkers).map(
    ({ check }) => check,
  );

const invariants = [{ name: 'one-leader' }];

test("a state machine's own checks are skipped outside the simulator", () => {
  const system = { kind: 'state-machine', invariants, servesMajority: { afterMs: 1000 } };
  expect(skippedIn('sim', system)).toEqual([]);
  expect(skippedIn('process', system)).toEqual(['invariants', 'servesMajority', 'unfinished']);
  expect(skippedIn('process', { kind: 'state-machine' })).toEqual(['unfinished']);
});

test.each(['server', 'existing-cluster'])('the invariants of the kind %s are always skipped', (kind) => {
  expect(skippedIn('sim', { kind, invariants })).toEqual(['invariants']);
  expect(skippedIn('sim', { kind })).toEqual([]);
});

test.each([
  [undefined, ['raftTerms']],
  [[{ term: 0 }], ['raftTerms']],
  [[{ term: 0 }, { term: 1 }], []],
])('with the polls %j, a server skips %j', (termPolls, skipped) => {
  expect(skippedIn('sim', { kind: 'server', raftTerms: true }, { execution: { termPolls } })).toEqual(skipped);
});

const leftOut = (fields, execution, checkers = {}) =>
  skippedChecksOf(
    { nodeIds: ['n1', 'n2', 'n3'], system: { kind: 'server', invariants: [], ...fields } },
    execution,
    checkers,
  ).flatMap(({ nodes }) => nodes);

test.each([
  ['777', {}, []],
  ['577', {}, ['n1']],
  ['567', {}, ['n1', 'n2', 'n3']],
  ['55777', {}, ['n1', 'n2']],
  ['77', { n3: 'down', n4: 'omitted' }, ['n3', 'n4']],
])('digests at the positions %s, without %j, leave out %j', (positions, withoutDigest, nodes) => {
  const digests = [...positions].map((position, i) => ({ node: `n${i + 1}`, position }));
  expect(leftOut({ digests() {} }, { digests, withoutDigest })).toEqual(nodes);
});

test('a node without a compared final read is named', () => {
  expect(leftOut({}, {}, { convergence: { comparedNodes: ['n1', 'n3'] } })).toEqual(['n2']);
});

test('skipped checks are compared by their names and nodes', () => {
  const without = (...nodes) => [{ check: 'digests', nodes }];
  expect(skipsMore(without('n1'), [{ check: 'raftTerms' }])).toBe(true);
  expect(skipsMore(without('n1'), without('n2'))).toBe(true);
  expect(skipsMore(without('n1'), without('n1', 'n2'))).toBe(false);
});

test('a run that did not start lists no skipped check', () => {
  expect(skippedIn('sim', { kind: 'server', invariants }, { execution: { startFailure: 'exited' } })).toEqual([]);
});

test('checks with the same reason share a phrase', () => {
  const skipped = [
    { check: 'invariants', reason: 'a' },
    { check: 'digests', reason: 'b' },
    { check: 'unfinished', reason: 'a' },
  ];
  expect(describeSkipped(skipped)).toEqual(['invariants, unfinished (a)', 'digests (b)']);
  expect(describeSkipped()).toEqual([]);
});
