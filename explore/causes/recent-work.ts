/** Chooses the log lines that show the work of a node before a violation. Most lines of a cluster are about its connections. */

import { groupBy } from '../../checkers/group-by.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import type { SteppedRun } from './experiments.ts';
import { kindOf, logKindsIn, logsIn } from './unusual-logs.ts';

export interface Period {
  readonly node: string;
  readonly fromNs: number;
  readonly toNs: number;
}

/**
 * Returns the node's latest line of each kind that is new in the period, in their order. If there are too many, it prefers kinds that
 * passing runs lack, lines next to a file operation, kinds that no other node has logged, and then later lines.
 */
export function recentWorkOf(
  steps: readonly ProgramStep[],
  { node, fromNs, toNs }: Period,
  countMax: number,
  passing: readonly SteppedRun[] = [],
): readonly ProgramStep[] {
  const own = steps.filter(
    ({ kind, from, sentNs }) => from === node && sentNs <= toNs && (kind === 'log' || kind === 'file'),
  );
  const besideFiles = new Set(own.filter((_, i) => own[i - 1]?.kind === 'file' || own[i + 1]?.kind === 'file'));
  const kindsOfOthers = logKindsIn(steps.filter(({ from }) => from !== node));
  const kindsOfPassing = passing.map((run) => logKindsIn(run.steps));
  const passingWithout = (step: ProgramStep): number =>
    kindsOfPassing.filter((kinds) => !kinds.has(kindOf(step))).length;
  const weightOf = (step: ProgramStep): number =>
    passingWithout(step) + Number(besideFiles.has(step)) + Number(!kindsOfOthers.has(kindOf(step)));
  const latest = [...groupBy(logsIn(own), kindOf).values()].flatMap((lines) =>
    lines[0]!.sentNs >= fromNs ? lines.slice(-1) : [],
  );
  const chosen = new Set(latest.sort((a, b) => weightOf(b) - weightOf(a) || b.sentNs - a.sentNs).slice(0, countMax));
  return own.filter((step) => chosen.has(step));
}
