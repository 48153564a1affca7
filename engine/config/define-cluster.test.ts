import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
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

test('normalizes node addresses, and is idempotent', () => {
  const defined = defineCluster(cluster);
  expect(defined.nodes).toEqual([
    { node: 'n1', host: '10.0.0.1', ports: { 80: 80 }, address: '10.0.0.1:80' },
    { node: 'n2', host: 'db', ports: { 80: 8080, 81: 8081 }, address: 'db:8080', inside: '10.0.0.2' },
    { node: 'n3', host: '::1', ports: { 80: 80 }, address: '[::1]:80' },
  ]);
  expect(defined.disposable).toBe(false);
  expect(defineCluster(defined)).toEqual(defined);
});

test.each([
  [{ nodes: [] }, ['1 to 99 nodes']],
  [{ nodes: ['http://db:80'] }, ['"http://db:80"']],
  [{ nodes: ['db:80', 'db:80'] }, ['db:80', 'twice']],
  [{ faults: { kil: control } }, ['"kil"', 'kill?']],
  [{ faults: { kill: { ...control, undo: undefined } } }, ['undo', 'kill']],
  [{ removeData: undefined }, ['removeData']],
  [{ clientsSpeakTo: 'all' }, ['clientsSpeakTo', '"all"']],
  [{ disposable: 'yes' }, ['disposable']],
  [{ plan: () => ({}) }, ['"plan"', 'name, summary']],
  [{ defaultWorkload: 'regster' }, ['"regster"', 'register?']],
])('rejects %o', (part, values) => {
  expect(() => defineCluster({ ...cluster, ...part } as ClusterDefinition)).toThrow(
    errorWith('invalid-definition', 'staging', ...values),
  );
});
