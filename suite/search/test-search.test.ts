/** Tests the decisions about a test on scripted outcomes. */
import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { placeNameOf } from '../../harness/recording/code-places.ts';
import { stalledMsOf } from '../model/test-run.ts';
import { verdictOfSuite } from '../model/verdict.ts';
import { searchAround } from './recheck.ts';
import { shrinkFailure } from './shrink-failure.ts';
import { TestSearch } from './test-search.ts';
import { resultOf } from './test-status.ts';

const placeAt = (name, line = 1) => ({ function: name, file: 'a.go', line, position: 'before a select' });
const settings = { seed: 1, dayMs: 0, delayMsMax: 32, runsMax: 60, batchMax: 8 };
const failed = { ending: 'failed', reason: 'exited with code 1' };

/** `decide` returns the fields in which a run differs from one that passes. */
function scripted(
  decide,
  places = ['read', 'write', 'close'].map((name) => placeAt(name)),
  runsMax = settings.runsMax,
) {
  const runs = [];
  const reached = places.map((place) => ({ place, timesNs: [1, 2, 3] }));
  const perform = async (run) => {
    runs.push(run);
    const passing = {
      ending: 'passed',
      reason: '',
      symptom: '',
      output: '',
      simulatedMs: 5,
      calls: 300,
      threads: [],
      unmodelled: [],
    };
    const census = run.takesCensus && { census: { places: reached, withoutPlaces: {} } };
    return { ...passing, hits: run.stalls.map(({ count }) => count), digest: `${run.seed}`, ...census, ...decide(run) };
  };
  return { runs, perform, search: new TestSearch({ program: '.', name: 'Test' }, { ...settings, runsMax }, perform) };
}

async function resultFor(decide, nativeCodes = []) {
  const { search, perform, runs } = scripted(decide);
  await search.search();
  const searched = [...runs];
  const result = await resultOf(search, {
    shrink: (failure) => shrinkFailure(failure, perform, perform),
    withThreads: ({ run }) => perform(run),
    runNatively: async () => nativeCodes.shift(),
  });
  return { ...result, searched };
}

const stalledAt = ({ stalls }, name, visit) =>
  stalledMsOf(
    stalls
      .filter(({ place, skip, count }) => place.function === name && visit >= skip && visit < skip + count)
      .map((stall) => ({ ...stall, count: 1 })),
  );

test('a test that never fails passes, and no run stalls for longer than the limit', async () => {
  const { searched, ...result } = await resultFor(() => ({}));
  expect(result).toMatchObject({ status: 'passed', runs: 60, places: 3 });
  expect(Math.max(...searched.map(({ stalls }) => stalledMsOf(stalls)))).toBe(32);
});

test('a race shrinks to its one visit and the shortest stall, which other seeds confirm', async () => {
  const { findings } = await resultFor((run) => stalledAt(run, 'write', 1) > 0 && failed);
  expect(findings).toMatchObject([
    {
      needs: 'order',
      variation: { stalls: [{ place: placeAt('write'), skip: 1, count: 1, timeMs: 0.125 }], delays: {} },
      evidence: { with: { failures: 10 }, without: { failures: 0 } },
      repeatsExactly: true,
    },
  ]);
});

test.each([
  ['a long stall', (run) => stalledAt(run, 'read', 0) >= 3],
  ['one stall of half a millisecond', (run) => stalledAt(run, 'read', 0) >= 0.5],
  ['many short stalls', ({ stalls }) => stalledMsOf(stalls) >= 1.5],
  ['a slow disk', ({ delays }) => delays.diskMs >= 0.5],
])('a failure that needs %s is not called a race', async (_, fails) => {
  expect((await resultFor((run) => fails(run) && failed)).findings).toMatchObject([{ needs: 'delay' }]);
});

test('a failure behind several stalls is found, because a place keeps the stalls that led to it', async () => {
  const usual = Array.from({ length: 20 }, (_, index) => placeAt(`usual${index}`));
  const chain = ['usual7', 'second', 'third', 'fourth'];
  const { search } = scripted(
    (run) => {
      const stalled = run.stalls.map(({ place }) => place.function);
      const depth = chain.findIndex((name) => !stalled.includes(name));
      if (depth === -1) return failed;
      const places = [...usual, ...chain.slice(1, depth + 1).map((name) => placeAt(name))];
      return run.takesCensus && { census: { places: places.map((place) => ({ place, timesNs: [1] })) } };
    },
    [],
    400,
  );
  await search.search();
  expect(search.failures[0].run.stalls.map(({ place }) => place.function)).toEqual(expect.arrayContaining(chain));
});

