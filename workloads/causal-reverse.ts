/**
 * Checks that a later write is never visible without an earlier one, as in Jepsen's tests/causal_reverse.clj. Each
 * value is written once and reads return all values, so each key is used only for a while.
 */
import { causalReverse } from '../checkers/properties/causal-reverse.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/test-parts.ts';
import { independentObjects } from './independent-objects.ts';
import { freshNumbers, stream } from './run-memory.ts';

const value = freshNumbers();

const write = (context: Context): OpDraft => ({ f: 'write', value: value(context) });
const read: OpDraft = { f: 'read', value: null };

/** A key that only the probes use. */
const probeKey = 'recovery';

export const causalReverseWorkload: Workload = {
  name: 'causal-reverse',
  summary:
    'Writes unique values and reads all of them. Checks that a read which sees a write also sees every write acknowledged before that one began.',
  service: 'set',
  create({ spec }) {
    const ops = each((context) => (context.stream(stream).chance(1, 2) ? write(context) : read));
    return {
      ...independentObjects({ spec, ops, read }),
      probes: [
        { f: 'write', generator: each((context) => ({ ...write(context), key: probeKey })) },
        { f: 'read', generator: each(() => ({ ...read, key: probeKey })) },
      ],
      checkers: [causalReverse],
    };
  },
};
