import { describe, expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { createRegistry } from '../../engine/registry.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import { targets } from '../../targets/reference/index.ts';
import { chooseLongRun, chooseShortRun, crossover, spaceOf } from './settings.ts';

const registry = createRegistry();

function spaceFor(name, given = {}) {
  const system = targets.get(name);
  const base = { ...defaultSpec(name, system.defaultWorkload, 1, 3), ...given };
  return spaceOf(base, new Set(Object.keys(given)), withKind(system), registry, () => false);
}

/** Returns specs of long and short runs, both fresh and crossed. */
const drawnFrom = (space) =>
  seeds(8).flatMap((seed) => {
    const random = randomStream(seed, 'settings');
    return [chooseLongRun, chooseShortRun].flatMap((draw) => {
      const [one, other] = [draw(random, space), draw(random, space)];
      return [one, other, crossover(random, one, other)];
    });
  });

describe('random settings', () => {
  test.each([...targets.keys()])('are valid for %s', (name) => {
    for (const spec of drawnFrom(spaceFor(name))) expect(() => resolveTest(spec, registry)).not.toThrow();
  });

  test('omit the options of unused nemeses', () => {
    for (const { nemesis, options } of drawnFrom(spaceFor('raft'))) {
      if (!nemesis.includes('partition')) expect(options).not.toHaveProperty('direction');
      if (!nemesis.includes('kill')) expect(options).not.toHaveProperty('restart');
    }
  });

  test('include triggers and one-way partitions', () => {
    const options = drawnFrom(spaceFor('raft')).map((spec) => spec.options);
    expect(options.some(({ kill }) => kill?.includes('commit'))).toBe(true);
    expect(options.some(({ direction }) => direction === 'random')).toBe(true);
  });

  test('include both read-heavy and default register workloads', () => {
    const shares = drawnFrom(spaceFor('raft')).flatMap(({ workload, options }) =>
      workload === 'register' ? [options.reads] : [],
    );
    expect(new Set(shares)).toEqual(new Set([undefined, '80']));
  });

  test("never override the user's settings", () => {
    const given = { nodes: 4, nemesis: ['kill'], options: { kill: 'one' } };
    const drawn = seeds(8).map((seed) => chooseLongRun(randomStream(seed, 'settings'), spaceFor('raft', given)));
    for (const spec of drawn) expect(spec).toMatchObject(given);
  });
});

test('keeps a target option that the user set, and randomizes the other tuning parameters', () => {
  const space = spaceFor('raft', { options: { 'target-option': 'snapshot-every=77' } });
  const drawn = drawnFrom(space).map(({ options }) => options['target-option']);
  for (const each of drawn) expect(each.match(/snapshot-every=\d+/g)).toEqual(['snapshot-every=77']);
  expect(drawn.some((each) => each.includes('snapshot-tail'))).toBe(true);
});

test('includes disk damage only if the target tolerates it and it stays within the budget', () => {
  expect(spaceFor('raft').nemeses).toContain('misdirect');
  expect(spaceFor('raft').nemeses).not.toContain('ignored-fsync');
  expect(spaceFor('raft', { options: { 'nemesis-budget': 'none' } }).nemeses).not.toContain('misdirect');
  expect(spaceFor('two-phase-commit').nemeses).not.toContain('misdirect');
});

test('excludes latency, whose delays the packet nemesis covers', () => {
  expect(spaceFor('raft').nemeses).toContain('packet');
  expect(spaceFor('raft').nemeses).not.toContain('latency');
});

test('excludes nemeses that need more nodes than the user set', () => {
  expect(spaceFor('raft', { nodes: 3 }).nemeses).toContain('membership');
  expect(spaceFor('raft', { nodes: 2 }).nemeses).not.toContain('membership');
});

test('episodes slow down the disks of a cluster that declares no guarantees', () => {
  const base = { ...defaultSpec('etcd', 'register', 1, 3), runtime: 'sim', simulator: 'node' };
  const nemesesOf = (system) => spaceOf(base, new Set(), system, registry, () => false).episodeNemeses;
  const etcd = registry.targets.get('etcd');
  expect(nemesesOf({ ...etcd, guarantees: [], guaranteesWith: undefined })).toEqual(['slow-disk']);
  expect(nemesesOf(etcd)).toBeUndefined();
});
