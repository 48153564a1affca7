import { describe, expect, test } from 'vitest';
import { createRegistry } from '../../../engine/registry.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { spaceOf } from '../../space/settings.ts';
import { entriesOf } from '../../space/site-schedules.ts';
import { CrashPoints } from '../crash-points/crash-points.ts';
import { complete, contextOf } from '../testing/context.ts';
import { surveysOfSeries } from './series.ts';
import { SituationRuns } from './situation-runs.ts';
import { untriedSituationsOf } from './untried.ts';

const registry = createRegistry();

function spaceWith({ fixed = [], base: given = {}, ...fields } = {}) {
  const base = { ...defaultSpec('etcd', 'register', 1, 3), runtime: 'sim', simulator: 'node', ...given };
  return {
    ...spaceOf(base, new Set(fixed), registry.targets.get('raft'), registry, () => false),
    ...{ nemeses: ['kill', 'partition', 'lose-unfsynced', 'operation', 'membership'], operations: ['compact'] },
    ...{
      workloads: ['register', 'set'],
      services: [['register'], ['set']],
      sessionWorkloads: [],
      triggers: [],
      sizes: [1, 3, 5],
    },
    ...{ isReplicated: true, hasShortRuns: false, tuningParameters: [{ name: 'log-size', min: 4, default: 1000 }] },
    ...fields,
  };
}

function strategyOf(space) {
  const context = contextOf(space);
  return { context, situations: new SituationRuns(context, new CrashPoints(context)) };
}

const hasSituations = (space) => strategyOf(space).situations.whyUnavailable === undefined;
const surveysOf = (number, fields) => surveysOfSeries(number, spaceWith(fields), randomStream(1, 'test'));
const namesOf = (surveys) => [...new Set(surveys.map(({ situation }) => situation.name))];
const isIsolationOfSession = ({ situation }) => situation.restartsPeers && situation.isWithoutCrashes;