test('only a test with few visits of places takes a census in every run', async () => {
  const censusesOf = async (count) => {
    const { search, runs } = scripted(
      () => ({}),
      Array.from({ length: count }, (_, line) => placeAt('read', line)),
    );
    await search.search();
    return runs.filter(({ takesCensus }) => takesCensus).length;
  };
  expect([await censusesOf(3), await censusesOf(300)]).toEqual([60, 3]);
});

test('a failure that depends only on the seed blames no stall', async () => {
  const { findings } = await resultFor(({ seed }) => seed % 7 === 0 && failed);
  expect(findings).toMatchObject([{ needs: 'seed', variation: { stalls: [] } }]);
});

test('a failure that does not repeat says so', async () => {
  let count = 0;
  const { findings } = await resultFor((run) => stalledAt(run, 'write', 0) > 0 && { ...failed, digest: `${count++}` });
  expect(findings).toMatchObject([{ repeatsExactly: false }]);
});

test.each([
  ['always-fails', [1, 1, 1]],
  ['not-reached', [null]],
  ['fails-only-in-simulator', [0]],
  ['not-reached', [undefined]],
])('a test that never passes is %s if Linux gives %j', async (status, codes) => {
  expect(await resultFor(() => failed, codes)).toMatchObject({ status, findings: [] });
});

test('a test that never passes in the simulator is flaky if it both fails and passes on Linux', async () => {
  expect(await resultFor(() => failed, [1, 0])).toMatchObject({ status: 'flaky', findings: [{ needs: 'seed' }] });
});

test('a test that always deadlocks always fails if it does not end on Linux either', async () => {
  expect(await resultFor(() => ({ ending: 'deadlock' }), [null])).toMatchObject({ status: 'always-fails' });
});

test('a slow test whose first run hangs keeps its time, and a first failure is not blamed on the environment', async () => {
  let count = 0;
  const hanging = await resultFor(({ limitMs }) =>
    count++ === 0 || limitMs < 90_000 ? { ending: 'hang' } : { simulatedMs: 90_000 },
  );
  expect(hanging).toMatchObject({ status: 'flaky', failures: 1 });
  count = 0;
  const { status, searched } = await resultFor(() => count++ === 0 && failed);
  expect([status, searched.some(({ inheritsEnvironment }) => inheritsEnvironment)]).toEqual(['flaky', false]);
});

test('a few passing runs are no verdict', async () => {
  const { perform, runs } = scripted(() => ({}));
  const search = new TestSearch({ program: '.', name: 'Test' }, settings, async (run) =>
    runs.length < 2 ? perform(run) : undefined,
  );
  await search.search();
  expect(await resultOf(search, {})).toMatchObject({ status: 'not-reached', runs: 2 });
});

test('a failure is not a finding if only failing runs used something that is not modelled', async () => {
  const unmodelled = [{ node: 'test', process: 'app', feature: 'the socket option X', error: 'EINVAL' }];
  const fails = (run) => stalledAt(run, 'close', 0) > 0;
  expect(await resultFor((run) => fails(run) && { ...failed, unmodelled })).toMatchObject({
    status: 'fails-only-in-simulator',
    reason: mentioning('the socket option X'),
  });
  expect(await resultFor((run) => ({ ...(fails(run) && failed), unmodelled }))).toMatchObject({ status: 'flaky' });
});

test('a test with an aborted run has not passed', async () => {
  const aborted = { ending: 'aborted', reason: 'made the system call msgget' };
  expect(await resultFor(({ seed }) => seed % 9 === 0 && aborted)).toMatchObject({ status: 'unsupported' });
});

test('a test keeps the environment and the yield points that it needs', async () => {
  const { searched, status } = await resultFor(({ inheritsEnvironment, yieldAt }) =>
    yieldAt === undefined ? { ending: 'aborted', yieldAt: ['0x10'] } : !inheritsEnvironment && { ending: 'skipped' },
  );
  expect([status, searched.at(-1)]).toMatchObject(['passed', { inheritsEnvironment: true, yieldAt: ['0x10'] }]);
});

