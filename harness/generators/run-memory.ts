/**
 * State that the generators of one run share. The probes and the final reads are separate generators that do not see
 * earlier events, so the state is kept outside them. It is keyed by one of the run's random streams, which no other run
 * shares.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { Random } from '../support/random.ts';
import type { Context } from './generator.ts';

/** The name of the random stream for workloads. */
export const stream = 'workload';

/**
 * Returns an accessor for per-run state. The state must only accumulate, so that asking a generator twice is harmless.
 */
export function runMemory<Memory>(create: () => Memory): (context: Context) => Memory {
  const memories = new WeakMap<Random, Memory>();
  return (context) => getOrInsert(memories, context.stream(stream), create);
}

/** Returns a per-run counter that starts at 1. Discarded ops leave gaps. */
export function freshNumbers(): (context: Context) => number {
  const memory = runMemory(() => ({ last: 0 }));
  return (context) => ++memory(context).last;
}