describe('the situations', () => {
  test('follow from what the target declares', () => {
    expect(namesOf(surveysOf(0))).toEqual([
      'operation compact',
      'catch-up that restores the majority',
      'election',
      'catch-up after an isolation',
      'hundreds of writes',
      'long uptime',
      'catch-up after a crash',
      'recovery of all nodes',
      'crash of the leader after the last write',
      'return of a deposed leader',
      'change of membership',
      'overlapping outages',
      'repeated operations',
    ]);
    expect(namesOf(surveysOf(0, { nemeses: ['kill'], sizes: [1] }))).toEqual([
      'hundreds of writes',
      'long uptime',
      'recovery of all nodes',
    ]);
  });

  test('of a server without peers are its loads, its operations, and its recovery', () => {
    const fields = { isReplicated: false, replicas: ['n1'], nemeses: ['kill', 'partition', 'operation'] };
    expect(hasSituations(spaceWith(fields))).toBe(true);
    expect(namesOf(surveysOf(0, fields))).toEqual([
      'hundreds of writes',
      'long uptime',
      'operation compact',
      'recovery of all nodes',
      'repeated operations',
    ]);
  });

  test('of a server without operations begin once it has written a file', () => {
    const { context, situations } = strategyOf(spaceWith({ isReplicated: false, replicas: ['n1'], operations: [] }));
    expect(situations.whyUnavailable).toContain('writes files');
    complete(context, { spec: context.space.base }, { fileOperations: [{ site: 'fsync /log' }] });
    expect(situations.whyUnavailable).toBeUndefined();
  });

  test('load a single node with ever more writes, unless tuning parameters start its rare work', () => {
    const loadsWith = (tuningParameters) =>
      surveysOf(0, { tuningParameters }).flatMap(({ situation, spec }) =>
        situation.name.endsWith('of writes') ? `${spec.nodes} ${(spec.rate * spec.timeLimitMs) / 1000}` : [],
      );
    expect(loadsWith([])).toEqual(['1 700', '1 5600', '1 40000']);
    expect(loadsWith([{ name: 'log-size', min: 4, default: 1000 }])).toEqual(['1 700']);
  });

  test('have power failures and the lowest tuning parameters in the second series', () => {
    const { spec } = surveysOf(1).find(({ situation }) => situation.name === 'catch-up after many writes');
    expect(JSON.stringify(spec.options)).toContain('log-size=4');
    expect(String(spec.schedule.faults)).toContain('lose-unfsynced');
  });

  test('isolate the node of a session, and restart its peers meanwhile', () => {
    const surveys = surveysOf(0, { sessionWorkloads: ['register'] });
    const isolations = surveys.filter(isIsolationOfSession);
    expect(isolations).toHaveLength(3);
    for (const { spec } of isolations) {
      const [isolated, killed] = spec.schedule.faults.slice(1).map((entry) => entry.match(/n\d/g));
      expect([...isolated, ...killed].sort()).toEqual(['n1', 'n2', 'n3']);
      expect(spec).toMatchObject({ workload: 'register', options: { 'target-option': 'log-size=4' } });
    }
  });

  test.each([{ workloads: ['set'] }, { base: { options: { balance: 'round-robin' } } }])(
    'have no sessions with %j',
    (fields) => {
      expect(surveysOf(0, { sessionWorkloads: ['register'], ...fields }).filter(isIsolationOfSession)).toEqual([]);
    },
  );

  test('try an explored option with each service, unless the user has set it', () => {
    const exploredOptions = [{ name: 'batch-ms', values: ['1', '2'] }];
    const workloadsOf = (fields) =>
      surveysOf(0, { exploredOptions, ...fields }).flatMap(({ situation, spec }) =>
        situation.name === 'option batch-ms=2' ? `${spec.workload} ${spec.options['target-option']}` : [],
      );
    expect(workloadsOf({})).toEqual(['register batch-ms=2', 'set batch-ms=2']);
    expect(workloadsOf({ base: { options: { 'target-option': 'batch-ms=1' } } })).toEqual([]);
  });

  test('let the likeliest successors of the leader have a short outage', () => {
    const overlaps = surveysOf(0).filter(({ situation }) => situation.name === 'overlapping outages');
    expect(overlaps.slice(0, 2).map(({ spec }) => spec.schedule.faults.slice(2, 5))).toEqual(
      ['n5', 'n1'].map((node) => [`at 4 s kill ${node}`, `at 7 s start ${node} wait 0.1 ms`, 'at 10 s kill leader']),
    );
  });

  test('fail a sync of a slow disk during a burst, and later restart its node', () => {
    const diskErrorsOf = (nemeses) =>
      surveysOf(0, { nemeses }).filter(({ situation }) => situation.name === 'restart after a disk error');
    const surveys = diskErrorsOf(['kill', 'failed-fsync', 'slow-disk']);
    const subjects = surveys.map(({ spec }) => entriesOf(spec)[1].fault.nodes[0]);
    expect(new Set(subjects).size).toBe(2);
    expect(surveys[0].spec.options['burst-at']).toBe('0.5');
    expect(surveys[0].spec.schedule.faults.map((entry) => entry.replace(subjects[0], 'N'))).toEqual([
      'at 0 s restore-disks',
      'at 0.4 s slow-disk N 32 times',
      'at 0.505 s failed-fsync N',
      'at 0.8 s restore-disks',
      'at 2.5 s kill N',
      'at 2.8 s start N wait 0.1 ms',
    ]);
    expect(String(diskErrorsOf(['kill', 'failed-fsync'])[0].spec.schedule.faults)).not.toContain('slow-disk');
    expect(diskErrorsOf(['kill', 'slow-disk'])).toEqual([]);
  });

  test("keep to the user's nemeses, size, and workload", () => {
    const fields = { fixed: ['nemesis', 'nodes', 'workload'], base: { nemesis: ['kill'] } };
    const specs = [0, 1, 2, 3].flatMap((number) => surveysOf(number, fields)).map(({ spec }) => spec);
    expect(new Set(specs.flatMap(entriesOf).map(({ fault }) => fault.f))).toEqual(
      new Set(['restore-disks', 'kill', 'start']),
    );
    expect(new Set(specs.map(({ nodes, workload }) => `${nodes} ${workload}`))).toEqual(new Set(['3 register']));
  });

  test.each([
    { isReplicated: false, replicas: ['n1'], operations: [] },
    { nemeses: ['partition'] },
    { fixed: ['timeLimitMs'] },
    { fixed: ['kill'] },
    { base: { isScenario: true } },
  ])('are left out with %j', (fields) => {
    expect(hasSituations(spaceWith())).toBe(true);
    expect(hasSituations(spaceWith(fields))).toBe(false);
  });
});

