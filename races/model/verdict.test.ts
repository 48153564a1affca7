import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { hasFullyPassed, isFailing, namesRequests, verdictOfRaces } from './verdict.ts';

const allTested = {
  pairs: 10,
  pairsTested: 10,
  pairsNotTested: 0,
  pairsLeftOut: 0,
  distinctRequests: 10,
  requestsRaced: 10,
};

/** By default, all ten pairs have passed. */
const verdictOf = (counts = {}, fields = {}) =>
  verdictOfRaces({
    counts: { ...allTested, ...counts },
    findings: [],
    accepted: [],
    newlyAccepted: 0,
    problems: [],
    gaps: [],
    interrupted: false,
    hasExplicitLimit: false,
    ...fields,
  });

const withGaps = (...codes) => ({ gaps: codes.map((code) => ({ code })) });
const unknown = (...values) => ({ valid: 'unknown', reason: mentioning(...values) });

test('a failing finding makes a search invalid, however little it has tested', () => {
  const fields = { findings: [{ fails: false }, { fails: true }], interrupted: true, problems: ['failed'] };
  expect(verdictOf({ pairsTested: 0 }, fields)).toEqual({ valid: false, reason: '2 findings' });
});

describe('a search is unknown', () => {
  test('if it was interrupted', () => {
    expect(verdictOf({}, { interrupted: true, problems: ['failed'] })).toEqual(unknown('interrupted'));
  });

  test.for(['a.har failed', 'a.har failed.', 'a.har failed:\nthe output'])('if it has the problem %j', (problem) => {
    expect(verdictOf({}, { problems: [problem, 'another'] })).toEqual({ valid: 'unknown', reason: 'a.har failed' });
  });

  test.for([
    ['could be tested', 0, []],
    ['time limit', 1, ['time-limit']],
    ['time limit', 1, ['time-limit', 'stage-limit']],
    ['--stages', 1, ['stage-limit', 'ignored']],
  ])('if it has tested no pair, whatever the floor: %s', ([reason, pairsLeftOut, codes]) => {
    expect(verdictOf({ pairsTested: 0, pairsLeftOut }, { minTested: 0, ...withGaps(...codes) })).toEqual(
      unknown(reason),
    );
  });

  test('if fewer than half of the harvested routes replay', () => {
    expect(verdictOf({ routesHarvested: 101, routesReplayed: 50 })).toEqual(unknown('50 of 101'));
    expect(verdictOf({ routesHarvested: 100, routesReplayed: 50 }).valid).toBe(true);
  });

  test('if more than half of the attempted pairs could not be tested', () => {
    expect(verdictOf({ pairsTested: 4, pairsNotTested: 5 }, { hasExplicitLimit: true })).toEqual(unknown('5 of 9'));
    expect(verdictOf({ pairsTested: 5, pairsNotTested: 5 }).valid).toBe(true);
  });

  const mostlyUnraced = { pairsTested: 9, pairsLeftOut: 1, requestsRaced: 4 };

  test('if a default limit leaves more than half of the requests without a race', () => {
    expect(verdictOf(mostlyUnraced)).toEqual(unknown('time limit', '6 of 10', '--for'));
    expect(verdictOf(mostlyUnraced, { gaps: undefined })).toEqual(unknown('--for'));
    expect(verdictOf(mostlyUnraced, withGaps('ignored'))).toEqual(unknown('--for'));
    expect(verdictOf(mostlyUnraced, withGaps('stage-limit'))).toEqual(unknown('stage limit', '--stages'));
    expect(verdictOf({ ...mostlyUnraced, requestsRaced: 5 }).valid).toBe(true);
    expect(verdictOf({ ...mostlyUnraced, pairsLeftOut: 0 }).valid).toBe(true);
    expect(verdictOf(mostlyUnraced, { hasExplicitLimit: true }).valid).toBe(true);
  });

  test("if it misses the team's floor, which replaces the default ones", () => {
    expect(verdictOf({ pairs: 3, pairsTested: 2 }, { minTested: 67 })).toEqual(unknown('2 of 3 pairs', '66%', 67));
    const poor = { ...mostlyUnraced, pairsTested: 1, pairsNotTested: 8, routesHarvested: 9, routesReplayed: 1 };
    expect([0, 10, 11].map((minTested) => verdictOf(poor, { minTested }).valid)).toEqual([true, true, 'unknown']);
  });
});

test('the reason of a valid search states its findings and its caveats', () => {
  const findings = [{ fails: false }];
  const failedTest = withGaps('ignored', 'test-failed');
  const verdicts = [
    verdictOf({}, withGaps('ignored')),
    verdictOf({}, { accepted: [{}] }),
    verdictOf({ pairsTested: 9 }),
    verdictOf({ pairsTested: 9 }, failedTest),
    verdictOf({}, { findings, ...failedTest }),
    verdictOf({}, { findings, newlyAccepted: 1, ...failedTest }),
  ];
  expect(verdicts.map(({ valid, reason }) => `${valid}: ${reason}`)).toEqual([
    'true: no finding in 10 pairs',
    'true: no new finding in 10 pairs',
    'true: no finding, but the search tested only 9 of 10 pairs (90%)',
    'true: no finding, but a test failed and the search tested only 9 of 10 pairs (90%)',
    'true: 1 finding in which only the replies differ, but a test failed',
    'true: 1 finding accepted, but a test failed',
  ]);
});

test('differences in the replies fail only a strict search', () => {
  const kinds = ['state', 'crash', 'reply', 'error'];
  expect(kinds.filter((kind) => isFailing(kind))).toEqual(['state', 'crash']);
  expect(kinds.filter((kind) => isFailing(kind, true))).toEqual(kinds);
});

test.for([
  [{ status: 'passed' }, true],
  [{ status: 'accepted' }, true],
  [{ status: 'finding' }, false],
  [{ status: 'left-out' }, false],
  [{ status: 'passed', ordersLeftOut: 1 }, false],
  [{ status: 'accepted', reason: 'two runs differ' }, false],
])('the pair %j has fully passed: %s', ([pair, expected]) => {
  expect(hasFullyPassed({ ordersLeftOut: 0, ...pair })).toBe(expected);
});

test.for([
  [['POST /a', 'POST /b'], ['POST /b', 'POST /a'], true],
  [['POST /b', 'POST /a'], ['POST /a', 'POST /b'], true],
  [['POST /a'], ['POST /a', 'POST /a'], false],
  [['POST /***/a', 'POST /lions/b'], ['POST /:name/b', 'POST /:name/a'], true],
  [['POST /lions/a'], ['POST /:name/b'], false],
  [['POST /users/me'], ['POST /users/:id'], false],
  [['POST /a'], ['POST /a action=pay'], true],
  [['POST /a action=pay'], ['POST /a action=pay'], true],
  [['POST /a action=pay'], ['POST /a action=void'], false],
])('the stored names %j match %j: %s', ([stored, requests, expected]) => {
  expect(namesRequests(stored, requests)).toBe(expected);
});
