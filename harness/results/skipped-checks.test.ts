import { expect, test } from 'vitest';
import { describeSkipped, skippedChecksOf } from './skipped-checks.ts';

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

test.each([
  [undefined, ['digests']],
  [{ comparedDigests: 0 }, ['digests']],
  [{ comparedDigests: 2 }, []],
])('with the convergence %j, a server skips %j', (convergence, skipped) => {
  expect(skippedIn('sim', { kind: 'server', digests() {} }, { checkers: { convergence } })).toEqual(skipped);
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
