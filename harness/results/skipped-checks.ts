/** The checks that a target declares, but that a run could not make. */

import type { Verdict } from '../../checkers/checker.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { Execution } from '../run/interfaces.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import type { Test } from '../spec/resolved-test.ts';

/** A check that the verdict does not cover. */
export interface SkippedCheck {
  /** The field that declares it, in the target or, for `unfinished`, in the descriptions of its nodes. */
  readonly check: 'invariants' | 'servesMajority' | 'unfinished' | 'raftTerms' | 'digests';
  /** A clause that says why it was not made. */
  readonly reason: string;
}

export function skippedChecksOf(
  { system, spec }: Test,
  { termPolls = [], startFailure }: Execution,
  checkers: Readonly<Record<string, Verdict>>,
): readonly SkippedCheck[] {
  if (startFailure !== undefined) return [];
  const skipped: SkippedCheck[] = [];
  if (system.kind === 'state-machine') {
    const { inProcess, virtualTime } = capabilitiesOf(spec.runtime);
    const reason = 'checked only with --runtime sim';
    if (!inProcess && system.invariants.length > 0) skipped.push({ check: 'invariants', reason });
    if (!virtualTime && system.servesMajority !== undefined) skipped.push({ check: 'servesMajority', reason });
    if (!inProcess) skipped.push({ check: 'unfinished', reason });
  } else if (system.invariants.length > 0) {
    skipped.push({ check: 'invariants', reason: 'checked only for state machines' });
  }
  if (system.kind !== 'server') return skipped;
  if (system.raftTerms && !termPolls.some(({ term }) => term > 0))
    skipped.push({ check: 'raftTerms', reason: 'status never reported a term above 0' });
  if (system.digests !== undefined && !checkers.convergence?.comparedDigests)
    skipped.push({ check: 'digests', reason: 'no two nodes reported a digest at the same position' });
  return skipped;
}

/** Returns one phrase for each reason. */
export const describeSkipped = (skipped: readonly SkippedCheck[] = []): readonly string[] =>
  [...groupBy(skipped, ({ reason }) => reason)].map(
    ([reason, group]) => `${group.map(({ check }) => check).join(', ')} (${reason})`,
  );
