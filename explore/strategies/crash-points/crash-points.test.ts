import { expect, test } from 'vitest';
import { createRegistry } from '../../../engine/registry.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { describeSituations } from '../../../reports/terminal/situations-text.ts';
import { spaceOf } from '../../space/settings.ts';
import { SituationRuns } from '../situations/situation-runs.ts';
import { complete, contextOf } from '../testing/context.ts';
import { reportWithFiles } from '../testing/file-operations.ts';
import { CrashPoints } from './crash-points.ts';

const registry = createRegistry();
const base = { ...defaultSpec('etcd', 'register', 1, 3), runtime: 'sim', simulator: 'node' };
const cluster = {
  ...spaceOf(base, new Set(), registry.targets.get('raft'), registry, () => false),
  ...{ nemeses: ['kill'], workloads: ['register'], services: [['register']], triggers: [], tuningParameters: [] },
  ...{ sizes: [3], isReplicated: true, hasPrimaries: false, hasShortRuns: false },
};
const server = { ...cluster, sizes: [1], nemeses: ['kill', 'lose-unfsynced'] };

const at = (...sites) => sites.map((site, index) => ({ site, after: sites[index - 1] }));
const withoutRecovery = (operations) => (crashed) => (crashed.length === 0 ? operations : []);

/** Makes one survey, and then its crashes, unless `surveys` is higher. */
function search(space, operationsAfter, { surveys = 1, runs = 200, change = (report) => report } = {}) {
  const context = contextOf(space);
  const points = new CrashPoints(context);
  const situations = new SituationRuns(context, points);
  const make = (candidate) =>
    complete(context, candidate, change(reportWithFiles(candidate.spec, operationsAfter))).spec;
  const surveyed = Array.from({ length: surveys }, () => make(situations.propose()));
  const specs = [];
  for (let next = points.propose(); next !== undefined && specs.length < runs; next = points.propose())
    specs.push(make(next));
  const crashes = specs.map(({ schedule }) =>
    /s (\S+) .*on io:(.*)/.exec(schedule.faults.findLast((each) => /io:/.test(each))),
  );
  return { surveyed, specs, points, situations, crashes: crashes.map(([, kind, site]) => `${kind} at ${site}`) };
}

test('each point gets a kill and a power failure, and the load ends at the crash', () => {
  const { surveyed, specs, points } = search(server, withoutRecovery(at('fsync /b', 'rename /b to /c')));
  expect(points.coverage).toEqual([
    { site: 'fsync /b', context: 'rare work', crashes: ['kill', 'lose-unfsynced'], isTried: true },
    { ...points.coverage[0], site: 'rename /b to /c', after: 'fsync /b' },
  ]);
  expect(specs[0]).toMatchObject({ seed: surveyed[0].seed, rate: surveyed[0].rate, options: { 'load-until': '0.15' } });
  expect(specs[0].schedule.faults).toEqual([
    'at 0 s restore-disks',
    'at 0.1 s kill n1 on io:rename /b to /c',
    'at 0.45 s start n1 wait 0.1 ms',
  ]);
});

test('a further run goes on with the load, and ends with another crash', () => {
  const { specs } = search(server, withoutRecovery(at('rename /b to /c')));
  const continued = specs.filter(({ options }) => options['load-until'] === undefined);
  expect(continued.map(({ schedule }) => schedule.faults.at(-1))).toEqual([
    'at 2.524 s kill n1',
    'at 2.524 s lose-unfsynced n1',
  ]);
});

test('the same call is another point in another context', () => {
  const { points } = search(server, () => at('unlink /a', 'fsync /', 'rename /b to /a', 'fsync /'), { surveys: 2 });
  const syncs = points.coverage.filter(({ site }) => site === 'fsync /');
  expect(syncs.map(({ context, after }) => `${context} after ${after}`)).toEqual(
    ['rare work', 'start', 'recovery'].flatMap((context) => [
      `${context} after unlink /a`,
      `${context} after rename /b to /a`,
    ]),
  );
});

test('rare and destructive operations come first, and those on scratch files later', () => {
  const routine = { site: 'fsync /log', isRoutine: true };
  const operations = [routine, ...at('unlink /probe', 'fsync /table', 'unlink /log')];
  const { crashes } = search({ ...server, nemeses: ['kill'] }, withoutRecovery(operations));
  expect([...new Set(crashes)]).toEqual(
    ['unlink /log', 'fsync /table', 'unlink /probe', 'fsync /log'].map((site) => `kill at ${site}`),
  );
});

test('a recovery is crashed in turn', () => {
  const { specs } = search(server, (crashed) => at(crashed.length === 0 ? 'rename /a to /b' : 'unlink /a'));
  expect(specs.map(({ schedule }) => String(schedule.faults))).toContainEqual(
    expect.stringMatching(/on io:rename.*start.*on io:unlink.*start/),
  );
});

