/** Compares the file operations of a failing run with those of similar runs that pass. A server may discard data without a log line. */

import type { NodeEvent } from '../../harness/recording/node-event.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { siteNamesOf } from '../../harness/recording/site-names.ts';
import { textLengthMax } from './unusual-logs.ts';

const removalsMax = 3;

/** Renames come first, because servers also remove and truncate files that they have only just created. */
const removals = [/^rename /, /^(?:unlink|rmdir|f?truncate) \//];

export const fileEventOf = ({ from, sentNs, text }: ProgramStep): NodeEvent => ({
  node: from,
  atNs: sentNs,
  text: shortened(text, textLengthMax),
});

const removalsIn = (steps: readonly ProgramStep[]): readonly ProgramStep[] =>
  removals.flatMap((pattern) => steps.filter(({ kind, text }) => kind === 'file' && pattern.test(text)));

const siteOf = (step: ProgramStep): string => siteNamesOf(step)[0];

/** Returns the first few renames, removals, and truncations whose sites no passing run has, in their order. */
export function unusualRemovalsOf(
  failing: readonly ProgramStep[],
  passing: readonly ProgramStep[],
): readonly ProgramStep[] {
  const known = new Set(removalsIn(passing).map(siteOf));
  return removalsIn(failing)
    .filter((step) => !known.has(siteOf(step)) && known.add(siteOf(step)))
    .slice(0, removalsMax)
    .sort((a, b) => a.sentNs - b.sentNs);
}
