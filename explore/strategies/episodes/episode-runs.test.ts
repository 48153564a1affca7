import { expect, test } from 'vitest';
import { createRegistry } from '../../../engine/registry.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { episodeFaultsOf, episodesOf } from '../../../harness/schedule/episodes/episode-syntax.ts';
import { beginsFault, inverseOf } from '../../../harness/spec/fault.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { spaceOf } from '../../space/settings.ts';
import { complete, contextOf } from '../testing/context.ts';
import { episodeStrategies } from './episode-runs.ts';
import { chooseFailpoints } from './failpoints.ts';

const registry = createRegistry();
const base = { ...defaultSpec('etcd', 'register', 1, 3), runtime: 'sim', simulator: 'node' };
const compaction = { at: 1e9, fault: { f: 'operate', operation: 'compact', nodes: ['n1'] } };

/** The corpus has one run, in which a compaction has synced nine times. */
function strategiesOf(given = {}, fields = {}, name = 'episodes', report = {}) {
  const spec = { ...base, ...given };
  const space = spaceOf(spec, new Set(Object.keys(given)), registry.targets.get('etcd'), registry, () => false);
  const context = contextOf({ ...space, ...fields });
  const timesNs = { n1: Array.from({ length: 9 }, (_, i) => 1e9 + i * 1e7) };
  const sites = [{ name: 'fsync /db', kind: 'step', visits: [], faults: [], timesNs }];
  complete(context, { spec }, { sites, injected: [compaction, compaction], ...report });
  return episodeStrategies(context).filter((each) => each.name === name);
}

const runsOf = (strategies, length = 8) =>
  strategies.flatMap((each) => Array.from({ length }).flatMap(() => each.propose()?.spec ?? []));
const kindsOf = (...specs) =>
  new Set(
    specs
      .flatMap(episodeFaultsOf)
      .map(({ fault }) => fault.f)
      .filter(beginsFault),
  );
const meanKindsOf = (specs) => specs.reduce((sum, spec) => sum + kindsOf(spec).size, 0) / specs.length;

const runs = runsOf(strategiesOf(), 30);
const walksOf = (given, fields) => strategiesOf(given, fields, 'walks');
const walks = runsOf(walksOf(), 40);

test('every run is a valid test, and every episode undoes its faults', () => {
  for (const spec of [...runs, ...walks]) expect(() => resolveTest(spec, registry)).not.toThrow();
  const lasting = [...runs, ...walks].flatMap(episodesOf).flatMap((entries) => {
    const names = entries.flatMap(({ fault }) => (fault?.everyMs === 0 ? [] : (fault?.f ?? [])));
    return names.filter((f, index) => beginsFault(f) && !names.includes(inverseOf(f), index));
  });
  expect(lasting).toEqual([]);
});

test('a run has few kinds of fault, and the search has all', () => {
  const wanted = ['kill', 'lose-unfsynced', 'stop', 'pause', 'partition', 'stall', 'fail-call', 'delay-connection'];
  expect([...kindsOf(...runs)]).toEqual(expect.arrayContaining(wanted));
  expect(1.5 * meanKindsOf(runs)).toBeLessThan(meanKindsOf(runsOf(strategiesOf({}, { without: ['subsets'] }))));
});

test('an operation is crashed at every visit of its site', () => {
  const specs = runsOf(strategiesOf({ nemesis: ['kill', 'operation'] }, { operations: ['compact'] }), 12);
  const crashes = specs.flatMap(episodeFaultsOf).filter(({ trigger }) => trigger === 'io:fsync /db');
  expect(new Set(crashes.map(({ skip = 0 }) => skip)).size).toBe(9);
});

test('single nodes get their own part of the cost, if the target can run alone', () => {
  const weightOf = (strategies) => strategies.reduce((sum, { weight }) => sum + weight, 0);
  const aloneIn = (strategies) => strategies.filter((each) => runsOf([each]).every(({ nodes }) => nodes === 1));
  const [all, ofClusters] = [strategiesOf(), strategiesOf({}, { sizes: [3, 5] })];
  expect(weightOf(aloneIn(all)) / weightOf(all)).toBeCloseTo(0.32);
  expect(aloneIn(ofClusters)).toEqual([]);
  expect(weightOf(ofClusters)).toBeCloseTo(weightOf(all));
});

test("the runs keep to the user's settings", () => {
  const given = { nodes: 3, workload: 'set', concurrency: 2, options: { 'target-option': 'snapshot-count=77' } };
  const specs = runsOf(strategiesOf({ ...given, nemesis: ['pause'] }));
  expect(kindsOf(...specs)).toEqual(new Set(['pause']));
  for (const spec of specs)
    expect(spec).toMatchObject({ ...given, options: { 'target-option': expect.stringMatching(/^snapshot-count=77/) } });
});

test('a walk has a few kinds of fault in a row, often with slow links and disks', () => {
  const wanted = ['partition', 'lose-unfsynced', 'pause', 'bump', 'operate', 'delay', 'slow-disk'];
  expect([...kindsOf(...walks)]).toEqual(expect.arrayContaining(wanted));
  expect(meanKindsOf(walks)).toBeLessThan(5);
  for (const [entries] of walks.map(episodesOf)) {
    expect(entries.filter(({ fault }) => fault).length).toBeGreaterThanOrEqual(8);
    expect(entries.filter(({ end }) => end)).toEqual([entries.at(-1)]);
  }
});

