/**
 * Counters, as in Jepsen's `counter`. Clients add 1 to 5 and read the sum. Each counter is used only for a while, which
 * bounds the uncertainty from crashed adds. Reads are checked individually, because checking them jointly can be too
 * expensive when crashed adds have different sizes.
 */
import { counter } from '../checkers/properties/counter.ts';
import type { Context } from '../harness/generators/generator.ts';
import { stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { updatesAndReads } from './independent-objects.ts';

const deltaMax = 5;

const randomDelta = (context: Context): number => context.stream(stream).between(1, deltaMax);

export const counterWorkload: Workload = {
  name: 'counter',
  summary: 'Adds to counters and reads them. Checks that each read is within the bounds set by the adds so far.',
  service: 'counter',
  checksAnyOps: true,
  create: ({ spec }) => ({ ...updatesAndReads(spec, 'add', randomDelta), checkers: [counter()] }),
};