test('a test without a finished run is not reached, which makes the suite unknown', async () => {
  const result = await resultOf(new TestSearch({ program: '.', name: 'Test' }, settings, async () => undefined), {});
  expect(result.status).toBe('not-reached');
  expect(verdictOfSuite([result, { status: 'passed' }], []).valid).toBe('unknown');
  expect(verdictOfSuite([{ status: 'skipped' }], []).valid).toBe('unknown');
  expect(verdictOfSuite([{ status: 'passed' }], ['a package did not build']).valid).toBe('unknown');
  expect(verdictOfSuite([{ status: 'passed' }, { status: 'skipped' }], []).valid).toBe(true);
});

test('a stored stall moves to the nearest place of its function, and a function that has gone is named', async () => {
  const stalls = ['write', 'removed'].map((name) => ({ place: placeAt(name, 10), skip: 2, count: 1, timeMs: 0.125 }));
  const fails = (run) => run.stalls.some(({ place, skip }) => place.line === 14 && skip === 2);
  const { search } = scripted((run) => fails(run) && failed, [placeAt('write', 3), placeAt('write', 14)]);
  expect(await searchAround(search, { seed: 1, stalls, delays: {} }, { dayMs: 0 })).toEqual(['removed']);
  expect(search.all).toEqual({ runs: 2, failures: 1 });
});

test('an inlined lambda has its counterpart only in its own file', async () => {
  const lambdaIn = (file) => ({ ...placeAt('operator()'), file });
  const stalls = [{ place: lambdaIn('queue.cc'), skip: 0, count: 1, timeMs: 0.125 }];
  const missingWith = (file) =>
    searchAround(scripted(() => ({}), [lambdaIn(file)]).search, { seed: 1, stalls, delays: {} }, { dayMs: 0 });
  expect([await missingWith('queue.cc'), await missingWith('pool.cc')]).toEqual([[], ['operator()']]);
});

test('the visit that ends a stored stall moves too, and is named if its function has gone', async () => {
  const until = { place: placeAt('close', 10), skip: 0 };
  const variation = { seed: 1, stalls: [{ place: placeAt('write'), until, skip: 0, count: 1, timeMs: 8 }], delays: {} };
  const fails = ({ stalls }) => stalls[0]?.until?.place.line === 14 && failed;
  const { search } = scripted(fails, [placeAt('write'), placeAt('close', 14)]);
  expect([await searchAround(search, variation, { dayMs: 0 }), search.all.failures]).toEqual([[], 1]);
  expect(await searchAround(scripted(fails, [placeAt('write')]).search, variation, { dayMs: 0 })).toEqual(['close']);
});

test('an overlap that other seeds do not confirm gives way to a long stall that they do', async () => {
  const timesNs = { write: [0], close: [4e6] };
  const census = { places: Object.entries(timesNs).map(([name, timesNs]) => ({ place: placeAt(name), timesNs })) };
  const seedsOfOverlaps = [];
  const { findings, searched } = await resultFor((run) => {
    const isOverlap = run.stalls.some(({ until }) => until);
    if (isOverlap) seedsOfOverlaps.push(run.seed);
    const isLong = run.stalls.some(({ place, timeMs }) => place.function === 'close' && timeMs >= 2);
    const fails = isOverlap ? run.seed === seedsOfOverlaps[0] : isLong;
    return { ...(run.takesCensus && { census }), ...(fails && failed) };
  });
  expect(searched.map(({ seed }) => seed)).toContain(seedsOfOverlaps[0]);
  expect(findings).toMatchObject([{ variation: { stalls: [{ place: placeAt('close'), timeMs: 2 }] } }]);
});

test.each([
  ['moves to the last visit during the stall', ['unlock'], { until: { place: placeAt('unlock') } }],
  ['gives way to times if there is no such visit', [], { afterMs: 2, timeMs: expect.any(Number) }],
])('an until that waits for the stalled thread %s', async (_, during, expected) => {
  const { perform } = scripted(({ stalls: [stall] }) => {
    const hasVisit = stall?.until?.place.function === 'unlock';
    const periods = { [placeNameOf(placeAt('write'))]: { armedMs: 2, fromMs: 3, toMs: 10, hasVisit } };
    const census = { places: during.map((name) => ({ place: placeAt(name), timesNs: [9e6] })) };
    return stall && { ...failed, census, ...(stall.until && { periods }) };
  });
  const until = { place: placeAt('join'), skip: 0 };
  const run = { seed: 1, stalls: [{ place: placeAt('write'), until, skip: 0, count: 1, timeMs: 8 }], delays: {} };
  const { variation } = await shrinkFailure({ run, outcome: await perform(run) }, perform, perform);
  expect(variation.stalls).toMatchObject([expected]);
  expect('until' in variation.stalls[0]).toBe('until' in expected);
});