test("walks keep to the user's nemeses, and need a cluster", () => {
  const fields = { episodeNemeses: ['slow-disk'] };
  expect(kindsOf(...runsOf(walksOf({ nemesis: ['kill'] }, fields)))).toEqual(new Set(['kill']));
  expect(walksOf({ nemesis: ['clock'] })[0].whyUnavailable).toBe('none of their faults is allowed');
  expect(walksOf({}, { isReplicated: false })[0].whyUnavailable).toBe('need replicas that talk to each other');
  expect(walksOf({ nodes: 1 })[0].whyUnavailable).toBe('need replicas that talk to each other');
  expect(kindsOf(...runsOf(walksOf({}, { fixed: new Set(['direction']) })))).not.toContain('partition');
});

test.each([
  [{ timeLimitMs: 5000 }, {}, 'turned off by --time-limit'],
  [{ nemesis: [] }, {}, 'none of their faults is allowed'],
  [{}, { without: ['episodes'] }, 'turned off by --without'],
  [{}, { hasOwnLoad: true }, 'the workload makes its own load'],
])('with %j and %j, the strategy says why it is unavailable', (given, fields, reason) => {
  expect(strategiesOf(given, fields)[0].whyUnavailable).toBe(reason);
});

test('a silent episode has no failpoint at a site that only the load visits', () => {
  const context = contextOf(spaceOf(base, new Set(), registry.targets.get('etcd'), registry, () => false));
  const sites = [{ name: 'fsync /log', kind: 'step', visits: [], faults: [], timesNs: { n1: [1e8] } }];
  complete(context, { spec: base }, { sites, injected: [compaction, compaction], nextOpsNs: [] });
  const stage = { spec: base, nodes: ['n1'], peers: ['n1'], phaseMs: 1000, catalog: context.corpus.catalog };
  const countWith = (isQuiet) => {
    const mix = { failpoints: ['crash'], outages: [], crash: 'kill', isQuiet };
    return chooseFailpoints(context.random, stage, mix, 'n1', ['operate compact']).length;
  };
  expect([false, true].map(countWith)).toEqual([1, 0]);
});

test('in a cluster with roles, a site that only one role visits gets its faults on that role', () => {
  const roles = [
    { role: 'gate', nodes: ['gate1'], hasClients: true, hasQuorum: false },
    { role: 'store', nodes: ['store1', 'store2', 'store3'], hasClients: false, hasQuorum: true },
  ];
  const spec = { ...base, nodes: 4, nodeNames: roles.flatMap(({ nodes }) => nodes), roles };
  const space = spaceOf(base, new Set(), registry.targets.get('etcd'), registry, () => false);
  const context = contextOf({ ...space, base: spec, replicas: roles[1].nodes, operations: [] });
  const siteOn = (node) => ({
    name: `fsync /${node}`,
    kind: 'step',
    visits: [],
    faults: [],
    timesNs: { [node]: [1e8] },
  });
  complete(context, { spec }, { sites: ['gate1', 'store1'].map(siteOn), injected: [] });
  const faults = runsOf(episodeStrategies(context), 12).flatMap(episodeFaultsOf);
  const crashedAt = (site) =>
    new Set(faults.flatMap(({ trigger, fault }) => (trigger === `io:${site}` ? fault.nodes : [])));
  expect(crashedAt('fsync /gate1')).toEqual(new Set(['gate1']));
  expect([...crashedAt('fsync /store1')]).toEqual(expect.arrayContaining(roles[1].nodes));
});

const reachedAt = (name, ...timesNs) => ({
  place: { function: name, position: 'at its entry' },
  timesNs,
});
const codeStallsOf = (census, fields = {}) => strategiesOf({}, fields, 'code-stalls', { census });

test('stalls in the code are at places that the load or an operation has reached', () => {
  const places = [reachedAt('apply', 1e8, 2e8), reachedAt('initialize', 1e8), reachedAt('compact', 1.1e9)];
  const specs = runsOf(codeStallsOf({ places, withoutPlaces: {} }, { operations: ['compact'] }), 12);
  for (const spec of specs) expect(() => resolveTest(spec, registry)).not.toThrow();
  const calls = specs.flatMap(episodeFaultsOf).flatMap(({ fault }) => fault.call ?? []);
  expect(new Set(calls)).toEqual(new Set(['code apply at its entry', 'code compact at its entry']));
  expect([...kindsOf(...specs)]).toEqual(expect.arrayContaining(['stall', 'kill']));
});

test('stalls in the code wait for a census, and say why a program has no places', () => {
  const [waiting] = codeStallsOf(undefined);
  expect([waiting.propose()?.takesCensus, waiting.propose()]).toEqual([true, undefined]);
  const [stripped] = codeStallsOf({ places: [], withoutPlaces: { '/bin/db': 'stripped of symbols' } });
  expect(stripped.whyUnavailable).toContain('stripped of symbols');
});
