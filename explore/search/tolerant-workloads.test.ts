import { expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { surveysOfSeries } from '../situations/series.ts';
import { ProgramRuns } from './program-runs.ts';
import { spaceOf } from './settings.ts';
import { withMostFaults } from './tolerant-workloads.ts';

const registry = createRegistry();

function spaceFor(target, fixed = [], changes = {}) {
  const base = { ...defaultSpec(target, 'register', 1, 3), runtime: 'sim', simulator: 'node' };
  return spaceOf(base, new Set(fixed), { ...registry.targets.get(target), ...changes }, registry, () => false);
}

test("ZooKeeper's sets get the partitions that its registers do not tolerate", () => {
  const space = spaceFor('zookeeper');
  expect(space.nemeses).not.toContain('partition');
  const random = randomStream(1, 'test');
  const runs = new ProgramRuns(space, random, (choose) => ({
    ...choose(),
    workload: 'register',
    nemesis: ['partition'],
  }));
  const specs = Array.from({ length: 80 }, (_, i) => runs.next(i).spec);
  const partitioned = specs.filter(({ nemesis }) => nemesis.includes('partition')).map(({ workload }) => workload);
  expect(partitioned).toContain('set');
  expect(partitioned).not.toContain('register');
  const deposed = surveysOfSeries(1, space, random).find(({ situation }) => situation.name.includes('deposed'));
  expect(deposed.spec.workload).toBe('set');
});

const onlyKills = [{ property: 'linearizable', under: ['kill'] }];

test.each([
  ['all workloads tolerate the same', 'etcd', []],
  ['the user has chosen the workload', 'zookeeper', ['workload']],
  ['the user has chosen the faults', 'zookeeper', ['nemesis']],
  [
    'the other workloads have no guarantee',
    'zookeeper',
    [],
    { guarantees: onlyKills, guaranteesWith: () => onlyKills },
  ],
])('no fault is added if %s', (_, ...args) => {
  const space = spaceFor(...args);
  expect(withMostFaults(space)).toBe(space);
});
