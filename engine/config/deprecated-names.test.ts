import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { clientsFindNodes } from '../../harness/systems/container-system.ts';
import { defineCluster, defineStateMachine, run } from '../../index.ts';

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
  expect(results.brokenInvariants).toMatchObject([{ breach: 'Low limit', rule: 'The limit is high.' }]);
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
