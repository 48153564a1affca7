import { expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { Exploration } from '../exploration.ts';
import { Tally } from '../runs/job.ts';
import { FairQueue } from '../scheduler/fair-queue.ts';
import { spaceOf } from '../space/settings.ts';
import { entriesOf } from '../space/site-schedules.ts';
import { reportWithFiles } from '../strategies/testing/file-operations.ts';
import { Repetitions } from './failed-runs.ts';
import { fromTable, toTable } from './object-table.ts';

const registry = createRegistry();
const raft = spaceOf(
  defaultSpec('raft', 'register', 1, 3),
  new Set(),
  registry.targets.get('raft'),
  registry,
  () => false,
);
const program = {
  ...{ ...raft, base: { ...raft.base, simulator: 'node' }, nemeses: ['kill'], defaultNemeses: ['kill'] },
  ...{ workloads: ['register'], services: [['register']], triggers: [], hasShortRuns: false },
};
const cluster = { ...program, isReplicated: true, replicas: ['n1', 'n2', 'n3'], operations: [] };
const application = { ...program, fixed: new Set(['rate']) };

const plain = { ...new Tally().sums(), runs: 1, validWhole: 1, findings: [] };
const violation = { checker: 'set', kind: 'lost', reason: '', isVisible: true };
const aimedSitesOf = ({ spec }) => entriesOf(spec).flatMap(({ trigger }) => trigger?.slice('io:'.length) ?? []);

function reportOf(job) {
  const entries = entriesOf(job.spec);
  const visits = [{ from: 'n1', atNs: (entries.at(-1)?.at ?? 0) + 1e7, previousNs: -1 }];
  const sites = [...'abcdefghijklmnopqrstuvwxyz'].map((letter) => {
    const name = `rename /${letter}`;
    return { name, kind: 'step', count: 1, visits, faults: aimedSitesOf(job).includes(name) ? ['kill'] : [] };
  });
  const files = reportWithFiles(job.spec, (crashed) =>
    crashed.length > 0 ? [] : [{ site: 'rename /a' }, { site: 'rename /b' }],
  );
  return { ...plain, coverageFeatures: [job.spec.nemesis.join()], ...(job.recordsSites && { sites, ...files }) };
}

/** Makes a number of jobs, which may end within a round. */
function search(space, count, earlier, report = reportOf) {
  const exploration = new Exploration(space, 1, 1, earlier && fromTable(JSON.parse(earlier.stored), String));
  const jobs = [];
  while (jobs.length < count) {
    const planned = exploration.plan();
    const made = planned.slice(0, count - jobs.length);
    exploration.recordRound(
      planned,
      planned.map((job) => (made.includes(job) ? report(job) : undefined)),
    );
    jobs.push(...made);
  }
  return { exploration, jobs, stored: JSON.stringify(toTable(exploration.save(), String)) };
}

function chain(space, ...counts) {
  const searches = [];
  for (const count of counts) searches.push(search(space, count, searches.at(-1)));
  return searches;
}

test.each(Object.entries({ raft, cluster }))(
  'searches of %s with one seed share no run, but can be repeated',
  (_, space) => {
    const searches = chain(space, 40, 40, 40);
    const specs = searches.flatMap(({ jobs }) => [...new Set(jobs.map(({ spec }) => JSON.stringify(spec)))]);
    expect(new Set(specs).size).toBe(specs.length);
    expect(search(space, 40, searches[1]).jobs).toEqual(searches[2].jobs);
    expect(searches[2].exploration.save()).toMatchObject({ searches: 3, runs: 120 });
  },
);

test('each aimed fault is made once, even if a search has ended after planning it', () => {
  const searches = chain(application, 5, 5, 17, 60);
  const aimed = searches.flatMap(({ jobs }) => jobs.flatMap(aimedSitesOf));
  expect(
    aimed
      .slice(0, 26)
      .map((site) => site.at(-1))
      .join(''),
  ).toBe('abcdefghijklmnopqrstuvwxyz');
  const { sites, progress } = search(application, 0, searches.at(-1)).exploration;
  expect(sites.map(({ faults }) => faults)).toEqual(Array(26).fill(['kill']));
  expect(progress).toMatchObject({ longRuns: 0, coverageFeatures: 0 });
});

test('short searches go through the situations of a long one, and add up their crashes', () => {
  const space = { ...cluster, without: ['episodes', 'walks'] };
  const surveysOf = (searches) =>
    searches.flatMap(({ jobs }) => jobs.filter((job) => job.situation && aimedSitesOf(job).length === 0));
  const searches = chain(space, 8, 8, 8, 8, 8, 8);
  const [short, long] = [searches, chain(space, 48)].map((each) =>
    surveysOf(each)
      .slice(0, 7)
      .map(({ situation }) => situation),
  );
  expect(short.sort()).toEqual(long.sort());
  const crashes = searches.flatMap(({ jobs }) =>
    jobs.flatMap((job) => (job.situation ? aimedSitesOf(job).map((site) => job.situation + site) : [])),
  );
  expect(crashes).not.toEqual([]);
  expect(searches.at(-1).exploration.situations.reduce((sum, { crashedSites }) => sum + crashedSites, 0)).toBe(
    new Set(crashes).size,
  );
});

test('short searches go on with the crash points that earlier ones have not tried', () => {
  const searches = chain({ ...cluster, sizes: [1], without: ['episodes'] }, 8, 8, 8, 8, 8);
  const tried = searches.map(({ exploration }) => exploration.crashPoints.filter(({ isTried }) => isTried).length);
  const crashes = searches.flatMap(({ jobs }) => jobs.filter(({ strategy }) => strategy === 'crash-points'));
  expect(tried).toEqual(tried.toSorted((a, b) => a - b));
  expect(tried.at(-1)).toBeGreaterThan(tried[0]);
  expect(new Set(crashes.map(({ spec }) => JSON.stringify(spec))).size).toBe(crashes.length);
});

test('a failed run comes first until it passes, which shows that the program has changed', () => {
  const withBug = (job) => ({
    ...reportOf(job),
    findings: aimedSitesOf(job).includes('rename /b') ? [{ spec: job.spec, violation }] : [],
  });
  const first = search(application, 12, undefined, withBug);
  const interrupted = search(application, 1, search(application, 0, first), () => undefined);
  expect(interrupted.exploration.repetitions.runsThat('undecided')).toHaveLength(1);
  const again = search(application, 1, interrupted, withBug);
  expect(again.exploration.findings).toEqual(first.exploration.findings);
  expect(again.exploration.sites).toEqual(first.exploration.sites);
  const { exploration } = search(application, 1, again);
  expect([exploration.save().failedRuns, exploration.sites, exploration.progress.rounds]).toEqual([[], [], 0]);
});

test.each([
  ['failed', [{}, { findings: [{ violation }] }, undefined]],
  ['passed', [{}, { unknown: 1 }, {}]],
  ['undecided', [{}, {}, undefined]],
  ['undecided', [{}, {}, { abort: {} }]],
  ['undecided', Array(3).fill({ unknown: 1 })],
])('a run in real time is %s after the repetitions %j', (outcome, reports) => {
  const repetitions = new Repetitions([{ spec: { ...raft.base, runtime: 'process' } }], raft.base);
  repetitions.record(reports.map((report) => report && { ...plain, ...report }));
  expect(repetitions.runsThat(outcome)).toHaveLength(1);
});

test('a full queue drops its worst items, and does not count them as made', () => {
  const queue = new FairQueue();
  for (let rank = 20_000; rank >= 0; rank--)
    queue.addOnce(`${rank}`, rank, { rank, group: `${rank}`, itemsPerRank: 1 });
  const { entries, keys } = queue.save();
  expect([entries.length, entries.at(-1).item, keys.size]).toEqual([15_000, 14_999, 15_000]);
});
