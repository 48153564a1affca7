/** The coverage and message cost of a run. A passing verdict applies only to what the run covered. */

import { connectivityOf, isMajority } from '../../checkers/properties/majorities.ts';
import { lineOfHeal, lineOfPhase } from '../../checkers/properties/phases.ts';
import type { History } from '../../history/history.ts';
import type { Test } from '../parts/test.ts';
import { withBothNames } from '../spec/former-names.ts';
import type { Execution, NodeChange } from './execution.ts';

/** The situations that a run exercised, and its message cost. */
export interface Tested {
  /** How often a leader was killed, paused, or partitioned from a majority. Absent if the target has no elections. */
  readonly leadersLost?: number;
  /** The number of elections won. Absent if the target has no elections. */
  readonly elections?: number;
  /** The number of crashes that lost unsynced writes. */
  readonly crashesBeforeSync: number;
  /** The number of conflicts between nodes or transactions. Absent if the target does not count them. */
  readonly conflicts?: number;
  /** The number of the target's coverage points that were reached. */
  readonly coveragePointsReached: number;
  /** @deprecated Use `coveragePointsReached`. */
  readonly marksReached: number;
  /** The names of the coverage points that were never reached. */
  readonly coveragePointsNotReached: readonly string[];
  /** @deprecated Use `coveragePointsNotReached`. */
  readonly marksNotReached: readonly string[];
  /** Messages between nodes per client op. Absent if the runtime does not count messages. */
  readonly messagesPerOp?: number;
  /** The estimated JSON size of those messages per client op, in bytes. */
  readonly bytesPerOp?: number;
}

export function testedBy(test: Test, history: History, execution: Execution): Tested {
  const { coveragePoints, traffic, nodeChanges, coverage = {} } = execution;
  const { system, nodeIds } = test;
  const declared = system.kind === 'state-machine' ? Object.keys(system.coveragePoints) : Object.keys(coverage);
  const { elections, conflicts } = system.kind === 'state-machine' ? (system.countedCoveragePoints ?? {}) : {};
  const reached = declared.filter((name) => coverage[name] ?? (coveragePoints[name] ?? 0) > 0);
  const ops = Math.max(1, countClientOps(test, history));
  return withBothNames({
    ...(elections === undefined
      ? {}
      : { leadersLost: leadersLost(history, nodeIds, nodeChanges), elections: coveragePoints[elections] ?? 0 }),
    crashesBeforeSync: coveragePoints['crash-between-write-and-sync'] ?? 0,
    ...(conflicts === undefined
      ? {}
      : { conflicts: conflicts.reduce((sum, name) => sum + (coveragePoints[name] ?? 0), 0) }),
    coveragePointsReached: reached.length,
    coveragePointsNotReached: declared.filter((name) => !reached.includes(name)),
    ...(traffic === undefined
      ? {}
      : { messagesPerOp: rounded(traffic.messages / ops), bytesPerOp: Math.round(traffic.bytes / ops) }),
  });
}

/**
 * Returns the divisor for messages per op. For a Maelstrom program it counts only the load and the final reads, because
 * Maelstrom has no recovery probes.
 */
export function countClientOps({ system }: Test, history: History): number {
  if (system.kind !== 'program') return history.clientInvocations().length;
  const heal = lineOfHeal(history);
  const final = lineOfPhase(history, 'final-reads') ?? history.length;
  return history.clientInvocations().filter((line) => line < heal || line > final).length;
}

const rounded = (number: number): number => Number(number.toPrecision(3));

function leadersLost(history: History, nodeIds: readonly string[], nodeChanges: readonly NodeChange[]): number {
  const isLeader = new Map<string, boolean>();
  let next = 0;
  let lost = 0;
  connectivityOf(history, nodeIds).forEach(({ from, groups }, i, all) => {
    const now = history.time(from);
    for (; next < nodeChanges.length && nodeChanges[next]!.time < now; next++) {
      isLeader.set(nodeChanges[next]!.node, nodeChanges[next]!.primary);
    }
    const before = all[i - 1]?.groups;
    const wasLost = (node: number): boolean =>
      isMajority(before?.[node], nodeIds.length) && !isMajority(groups[node], nodeIds.length);
    lost += nodeIds.filter((id, node) => isLeader.get(id) === true && wasLost(node)).length;
  });
  return lost;
}

/** Returns the coverage gaps that make a `--strict` verdict unknown, one sentence each. */
export const gapsOf = ({ coveragePointsNotReached }: Tested): readonly string[] =>
  coveragePointsNotReached.length === 0 ? [] : [describeUnreached('The run has not', coveragePointsNotReached)];

/** Lists unreached coverage points and explains what that means for the verdict. */
export function describeUnreached(
  subject: 'The run has not' | 'No run has',
  coveragePoints: readonly string[],
): string {
  const [noun, pronoun] =
    coveragePoints.length === 1 ? ['this coverage point', 'it'] : ['these coverage points', 'them'];
  return `${subject} reached ${noun}: ${coveragePoints.join(', ')}. The verdict does not cover the code behind ${pronoun}.`;
}
