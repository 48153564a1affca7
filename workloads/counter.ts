/**
 * Counters, as in Jepsen's `counter`. Clients add 1 to 5 and read the sum. Each counter is used only for a while, which
 * bounds the uncertainty from crashed adds. Reads are checked individually, because checking them jointly can be too
 * expensive when crashed adds have different sizes.
 */
import { counter } from '../checkers/properties/counter.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/test-parts.ts';
import { independentObjects } from './independent-objects.ts';
import { stream } from './run-memory.ts';

const deltaMax = 5;

const add = (context: Context): OpDraft => ({ f: 'add', value: context.stream(stream).between(1, deltaMax) });
const read: OpDraft = { f: 'read', value: null };

/** A counter that only the probes use. */
const probeKey = 'recovery';

export const counterWorkload: Workload = {
  name: 'counter',
  summary: 'Adds to counters and reads them. Checks that each read is within the bounds set by the adds so far.',
  service: 'counter',
  judgesAnyOps: true,
  create({ spec }) {
    const ops = each((context) => (context.stream(stream).chance(1, 2) ? add(context) : read));
    return {
      ...independentObjects({ spec, ops, read }),
      probes: [
        { f: 'add', generator: each((context) => ({ ...add(context), key: probeKey })) },
        { f: 'read', generator: each(() => ({ ...read, key: probeKey })) },
      ],
      checkers: [counter()],
    };
  },
};
