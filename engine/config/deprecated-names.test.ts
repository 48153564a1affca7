import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { nemesisPartsWithBothNames } from '../../harness/parts/test-parts.ts';
import { clientsFindNodes } from '../../harness/systems/server-definition.ts';
import {
  defineCluster,
  defineConfig,
  defineNemesis,
  defineStateMachine,
  defineTarget,
  defineWorkload,
  extendTarget,
  merge,
  Outbox,
  run,
  runMany,
  thirdPartyTargets,
} from '../../index.ts';
import { readRun } from '../../reports/store/recorded-run.ts';
import { createRegistry } from '../registry.ts';

const machine = (fields) =>
  defineStateMachine({
    name: 'named',
    services: ['echo'],
    defaultWorkload: 'echo',
    configure: () => ({ limit: 5 }),
    create: ({ config }) => ({ limit: config.limit }),
    step: () => [],
    describe: ({ limit }) => ({ role: 'node', primary: false, term: 0, limit }),
    ...fields,
  });
const options = { timeLimitMs: 100, seed: 1 };
const parameter = { name: 'limit', summary: 'a limit', field: 'limit', min: 1, max: 9 };
const invariant = {
  name: 'high-limit',
  summary: 'The limit is high.',
  source: '',
  monitor: () => ({ observe: (node, all) => (all[node]?.limit < 5 ? 'the limit is low' : undefined) }),
};

test.each([
  ['current', { tuningParameters: [{ ...parameter, default: 5 }] }, { violationTitle: 'Low limit' }],
  ['deprecated', { thresholds: [{ ...parameter, usual: 5 }] }, { breach: 'Low limit' }],
])('tuning parameters and violation titles work under their %s names', async (_, fields, title) => {
  const target = machine({ ...fields, invariants: [{ ...invariant, ...title }] });
  const { results } = await run({ ...options, target, options: { 'target-option': 'limit=2' } });
  expect(results.brokenInvariants).toMatchObject([
    { violationTitle: 'Low limit', breach: 'Low limit', rule: 'The limit is high.' },
  ]);
});

test.each(['toleratesDiskDamage', 'standsDamage'])('%s allows faults that damage disks', async (field) => {
  const damaging = { ...options, nemesis: ['misdirect'] };
  await expect(run({ ...damaging, target: machine({}) })).rejects.toThrow(errorWith('unsupported', 'misdirect'));
  await expect(run({ ...damaging, target: machine({ [field]: true }) })).resolves.toHaveProperty('results');
});

test.each([
  ['isActive', 'clientRouting'],
  ['isThere', 'clientsSpeakTo'],
])('an existing cluster may use %s and %s', (detect, routing) => {
  const cluster = defineCluster({
    name: 'staging',
    defaultWorkload: 'register',
    nodes: ['127.0.0.1:7000'],
    clients: { register: () => ({}) },
    removeData() {},
    [routing]: 'cluster',
    faults: { kill: { inject() {}, undo() {}, [detect]: ({ node }) => node === 'n1' } },
  });
  expect(clientsFindNodes(cluster)).toBe(true);
  expect(['n1', 'n2'].map((node) => cluster.faults.kill.isThere({ node }))).toEqual([true, false]);
});

const never = [{ property: 'recovery', under: 'never' }];
const always = [{ property: 'recovery', under: 'all' }];
const points = { answered: 'A node answered.', missed: 'Never reached.' };
const trigger = { name: 'answer', summary: '' };
const current = {
  guarantees: never,
  guaranteesWith: () => never,
  coveragePoints: points,
  countedCoveragePoints: { elections: 'answered' },
  triggers: [{ ...trigger, condition: { coveragePoint: 'answered' } }],
};
const former = {
  promises: never,
  promisesWith: current.guaranteesWith,
  marks: points,
  countedMarks: { elections: 'answered' },
  moments: [{ ...trigger, sign: { mark: 'answered' } }],
};

const echoing =
  (method) =>
  (_, { type, message }) => {
    const out = new Outbox();
    if (type !== 'message') return out.take();
    out[method]('answered');
    out.send(message.src, { type: 'echo_ok', in_reply_to: message.body.msg_id, echo: message.body.echo });
    return out.take();
  };

test.each([
  ['current', current, 'cover'],
  ['former', former, 'mark'],
])('a state machine with the %s names has both, and so have its results', async (_, fields, method) => {
  const target = machine({ ...fields, step: echoing(method) });
  expect(target).toMatchObject({ ...current, ...former });
  const { results } = await run({
    target,
    seed: 1,
    timeLimitMs: 20_000,
    nemesis: ['kill'],
    options: { kill: 'answer' },
  });
  expect(results.faults.kill).toBeGreaterThan(0);
  expect(results.coveragePoints.answered).toBe(results.tested.elections);
  expect(results.marks).toEqual(results.coveragePoints);
  expect(results.tested).toMatchObject({
    coveragePointsReached: 1,
    marksReached: 1,
    coveragePointsNotReached: ['missed'],
    marksNotReached: ['missed'],
  });
});

