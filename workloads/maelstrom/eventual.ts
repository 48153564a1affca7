/** The shared parts of Maelstrom's broadcast, g-set, and counters, in which a write reaches other nodes only eventually. */
import type { Checker } from '../../checkers/checker.ts';
import { lineOfPhase } from '../../checkers/properties/phases.ts';
import { each, eachThread, mix, once } from '../../harness/generators/combinators.ts';
import type { Generator, OpDraft } from '../../harness/generators/generator.ts';
import type { WorkloadParts } from '../../harness/parts/test-parts.ts';

const read: OpDraft = { f: 'read', value: null };

/**
 * Makes the verdict unknown if the run ended before its final reads, as on Ctrl-C, because writes may still have been
 * propagating.
 */
export const afterFinalReads = ({ name, check }: Checker): Checker => ({
  name,
  check: (history) =>
    lineOfPhase(history, 'final-reads') === undefined
      ? { valid: 'unknown', reason: 'the run ended before its final reads' }
      : check(history),
});

/** Writes and reads in equal parts, then one final read by each client. */
export const eventualParts = (writes: Generator): Omit<WorkloadParts, 'checkers'> => ({
  generator: mix([writes, each(() => read)], 'workload'),
  probes: [{ f: 'read', generator: each(() => read), isScan: true }],
  finalReads: eachThread(once(read)),
});
