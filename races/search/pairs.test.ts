import { expect, test } from 'vitest';
import { Gaps } from '../model/gaps.ts';
import { exactRules } from '../serial/generated-values.ts';
import { PairCheck } from './pair-check.ts';
import { PairChooser } from './pairs.ts';

const write = (site, isAfterReply = false) => ({ site, reads: [], writes: ['a'], commits: true, isAfterReply });

const testWith = (...requests) => ({
  requests: requests.map((fields, index) => ({
    index,
    isWriting: true,
    followsReset: true,
    statements: [],
    values: {},
    changes: [],
    reads: [],
    writes: [],
    rewrites: [],
    ...fields,
  })),
  jobs: [],
  idleTicks: [],
  background: { sites: ['poll'] },
  trials: { test: { spec: {} }, source: { kind: 'command' } },
});

const ranksOf = (...requests) => new PairChooser(false).pairsOf(testWith(...requests)).map(({ rank }) => rank);

test('a request whose statements only have other effects is postponed', () => {
  const requests = ['1a', '1a', '2a', '3b'].map(([signature, codePath]) => ({ signature, codePath }));
  expect(ranksOf(...requests)).toEqual(['twice', 'variant', 'twice']);
});

test('a job cannot overtake a request that has replied', () => {
  expect(ranksOf({ statements: [write('one'), write('two')] })).toEqual(['twice', 'crash', 'job']);
  expect(ranksOf({ statements: [write('one'), write('two', true)] })).toEqual(['twice', 'crash']);
});

test('an order whose hold is not reached counts as missed, and not as tested', async () => {
  const statements = [write('one'), write('two'), write('three')];
  const recorded = testWith({ statements });
  const serial = { prepare() {}, statementsOf: () => statements, perform: () => ({ holdsReached: 0 }) };
  const check = new PairCheck(recorded, new PairChooser(false).pairsOf(recorded)[1], serial);
  await check.runStage('first-writes', () => false);
  expect(check.result).toMatchObject({ status: 'not-tested', orders: 0, ordersMissed: 2 });
});

test.each([
  [true, { status: 'passed' }],
  [false, { status: 'not-tested', code: 'no-overlap', orders: 0 }],
])('a pair is tested only if its requests overlapped: %s', async (hasOverlapped, result) => {
  const statements = [write('one'), write('two')];
  const recorded = { ...testWith({ statements, places: [] }), gaps: new Gaps() };
  const run = {
    holdsReached: 1,
    hasOverlapped,
    statements,
    changes: [],
    replies: [{ kind: 'ok' }, { kind: 'ok' }],
    context: {},
  };
  const serial = {
    prepare() {},
    rules: exactRules,
    statementsOf: () => statements,
    courseOf: () => ({ asFirst: statements, asSecond: statements }),
    perform: () => run,
    inOrder: () => run,
  };
  const check = new PairCheck(recorded, new PairChooser(false).pairsOf(recorded)[0], serial);
  await check.runStage('two-holds', () => false);
  expect(check.result).toMatchObject(result);
});
