/** Tests faults in a cluster with roles: three databases and five watchers. */
import { expect, test } from 'vitest';
import { limit, nemesis as onNemesis } from '../harness/generators/combinators.ts';
import type { Fault } from '../harness/spec/fault.ts';
import { defaultSpec } from '../harness/spec/spec.ts';
import { simulate } from '../harness/testing/simulate.ts';
import { nemeses } from './index.ts';

const databases = ['db1', 'db2', 'db3'];
const watchers = ['watcher1', 'watcher2', 'watcher3', 'watcher4', 'watcher5'];
const nodeIds = [...databases, ...watchers];
const roles = [
  { role: 'db', nodes: databases, hasClients: true, hasQuorum: true },
  { role: 'watcher', nodes: watchers, hasClients: false, hasQuorum: true },
];

function faultsOf<F extends Fault['f']>(f: F, options: Record<string, string>): Extract<Fault, { readonly f: F }>[] {
  const spec = { ...defaultSpec('toy', 'register', 1, 3), nodeNames: nodeIds, nemesisIntervalMs: 1000, options };
  const { generator } = nemeses.get(f)!.create({ spec, nodeIds, roles });
  const history = simulate(limit(200, onNemesis(generator)), { nodeIds, view: { primaries: () => ['db2'] } });
  const faults = history.map(({ value }) => value as unknown as Fault);
  return faults.filter((fault) => fault.f === f) as Extract<Fault, { readonly f: F }>[];
}

test('a killed majority comes from a single role', () => {
  const killed = new Set(faultsOf('kill', { kill: 'majority' }).map(({ nodes }) => nodes.join(' ').replace(/\d/g, '')));
  expect(killed).toEqual(new Set(['db db', 'watcher watcher watcher']));
  const primaries = new Set(faultsOf('kill', { kill: 'primaries' }).flatMap(({ nodes }) => nodes));
  expect(primaries).toEqual(new Set(['db2']));
});

test('a partition splits one role by its shape and spreads the other role over both sides', () => {
  const partitions = faultsOf('partition', { partition: 'majority' });
  const places = new Set<string>();
  for (const { cut } of partitions) {
    const reached = (from: string) =>
      nodeIds.filter((to) => !cut.some((link) => link.from === from && link.to === to)).join(' ');
    const sides = [...new Set(nodeIds.map(reached))];
    expect(sides.join(' ').split(' ').sort()).toEqual(nodeIds);
    expect(sides).toHaveLength(2);
    const sizes = [databases, watchers].map(
      (role) => role.filter((node) => sides[0]?.split(' ').includes(node)).length,
    );
    expect([1, 2].includes(sizes[0]!) || [2, 3].includes(sizes[1]!)).toBe(true);
    places.add(sizes.join(' '));
  }
  expect(places.size).toBeGreaterThan(6);
});

test('an isolated primary is disconnected from every role', () => {
  for (const { cut } of faultsOf('partition', { partition: 'primaries' })) {
    expect(new Set(cut.map(({ from, to }) => [from, to].sort().join(' ')))).toEqual(
      new Set(nodeIds.filter((node) => node !== 'db2').map((node) => ['db2', node].sort().join(' '))),
    );
  }
});