test('a new kind of log line sets a visit of a known operation apart', () => {
  const visits = [undefined, undefined, 'merging', undefined].map((afterLog) => ({ site: 'fsync /log', afterLog }));
  const { points } = search(server, withoutRecovery(visits));
  expect(points.coverage.map(({ afterLog, isTried }) => [afterLog, isTried])).toEqual([
    [undefined, true],
    ['merging', true],
  ]);
});

test('a crash in a catch-up brings back the other majority', () => {
  const { specs } = search(cluster, withoutRecovery(at('fsync /log', 'rename /epoch.tmp to /epoch')));
  const [, first, second, start, crash, restart] = specs[0].schedule.faults;
  const [subject, other] = [first, second].map((entry) => entry.split(' ').at(-1));
  const peer = ['n1', 'n2', 'n3'].find((node) => node !== subject && node !== other);
  expect([start, crash, restart]).toEqual([
    `at 6 s start ${subject} wait 0.1 ms`,
    `at 6.1 s kill ${subject} ${peer} on io:rename /epoch.tmp to /epoch`,
    `at 6.45 s start ${subject} ${other} wait 0.1 ms`,
  ]);
});

const hitsElsewhere = (report) => ({
  ...report,
  fileOperations: report.fileOperations.map((each) => (each.fault ? { ...each, atNs: each.atNs + 1e7 } : each)),
});

test.each([
  ['the search ends first', { runs: 1 }],
  ['the crash hits another visit', { change: hitsElsewhere }],
  ['the run has no verdict', { change: (report) => ({ ...report, validWhole: 0 }) }],
])('a point does not count as tried if %s', (_, options) => {
  const { points, specs } = search(server, withoutRecovery(at('rename /a to /b')), options);
  expect(specs).not.toEqual([]);
  expect(points.coverage).toMatchObject([{ isTried: false }]);
});

test('a point that comes before the previous fault is complete is listed, but gets no crash', () => {
  const slowly = (report) => ({
    ...report,
    injected: report.injected.map((each, i) => ({ ...each, at: each.at + (i % 2) * 2e8 })),
  });
  const { points, specs } = search(server, withoutRecovery(at('rename /a to /b')), { change: slowly });
  expect(specs).toEqual([]);
  expect(points.coverage).toMatchObject([{ crashes: [], isTried: false, isUnreachable: true }]);
});

test('a run that has failed gets no crashes', () => {
  const failing = (report) => ({ ...report, findings: [{}] });
  const { specs, situations } = search(server, () => at('rename /a to /b'), { change: failing });
  expect(specs).toEqual([]);
  expect(describeSituations(situations.coverage)).toMatch(/hundreds of writes +reached; a run had a violation\n/);
});

test('each situation counts its crashed file operations', () => {
  const { situations } = search(cluster, withoutRecovery(at('rename /a to /b')));
  expect(situations.coverage.slice(0, 2)).toEqual([
    { situation: 'catch-up that restores the majority', isReached: true, sites: 1, crashedSites: 1 },
    { situation: 'catch-up after a crash', isReached: false, sites: 0, crashedSites: 0, lacks: 'run' },
  ]);
});

test('a situation that gets no crashes is not said to lack file operations', () => {
  const { situations } = search({ ...server, nemeses: ['kill', 'failed-fsync'] }, () => [], { surveys: 12 });
  const summary = describeSituations(situations.coverage);
  expect(summary).toMatch(/restart after a disk error +reached\n/);
  expect(summary).toMatch(/recovery of all nodes +reached, with no file operation to crash at\n/);
});

test('the recurrence of the interrupted work gets a second crash at the same call, and at its last one', () => {
  const work = at('open /new', 'rename /new to /table', 'unlink /log').map((each) => ({ ...each, isInStart: false }));
  const beforeLastEntry = (report) => {
    const [hit, ...later] = report.fileOperations;
    const isContinued = hit.fault && report.injected.at(-1).fault.f === 'kill';
    const recurrence = later.map((each, index) => ({
      ...each,
      atNs: 1e9 + index * 1e6,
      dueNs: 1e9 + index * 1e6 - 5e7,
    }));
    return isContinued ? { ...report, fileOperations: [hit, ...recurrence] } : report;
  };
  const { specs } = search({ ...server, nemeses: ['kill'] }, () => work, { change: beforeLastEntry });
  const pairs = specs.map(({ schedule }) =>
    schedule.faults.flatMap((entry) => /io:(\w+)/.exec(entry)?.[1] ?? []).join(),
  );
  expect(pairs).toEqual(expect.arrayContaining(['open,open', 'open,unlink', 'rename,rename', 'rename,unlink']));
});