describe('a plain target', () => {
  const plain = {
    nemeses: ['kill', 'partition'],
    sizes: [3],
    hasPrimaries: false,
    tuningParameters: [],
    operations: [],
  };

  /** Searches a cluster that fails over in `failoverMs`, and takes a snapshot after `threshold` writes. */
  function searchOf({ leaderSource = 'traffic', failoverMs = Infinity, threshold = Infinity }) {
    const { context, situations } = strategyOf(spaceWith(plain));
    const specs = Array.from({ length: 40 }, () => {
      const candidate = situations.propose();
      const { spec } = candidate;
      const writes = (spec.rate * spec.timeLimitMs) / 3000;
      const snapshots = ['n1', 'n2'].map((node) => ({
        node,
        text: 'rename /a to /b',
        atNs: 0,
        writes: threshold,
        isSteady: true,
      }));
      const behaviour = {
        ...{ peerPorts: [1], writes, fileEvents: writes > threshold ? snapshots : [] },
        ...(leaderSource && { leaderSource }),
        ...(failoverMs < spec.timeLimitMs && { failoverMs }),
      };
      const report = { injected: entriesOf(spec), findings: [], behaviour };
      complete(context, candidate, report);
      return spec;
    });
    const coverage = Object.fromEntries(situations.coverage.map((each) => [each.situation, each]));
    return { coverage, specs, observed: context.corpus.observations.summary };
  }

  test.for([100, 1000, 10_000])('gets enough load for a snapshot after %d writes', (threshold) => {
    const { coverage, observed } = searchOf({ threshold });
    expect(coverage['catch-up after many writes']).toMatchObject({ isReached: true, hasInstalledSnapshot: false });
    expect(observed.writesPerSnapshot).toBe(threshold);
  });

  test('gets phases that outlast a slow failover', () => {
    const { coverage, specs } = searchOf({ failoverMs: 20_000 });
    expect(coverage.election.isReached).toBe(true);
    expect(specs.at(-1).timeLimitMs).toBeGreaterThan(20_000);
  });

  test('reaches no election or snapshot without evidence', () => {
    expect(searchOf({}).coverage).toMatchObject({
      election: { isReached: false, lacks: 'failover' },
      'catch-up after many writes': { isReached: false, lacks: 'snapshot', needs: expect.stringContaining('tuning') },
    });
  });

  test('has each situation either planned or named with its line', () => {
    const planned = Object.keys(searchOf({ leaderSource: null }).coverage);
    const needsWith = (fields, names = planned) =>
      Object.fromEntries(
        untriedSituationsOf(spaceWith({ ...plain, ...fields }), names).map((each) => [
          each.situation,
          String(each.needs),
        ]),
      );
    expect([...planned, ...Object.keys(needsWith({}))]).toEqual(
      expect.arrayContaining(namesOf(surveysOf(1, { sizes: [3] })).slice(1)),
    );
    expect(needsWith({}).election).toContain('`status`');
    expect(needsWith({ clusterFile: '/app/c.yaml' })['overlapping outages']).toBe('`nodes: 5` in c.yaml');
    expect(needsWith({ fixed: ['timeLimitMs'] }, [])['recovery of all nodes']).toBe('no --time-limit');
  });

  test('with roles has its situations among the replicas', () => {
    const replicas = ['a', 'b', 'c'];
    const nodeNames = ['proxy', ...replicas];
    const base = { nodes: 1, nodeNames, roles: nodeNames.map((role) => ({ role, nodes: [role] })) };
    const faults = surveysOf(0, { ...plain, base, replicas }).flatMap(({ spec }) => entriesOf(spec));
    expect(new Set(faults.flatMap(({ fault }) => fault.nodes ?? []))).toEqual(new Set([...replicas, 'leader']));
  });
});
