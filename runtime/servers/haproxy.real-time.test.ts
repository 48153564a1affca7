/** Tests when HAProxy is refused and how it appears in a history. */
import { expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { completeTarget } from '../../harness/systems/validate-target.ts';
import { History } from '../../history/history.ts';
import { nodesIn } from '../../reports/explain/finding-trace.ts';
import { findProgram } from '../installed.ts';
import { namespaceRuntime } from '../real/namespace/runtime.ts';
import { whyNoNamespaces } from '../testing/namespaces.ts';
import { runUntil } from '../testing/run-until.ts';
import { sharedNetworkRegister } from '../testing/shared-network-register.ts';
import { tinyRegister } from '../testing/tiny-register.ts';

const options = { balance: 'haproxy' };
const registry = createRegistry({ custom: { targets: [sharedNetworkRegister()] } });
const resolve = (target: string, changes: object) =>
  resolveTest({ ...defaultSpec(target, 'register', 1, 3), runtime: 'namespace', options, ...changes }, registry);

test.each([
  ['raft', {}, /haproxy.*raft|raft.*haproxy/i],
  ['redis', {}, /haproxy.*redis|redis.*haproxy/i],
  ['etcd', { workload: 'lock' }, /\block\b/],
  ['shared-network-register', { runtime: 'process' }, '--runtime namespace'],
])('is refused for %s with %j', (target, changes, reason) => {
  expect(() => resolve(target, changes)).toThrow(reason);
});

test.each([{ 81: {} }, { 80: { to: 0 } }, { 80: { check: true } }, { 80: { health: { port: 80, path: 'up' } } }])(
  'a target cannot declare the balanced ports %j',
  (balancedPorts) => {
    expect(() => completeTarget({ ...sharedNetworkRegister(), balancedPorts })).toThrow('balancedPorts');
  },
);

test.each([
  ['etcd', 'reads=serializable'],
  ['zookeeper', 'reads=plain'],
])('%s with %s guarantees sessions only for clients that stay on one node', (target, reads) => {
  const isLimit = (balance: string): boolean =>
    isKnownLimitation(resolve(target, { options: { balance, 'target-option': reads } }).guarantees, 'causal', []);
  expect(['own', 'round-robin', 'haproxy'].map(isLimit)).toEqual([false, true, true]);
});

test('is not listed as a node in explanations', () => {
  const ops = ['haproxy', 'n1'].map((node, process) => ({
    index: process,
    time: process,
    process,
    type: 'invoke',
    f: 'read',
    value: null,
    node,
  }));
  expect(nodesIn(History.from(ops))).toEqual(['n1']);
});

const lack = whyNoNamespaces ?? (findProgram('haproxy') === undefined ? 'apt-get install haproxy' : undefined);
if (lack !== undefined) console.log(`skipped the run behind HAProxy: it needs ${lack}`);

test.skipIf(lack !== undefined)('receives the load, but recovery is checked on each node', async () => {
  const { valid, seen, nodeChanges } = await runUntil(tinyRegister(), {
    runtime: () => namespaceRuntime({ program: '' }),
    spec: { runtime: 'namespace', nemesis: ['kill'], options },
    until: (seen) => seen.served && seen.faults('kill'),
  });
  expect(valid).toBe(true);
  const healed = seen.ops.findIndex(({ value }) => value === 'recovery');
  const asked = (ops) => new Set(ops.filter(({ type }) => type === 'invoke').map(({ node }) => node));
  const nodes = new Set(['n1', 'n2', 'n3']);
  expect(asked(seen.ops.slice(0, healed))).toEqual(new Set(['haproxy']));
  expect(asked(seen.ops.slice(healed))).toEqual(nodes);
  expect(new Set(seen.logs.flatMap((line) => /^haproxy: .* goes to (n\d)/.exec(line)?.[1] ?? []))).toEqual(nodes);
  expect(new Set(nodeChanges.map(({ node }) => node))).toEqual(nodes);
});
