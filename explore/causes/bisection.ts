/** Finds the fault with which a violation appears, by repeating its run with only some of its first faults. */

interface Outcome {
  readonly hasPassed: boolean;
  readonly hasFailed: boolean;
}

export interface DecisiveFault<Run> {
  /** The run passes with only the faults before this one, and fails with this one too. */
  readonly index: number;
  readonly passing: Run;
}

/**
 * Makes about log2(`count`) runs. Resolves with undefined if the violation needs no fault, or if a run neither passes nor fails.
 *
 * @param count The number of faults of the failing run.
 * @param repeatBefore Repeats the run with only the faults before an index.
 */
export async function bisectFaults<Run extends Outcome>(
  count: number,
  repeatBefore: (index: number) => Promise<Run | undefined>,
): Promise<DecisiveFault<Run> | undefined> {
  let [passes, fails] = [-1, count];
  let passing: Run | undefined;
  while (fails - passes > 1) {
    const middle = (passes + fails) >> 1;
    const run = await repeatBefore(middle);
    if (run?.hasPassed) [passes, passing] = [middle, run];
    else if (run?.hasFailed) fails = middle;
    else return undefined;
  }
  return passing && { index: passes, passing };
}
