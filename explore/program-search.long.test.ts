import { describe, expect, test } from 'vitest';
import { createRegistry } from '../engine/registry.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import { defaultSpec, nodeIdsOf } from '../harness/spec/spec.ts';
import { Exploration } from './exploration.ts';
import { Tally } from './runs/job.ts';
import { spaceOf } from './space/settings.ts';

const registry = createRegistry();

/** The work of a node's start, of a node's idle millisecond, and of a run's ops. */
const systems = {
  'slow starts': { start: 40_000, idle: 0.01, load: 5000 },
  'frequent heartbeats': { start: 2000, idle: 0.5, load: 8000 },
};

const visitsOf = ({ nodes }) => [{ from: 'n1', to: nodes > 1 ? 'n2' : 'n1', atNs: 1e9, previousNs: -1 }];
const siteNames = ['SELECT a', 'UPDATE a', 'UPDATE b', 'UPDATE c'];

const bootSeedOf = ({ spec }) => specOptions(spec).bootSeed;
const aimedKillsOf = ({ spec }) => (spec.schedule?.faults ?? []).filter((text) => / kill /.test(text)).length;
const hasRandomKills = ({ spec }) => spec.nemesis.some((name) => ['kill', 'lose-unfsynced'].includes(name));

function reportOf(job, { start, idle, load, restartFactor = 1, nodejsStarts = {} }) {
  const { spec } = job;
  const randomKills = hasRandomKills(job) ? Math.ceil(spec.timeLimitMs / spec.nemesisIntervalMs) : 0;
  const kill = aimedKillsOf(job) + randomKills;
  const boot = spec.nodes * start;
  const cost = {
    nativeStarts: Object.fromEntries(nodeIdsOf(spec).map((id) => [id, start])),
    nodejsStarts,
    nativeTotal: boot + load + idle * spec.nodes * spec.timeLimitMs + restartFactor * kill * start,
    ...(bootSeedOf(job) !== undefined && { shared: boot }),
  };
  const sites = siteNames.map((name) => ({
    name,
    kind: 'step',
    count: 1,
    visits: visitsOf(spec),
    faults: spec.schedule?.faults ?? [],
  }));
  return {
    ...new Tally().sums(),
    ...{ runs: 1, findings: [], cost, simulatedMs: spec.timeLimitMs, faults: kill > 0 ? { kill } : {} },
    ...(job.recordsSites && { sites }),
    coverageFeatures: [spec.nemesis.join()],
  };
}

/** Returns the jobs of a search, each with its work after the checkpoint. */
function search(system, { rounds = 30, given = {}, space = {}, change = (_job) => ({}) } = {}) {
  const base = { ...defaultSpec('etcd', 'register', 1, 3), runtime: 'sim', simulator: 'node', ...given };
  const fixed = new Set([...Object.keys(given), ...Object.keys(base.options)]);
  const exploration = new Exploration(
    {
      ...spaceOf(base, fixed, registry.targets.get('raft'), registry, () => false),
      ...{ nemeses: ['kill', 'pause', 'partition', 'packet', 'lose-unfsynced'], defaultNemeses: ['kill', 'partition'] },
      ...{ workloads: ['register'], services: [['register']], triggers: [], hasShortRuns: false, hasCheckpoints: true },
      tuningParameters: [{ name: 'batch-ms', min: 1, default: 100 }],
      without: ['episodes'],
      ...space,
    },
    1,
  );
  const runs = [];
  while (exploration.progress.rounds < rounds) {
    const jobs = exploration.plan();
    const reports = jobs.map((job) => ({ ...reportOf(job, system), ...change(job) }));
    exploration.recordRound(jobs, reports);
    runs.push(...reports.map(({ cost }, i) => ({ ...jobs[i], work: cost?.nativeTotal - (cost?.shared ?? 0) })));
  }
  return runs;
}

const workOf = (runs) => runs.reduce((sum, { work }) => sum + work, 0);

