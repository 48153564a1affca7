import fc from 'fast-check';
import { expect, test } from 'vitest';
import { shortCycle } from './short-cycle.ts';

test('finds a shortest cycle exactly if there is one', () => {
  const nodes = 7;
  const node = fc.nat(nodes - 1);
  fc.assert(
    fc.property(fc.array(fc.tuple(node, node), { maxLength: 10 }), (edges) => {
      const [from, to] = [edges.map(([a]) => a), edges.map(([, b]) => b)];
      let [walks, length] = [edges, 1];
      for (; length <= nodes && !walks.some(([a, b]) => a === b); length++) {
        walks = walks.flatMap(([a, b]) => edges.filter(([c]) => c === b).map(([, d]) => [a, d]));
      }
      const cycle = shortCycle({ nodes, from, to }, nodes);
      expect(cycle?.length).toBe(length > nodes ? undefined : length);
      for (const [i, edge] of (cycle ?? []).entries()) expect(from[edge]).toBe(to[cycle.at(i - 1)]);
    }),
  );
});
