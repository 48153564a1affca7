/** The runs with which the explanation of a cluster's finding is tested. */

import { isDeepStrictEqual } from 'node:util';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { siteNamesOf } from '../../harness/recording/site-names.ts';
import type { TimedFault } from '../../harness/schedule/fault-syntax.ts';
import { instantCrashes } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';

/** A simulated run with its trace. */
export interface SteppedRun {
  readonly steps: readonly ProgramStep[];
  /** The invocation and the completion of each fault, without selectors. */
  readonly faults: readonly TimedFault[];
  /** The times at which episodes and their checks ended. */
  readonly episodeEndsNs?: readonly number[];
}

export interface RepeatedRun extends SteppedRun {
  readonly hasPassed: boolean;
  /** Whether it has the violation of the original run. */
  readonly hasFailed: boolean;
}

/** Resolves with undefined if the run had no verdict. */
export type Repeat = (spec: TestSpec) => Promise<RepeatedRun | undefined>;

/** Whether the nodes of both runs have made the same file operations before a time. */
export function hasSameFileSteps(run: SteppedRun, original: SteppedRun, beforeNs: number): boolean {
  const madeIn = ({ steps }: SteppedRun): readonly string[] =>
    steps
      .filter(({ kind, sentNs }) => kind === 'file' && sentNs < beforeNs)
      .map((step) => `${step.sentNs} ${step.from} ${siteNamesOf(step)[0]}`);
  return isDeepStrictEqual(madeIn(run), madeIn(original));
}

const isCrash = (fault: TimedFault['fault'] | undefined): boolean => instantCrashes.includes(fault?.f ?? '');

const crashesIn = ({ faults }: SteppedRun): number => faults.filter(({ fault }) => isCrash(fault)).length / 2;

/**
 * A run in which a trigger has not fired lacks all the log lines of a restart, and so is useless for a comparison.
 *
 * @param omitted A fault that the run leaves out on purpose.
 */
export const hasSameCrashes = (run: SteppedRun, original: SteppedRun, omitted?: TimedFault): boolean =>
  crashesIn(run) + (isCrash(omitted?.fault) ? 1 : 0) === crashesIn(original);