describe.each(Object.entries(systems))('a system with %s', (_, system) => {
  const runs = search(system, { rounds: 60 });

  test('gets more than twice as many runs for the same work', () => {
    expect(2 * workOf(runs)).toBeLessThan(workOf(search(system, { rounds: 60, space: { hasCheckpoints: false } })));
  });

  test('spends a large part of the work on restarts, early and late', () => {
    for (const part of [runs.slice(2, 24), runs.slice(24, 360), runs.slice(360)]) {
      const restarts = part.filter((run) => hasRandomKills(run) || aimedKillsOf(run) > 0);
      expect(workOf(restarts) / workOf(part)).toBeGreaterThan(0.25);
    }
  });

  test.each([
    ['power failures', ({ spec }) => spec.options['lose-unfsynced'] === 'all'],
    ['full restarts', ({ spec }) => spec.options.kill === 'all'],
    ['failovers', ({ spec }) => spec.options.partition === 'primaries' && spec.timeLimitMs >= 10_000],
    ['aimed kills', (run) => aimedKillsOf(run) > 0],
    ['five nodes', ({ spec }) => spec.nodes === 5],
    ['long runs', ({ spec }) => spec.timeLimitMs >= 40_000],
  ])('keeps getting %s', (_, isWanted) => {
    expect(runs.slice(120).some(isWanted)).toBe(true);
  });

  test('gets cold runs and new boot seeds, each with one choice of target options', () => {
    const shared = runs.filter((run) => bootSeedOf(run) !== undefined);
    const seeds = new Set(shared.map(bootSeedOf));
    expect(seeds.size).toBeGreaterThanOrEqual(7);
    expect(seeds.size).toBeLessThanOrEqual(60);
    expect(runs.length - shared.length).toBeGreaterThanOrEqual(seeds.size);
    expect(new Set(shared.map((run) => `${bootSeedOf(run)} ${run.spec.options['target-option']}`)).size).toBe(
      seeds.size,
    );
    expect(new Set(shared.map(({ spec }) => spec.options['target-option'])).size).toBeGreaterThan(1);
  });

  test('has consecutive run numbers, so that one run in 20 is repeated', () => {
    expect(runs.map(({ before }) => before)).toEqual([...Array(720).keys()]);
  });

  test('has a plan that depends only on the seed and the reports', () => {
    expect(search(system, { rounds: 5 })).toEqual(runs.slice(0, 60));
  });

  test.each([
    { nodes: 5 },
    { concurrency: 7 },
    { timeLimitMs: 60_000 },
    { rate: 3 },
    { nemesisIntervalMs: 100 },
    { nemesis: ['kill'], rate: 3, options: { restart: 'storm', 'target-option': 'batch-ms=7' } },
  ])('keeps the given settings %j', (given) => {
    const all = search(system, { rounds: 5, given });
    for (const { spec } of all) expect(spec).toMatchObject(given);
    expect(all.slice(24).filter(bootSeedOf).length).toBeGreaterThan(30);
  });

  test('has kills in most runs if the user asks for them', () => {
    const all = search(system, { rounds: 2, given: { nemesis: ['kill'] } });
    expect(all.filter((run) => hasRandomKills(run) || aimedKillsOf(run) > 0).length).toBeGreaterThan(16);
  });
});

test('restarts become rarer if they cost more than the first start', () => {
  const countWith = (restartFactor) =>
    search({ ...systems['slow starts'], restartFactor }, { rounds: 15 }).filter(hasRandomKills).length;
  expect(1.5 * countWith(5)).toBeLessThan(countWith(1));
});

test('runs with many slow restarts wait until the search has made plain ones', () => {
  const system = { start: 80_000, idle: 0.01, load: 3000 };
  const runs = search(system, { rounds: 20, given: { timeLimitMs: 2000, nemesisIntervalMs: 200 } });
  expect(runs.findIndex(hasRandomKills)).toBeGreaterThan(24);
});

test.each([
  ['slow starts', {}, 1],
  ['frequent heartbeats', {}, 1],
  ['slow starts', { n1: 100 }, 12],
])('with %s and the Node.js programs %j, %i runs measure their lines', (name, nodejsStarts, count) => {
  const runs = search({ ...systems[name], nodejsStarts }, { rounds: 1 });
  expect(runs.filter(({ skipsLines }) => !skipsLines)).toHaveLength(count);
});

test('only Go programs get --gomaxprocs, once the first run has shown them', () => {
  const system = systems['frequent heartbeats'];
  const change = (job) => ({ cost: { ...reportOf(job, system).cost, hasGoProgram: true } });
  const choicesOf = (runs) => runs.map(({ spec }) => specOptions(spec).gomaxprocs);
  const [first, ...later] = choicesOf(search(system, { rounds: 2, change }));
  expect([first, later]).toEqual([undefined, expect.arrayContaining([1])]);
  expect(choicesOf(search(system, { rounds: 2 }))).not.toContain(1);
});

