/**
 * Tests components with thousands of transactions. Each class must yield a shortest cycle or be flagged as uncertain.
 */
import { describe, expect, test } from 'vitest';
import { findCycles } from './cycles.ts';
import { type Graph, GraphBuilder, REALTIME, RW, WR, WW } from './graph.ts';
import { checkListAppend } from './list-append.ts';
import { denselyCyclicHistory, seededRandom } from './testing/cyclic-history.ts';

const size = 5000;

/** Builds a ring in which each transaction precedes the next three. */
function circle(kindOf: (from: number, by: number) => number): Graph {
  const builder = new GraphBuilder(size);
  for (let from = 0; from < size; from++) {
    for (let by = 1; by <= 3; by++) builder.add(from, (from + by) % size, kindOf(from, by));
  }
  return builder.build();
}

/** Returns the length of each anomaly's first cycle, negated if it is not known to be the shortest. */
function lengthsIn(graph: Graph, budget?: number, leastShare?: number): Record<string, number> {
  const { cycles } = findCycles(graph, budget, leastShare);
  return Object.fromEntries(
    [...cycles].map(([name, [first]]) => [name, first!.shortest ? first!.steps.length : -first!.steps.length]),
  );
}

describe('a component with thousands of transactions', () => {
  test('whose cycles all span the ring', () => {
    const round = Math.ceil(size / 3);
    expect(lengthsIn(circle(() => WW))).toEqual({ G0: round });
    expect(lengthsIn(circle(() => RW))).toEqual({ 'G2-item': round });
    expect(lengthsIn(circle((from) => (from === 0 || from > size - 3 ? RW : WR)))).toMatchObject({
      'G-single-item': round,
    });
  });

  test('with many dependencies per transaction', () => {
    const below = seededRandom(7);
    const builder = new GraphBuilder(size);
    for (let from = 0; from < size; from++) {
      for (let i = 0; i < 20; i++) builder.add(from, below(size), RW);
      if (from % 2 === 0) builder.add(from, from + 1, WR);
    }
    expect(lengthsIn(builder.build())).toEqual({ 'G-single-item': 2, 'G-nonadjacent-item': 4, 'G2-item': 2 });
  });

  test('whose cycles need real-time order', () => {
    const builder = new GraphBuilder(size);
    for (let from = 20; from < size; from++) builder.add(from, from - 15, RW);
    const sequence = Int32Array.from({ length: size }, (_, t) => t);
    const order = {
      kind: REALTIME,
      sequence,
      position: sequence,
      after: sequence.map((t) => Math.min(size, t + 20)),
      end: new Int32Array(size).fill(size),
    };
    expect(lengthsIn(builder.build(order))).toEqual({ 'G2-item-realtime': 3 });
  });

  test('yields some cycle of each class, or an undecided class, if the budget runs out', () => {
    const alternating = circle((from) => (from % 2 === 0 ? WR : RW));
    for (const length of Object.values(lengthsIn(alternating, 1, 1))) expect(length).toBeLessThan(0);
    const builder = new GraphBuilder(size);
    // A single ring with many rw edges, so no cycle has exactly one.
    for (let t = 0; t + 1 < size; t++) builder.add(t, t + 1, t % 100 === 50 ? RW : WR);
    builder.add(size - 1, 0, RW);
    expect(findCycles(builder.build()).undecided).toEqual([]);
    expect(findCycles(builder.build(), 1, 1).undecided).toEqual(['G-single-item']);
  });
});

test('finds short cycles in a history full of lost updates and stale reads', () => {
  const verdict = checkListAppend(denselyCyclicHistory(size, 5));
  expect(verdict).toMatchObject({ valid: false, undecided: [] });
  const cycles = Object.entries(verdict.evidence).flatMap(([name, cases]) =>
    cases[0]!.steps === undefined ? [] : [[name, cases[0]!.shortest, cases[0]!.length]],
  );
  expect(Object.fromEntries(cycles.map(([name, , length]) => [name, length]))).toMatchObject({
    'G-single-item': 2,
    'G2-item': 2,
    'G-single-item-realtime': 2,
    'G0-realtime': 2,
  });
  for (const [name, isShortest, length] of cycles) {
    expect(isShortest, String(name)).toBe(true);
    expect(length, String(name)).toBeLessThanOrEqual(5);
  }
});
