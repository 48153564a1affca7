/**
 * Checks that a later write is never visible without an earlier one, as in Jepsen's tests/causal_reverse.clj. Each
 * value is written once and reads return all values, so each key is used only for a while.
 */
import { causalReverse } from '../checkers/properties/causal-reverse.ts';
import { freshNumbers } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { updatesAndReads } from './independent-objects.ts';

const freshValue = freshNumbers();

export const causalReverseWorkload: Workload = {
  name: 'causal-reverse',
  summary:
    'Writes unique values and reads all of them. Checks that a read which sees a write also sees every write acknowledged before that one began.',
  service: 'set',
  create: ({ spec }) => ({ ...updatesAndReads(spec, 'write', freshValue), checkers: [causalReverse] }),
};
