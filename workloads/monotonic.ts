/**
 * Jepsen's `monotonic` test for CockroachDB. Each add inserts a row with a number above all others and its
 * transaction's timestamp. The final reads return all rows in timestamp order.
 */
import { monotonic } from '../checkers/properties/monotonic.ts';
import { eachThread, once, repeat } from '../harness/generators/combinators.ts';
import type { OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/parts/test-parts.ts';

const add: OpDraft = { f: 'add', value: null };
const read: OpDraft = { f: 'read', value: null };

export const monotonicWorkload: Workload = {
  name: 'monotonic',
  summary:
    'Inserts rows with increasing numbers. Checks that the numbers increase in timestamp order and that no row is lost.',
  service: 'rows',
  create: () => ({
    generator: repeat(add),
    probes: [
      { f: 'add', generator: repeat(add) },
      { f: 'read', generator: repeat(read) },
    ],
    finalReads: eachThread(once(read)),
    checkers: [monotonic()],
  }),
};