test('a single server keeps its time for power failures during syncs', () => {
  const runs = search(systems['frequent heartbeats'], { rounds: 5, space: { workloads: ['register', 'set'] } });
  expect(runs.find(({ spec }) => spec.nodes === 1).spec).toMatchObject({
    timeLimitMs: 30_000,
    nemesisIntervalMs: 2500,
  });
});

test('all runs boot if the first one from a checkpoint does not start', () => {
  const change = (job) => (bootSeedOf(job) === undefined ? {} : { cost: undefined, sites: undefined });
  const runs = search(systems['slow starts'], { rounds: 5, change });
  expect(runs.filter(bootSeedOf).map(({ before }) => before)).toEqual([1]);
});

describe('a system that boots quickly', () => {
  const system = { start: 100, idle: 0.5, load: 1000 };

  test('gets the same runs as without checkpoints', () => {
    expect(search(system, { rounds: 5 })).toEqual(search(system, { rounds: 5, space: { hasCheckpoints: false } }));
  });

  test('waits before a short load if its first run was served late', () => {
    const [, ...runs] = search(system, { rounds: 3, change: () => ({ serviceDelayMs: 700 }) });
    const fresh = runs.filter(({ spec }) => spec.schedule === undefined);
    expect(fresh.map(({ spec }) => specOptions(spec).warmUpMs)).toEqual(
      fresh.map(({ spec }) => (spec.timeLimitMs < 10_000 ? 2000 : undefined)),
    );
  });
});

describe('episodes leave enough time', () => {
  const space = { without: [], operations: ['compact'], replicas: ['n1'] };

  test('for long runs of a single database, of which some insert many rows', () => {
    const server = { ...space, sizes: [1] };
    const given = { nodes: 1, workload: 'list-append' };
    const runs = search(systems['slow starts'], { rounds: 8, given, space: server });
    const long = runs.filter(({ spec }) => spec.schedule === undefined && (spec.rate * spec.timeLimitMs) / 1000 > 1000);
    expect(long.length).toBeGreaterThan(30);
    expect(new Set(long.map(({ spec }) => specOptions(spec).maxWritesPerKey))).toEqual(new Set([4, undefined]));
  });

  test("for the last situations of a cluster's first series", () => {
    const cluster = { ...space, replicas: ['n1', 'n2', 'n3'], isReplicated: true };
    const runs = search(systems['slow starts'], { rounds: 10, space: cluster });
    expect(runs.filter(({ situation }) => situation === 'overlapping outages').length).toBeGreaterThanOrEqual(3);
  });
});

describe('stalls in the code', () => {
  const census = { places: [{ place: { function: 'apply', position: 'at its entry' }, timesNs: [1e8, 2e8] }] };
  const isCodeStall = ({ spec, takesCensus }) =>
    takesCensus || JSON.stringify(spec.schedule ?? '').includes('code apply');
  const violation = { checker: 'invariants', kind: 'two-leaders', reason: 'two leaders', isVisible: false };
  // Each run reaches something new and has a finding, so any run that shared its results would change the later ones.
  const change = ({ spec, takesCensus }) => ({
    coverageFeatures: [`seed ${spec.seed}`],
    findings: isCodeStall({ spec }) || spec.nemesis.length > 0 ? [{ spec, violation, events: 100 }] : [],
    ...(takesCensus && { census: { ...census, withoutPlaces: {} } }),
  });
  const [all, without] = [[], ['code-stalls']].map((without) =>
    search(systems['frequent heartbeats'], { rounds: 20, space: { without, episodeNemeses: ['stall'] }, change }),
  );

  test('are added to a search, and change none of its other runs', () => {
    const seeds = new Set(without.map(({ spec }) => spec.seed));
    const specsOf = (runs) => runs.map(({ spec }) => spec);
    expect(specsOf(all.filter(({ spec }) => seeds.has(spec.seed)))).toEqual(specsOf(without));
    expect(without.filter(isCodeStall)).toEqual([]);
    expect(all.filter(isCodeStall).length).toBeGreaterThan(10);
  });

  test('add less than a quarter to its work', () => {
    expect(workOf(all)).toBeLessThan(1.25 * workOf(without));
  });
});
