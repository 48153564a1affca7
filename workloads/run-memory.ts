/**
 * State that the generators of one run share. The probes and the final reads are separate generators that do not see
 * earlier events, so the state is kept outside them. It is keyed by one of the run's random streams, which no other run
 * shares.
 */
import type { Context, Emission, Generator } from '../harness/generators/generator.ts';
import type { Random } from '../harness/random.ts';
import type { Op } from '../history/op.ts';

/** The name of the random stream for workloads. */
export const stream = 'workload';

/**
 * Returns an accessor for per-run state. The state must only accumulate, so that asking a generator twice is harmless.
 */
export function runMemory<Memory>(create: () => Memory): (context: Context) => Memory {
  const memories = new WeakMap<Random, Memory>();
  return (context) => {
    const run = context.stream(stream);
    let memory = memories.get(run);
    if (memory === undefined) {
      memory = create();
      memories.set(run, memory);
    }
    return memory;
  };
}

/** Returns a per-run counter that starts at 1. Discarded ops leave gaps. */
export function freshNumbers(): (context: Context) => number {
  const memory = runMemory(() => ({ last: 0 }));
  return (context) => ++memory(context).last;
}

/** Passes every event to `observe`, which may add to the run's state. The generator itself receives no events. */
export function observed(generator: Generator, observe: (context: Context, event: Op) => void): Generator {
  return {
    op(context) {
      const emission = generator.op(context);
      if (emission === null) return null;
      const [op, rest] = emission;
      return [op, observed(rest, observe)] as Emission;
    },
    update(context, event) {
      observe(context, event);
      return this;
    },
  };
}