test('a nemesis with a generator of its own can read atMoment and emit log ops', async () => {
  const seen = [];
  const generator = {
    op({ view, free }) {
      if (view.atMoment === undefined || seen.length > 0 || free.length === 0) return ['pending', this];
      seen.push(view.atMoment.moments);
      return [{ type: 'log', f: 'note', value: 'triggered' }, this];
    },
    update: () => generator,
  };
  const heal = { op: () => null, update: () => heal };
  const nemesis = { name: 'watcher', summary: '', faults: [], create: ({ moments }) => ({ generator, heal, moments }) };
  const target = machine({ ...former, step: echoing('mark') });
  const { history } = await run({ target, seed: 1, timeLimitMs: 2000, nemesis: [nemesis] });
  expect(seen).toEqual([['answer']]);
  expect(history.nemesisLines().map((line) => history.f(line))).not.toContain('note');
});

test('the parts of a nemesis may be inherited, and may have triggers with the former names', () => {
  const parts = nemesisPartsWithBothNames(Object.create({ moments: former.moments, onlyAtMoments: true }));
  expect(parts).toMatchObject({ triggers: current.triggers, onlyAtTriggers: true });
});

test.each(['guarantees', 'promises'])('%s replaces both names of a target that is spread or extended', (name) => {
  const { etcd } = thirdPartyTargets;
  const both = { guarantees: always, promises: always };
  const extended = extendTarget(etcd, { name: 'extended', [name]: always });
  expect(extended).toMatchObject(both);
  expect(extended.guaranteesWith ?? extended.promisesWith).toBeUndefined();
  expect(defineTarget({ ...etcd, [name]: always })).toMatchObject(both);
  expect(defineConfig({ targets: [{ ...machine(current), [name]: always }] }).targets).toMatchObject([both]);
});

test.each(['guaranteesWith', 'promisesWith'])('removing %s from a target removes both names', (name) => {
  const { [name]: _, ...rest } = thirdPartyTargets.etcd;
  expect(defineTarget(rest)).toMatchObject({ guaranteesWith: undefined, promisesWith: undefined });
});

test('the command line and the playground accept parts that have only the former names', async () => {
  const workload = defineWorkload({
    name: 'own',
    op: () => ({ f: 'echo' }),
    probes: [{ f: 'echo' }],
    check: () => ({ valid: true }),
  });
  const nemesis = defineNemesis({ name: 'own', faults: ['kill'], next: ({ nodes }) => ({ f: 'kill', nodes }) });
  const { name, create, step } = machine({});
  const parts = {
    targets: [{ name, create, step, ...former }],
    workloads: [{ ...workload, judgesAnyOps: true }],
    nemeses: [{ ...nemesis, usual: true }],
  };
  vi.stubGlobal('ftestOwnCode', { main: 'config', files: { config: (exports) => (exports.default = parts) } });
  onTestFinished(() => vi.unstubAllGlobals());
  // The module reads that code as it loads, and another test in this process may have loaded it already.
  const playground = await import(new URL('../../playground/parts.ts?own', import.meta.url).href);
  for (const { targets, workloads, nemeses } of [createRegistry({ custom: parts }), playground.registry]) {
    expect(targets.get(name)).toMatchObject(current);
    expect(workloads.get('own').checksAnyOps).toBe(true);
    expect(nemeses.get('own').isStandard).toBe(true);
  }
});

test('runs and shards that were stored with only the former names are read', async () => {
  const store = mkdtempSync(join(tmpdir(), 'ftest-names-'));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const asReleased = (results) =>
    JSON.stringify(results, (key, value) => (key.startsWith('coveragePoints') ? undefined : value));
  const { results } = await run({ ...options, target: 'raft', store });
  const path = join(results.store, 'results.json');
  writeFileSync(path, asReleased(JSON.parse(readFileSync(path, 'utf8'))));
  expect(readRun(results.store).results).toMatchObject({ coveragePoints: results.marks, tested: results.tested });

  const shard = await runMany({ ...options, target: 'raft', runs: 1, shard: '1/1', workers: 1, store });
  writeFileSync(join(store, 'shard.json'), asReleased(shard));
  expect(shard.untested.join()).toContain('coverage points');
  expect((await merge({ stores: [join(store, 'shard.json')] })).untested).toEqual(shard.untested);
});
