import { expect, test } from 'vitest';
import type { ClusterDefinition } from '../../harness/systems/validate-cluster.ts';
import { defineCluster } from './define-target.ts';

const control = { inject() {}, undo() {}, isThere: () => true };
const cluster: ClusterDefinition = {
  name: 'staging',
  defaultWorkload: 'register',
  nodes: ['10.0.0.1:80', { host: 'db', ports: { 80: 8080, 81: 8081 }, inside: '10.0.0.2' }, '[::1]:80'],
  faults: { kill: control },
  clients: { register: () => ({ invoke: () => new Promise(() => {}), close() {} }) },
  removeData() {},
};

test('says where each node is, and is the same when it is defined again', () => {
  const defined = defineCluster(cluster);
  expect(defined.nodes).toEqual([
    { node: 'n1', host: '10.0.0.1', ports: { 80: 80 }, address: '10.0.0.1:80' },
    { node: 'n2', host: 'db', ports: { 80: 8080, 81: 8081 }, address: 'db:8080', inside: '10.0.0.2' },
    { node: 'n3', host: '::1', ports: { 80: 80 }, address: '[::1]:80' },
  ]);
  expect(defined.disposable).toBe(false);
  expect(defineCluster(defined)).toEqual(defined);
});

test.each<[string, object]>([
  ["the target staging must have 1 to 99 nodes, each a 'host:port'", { nodes: [] }],
  [
    'the target staging must have nodes such as \'10.0.0.1:2379\', or { host, ports: { 2379: 2379 } }, not "http://db:80"',
    { nodes: ['http://db:80'] },
  ],
  ['the target staging has the node db:80 twice', { nodes: ['db:80', 'db:80'] }],
  ['the target staging has an unknown fault "kil": did you mean kill?', { faults: { kil: control } }],
  [
    'the target staging must have a function undo for the fault kill',
    { faults: { kill: { ...control, undo: undefined } } },
  ],
  [
    'the target staging must have removeData: a function that removes what the clients of a run have written',
    { removeData: undefined },
  ],
  ['the target staging must have node or cluster for clientsSpeakTo, not "all"', { clientsSpeakTo: 'all' }],
  ['the target staging must have true or false for disposable', { disposable: 'yes' }],
  ['unknown field of the target staging "plan": expected one of name, summary', { plan: () => ({}) }],
  ['the target staging: unknown workload "regster": did you mean register?', { defaultWorkload: 'regster' }],
])('refuses with "%s"', (message, part) => {
  expect(() => defineCluster({ ...cluster, ...part } as ClusterDefinition)).toThrow(message);
});
