import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { ClusterView } from '../harness/generators/generator.ts';
import { randomStream } from '../harness/support/random.ts';
import {
  damageableNodes,
  majorityOf,
  type Selector,
  selectAtRandom,
  selectNodes,
  selectors,
} from './node-selectors.ts';

const viewOf = (n: number, primaries: readonly string[] = []): ClusterView => ({
  nodeIds: Array.from({ length: n }, (_, i) => `n${i + 1}`),
  stateOf: () => 'running',
  primaries: () => primaries,
});

const seeds = fc.nat({ max: 2 ** 32 - 1 });
const count = (selector: Selector, n: number): number => selectNodes(selector, randomStream(1, 'x'), viewOf(n)).length;
const sizes = (selector: Selector): number[] => [1, 2, 3, 4, 5, 6, 7, 8, 9].map((n) => count(selector, n));

describe('selectors', () => {
  test("match Jepsen's sizes for 1 to 9 nodes", () => {
    expect(sizes('one')).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 1]);
    expect(sizes('minority')).toEqual([0, 1, 1, 2, 2, 3, 3, 4, 4]);
    expect(sizes('minority-third')).toEqual([0, 0, 0, 1, 1, 1, 2, 2, 2]);
    expect(sizes('majority')).toEqual([1, 2, 2, 3, 3, 4, 4, 5, 5]);
    expect(sizes('all')).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect(sizes('primaries')).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 0]);
  });

  test('return distinct nodes in cluster order', () => {
    fc.assert(
      fc.property(fc.constantFrom(...selectors), seeds, fc.integer({ min: 1, max: 9 }), (selector, seed, n) => {
        const view = viewOf(n, ['n1']);
        const nodes = selectNodes(selector, randomStream(seed, 'x'), view);
        expect(nodes).toEqual(view.nodeIds.filter((node) => nodes.includes(node)));
      }),
    );
  });

  test('primaries returns a non-empty subset of the primaries', () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 100; seed++) {
      seen.add(selectNodes('primaries', randomStream(seed, 'x'), viewOf(5, ['n4', 'n2'])).join(' '));
    }
    expect([...seen].sort()).toEqual(['n2', 'n2 n4', 'n4']);
  });

  test('random reaches every non-empty subset', () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 300; seed++)
      seen.add(selectNodes('random', randomStream(seed, 'x'), viewOf(3)).join(' '));
    expect(seen.size).toBe(2 ** 3 - 1);
  });

  test('one reaches every node', () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 200; seed++) seen.add(selectNodes('one', randomStream(seed, 'x'), viewOf(5)).join(' '));
    expect(seen.size).toBe(5);
  });

  test('a random selector hits at least one node in any cluster', () => {
    fc.assert(
      fc.property(seeds, fc.integer({ min: 1, max: 9 }), (seed, n) => {
        expect(selectAtRandom(randomStream(seed, 'x'), viewOf(n)).length).toBeGreaterThan(0);
      }),
    );
  });
});

test('the complement of a majority is never a majority', () => {
  for (let n = 1; n < 100; n++) expect(n - majorityOf(n)).toBeLessThan(majorityOf(n));
});

test('disk damage spares a majority, even of an even number of nodes', () => {
  const damaged = (n: number): number => damageableNodes({ spec: { seed: 1 }, nodeIds: viewOf(n).nodeIds }).length;
  expect([3, 4, 5, 6, 7, 8].map(damaged)).toEqual([1, 1, 2, 2, 3, 3]);
});
