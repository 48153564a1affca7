/** Decides the order of a search's work: recent changes first, and then each stage for the pairs that have waited longest. */

import { groupBy } from '../../checkers/group-by.ts';
import { type Stage, stages } from './orders.ts';
import { type Pair, ranks } from './pairs.ts';

/** The claim of a pair to an early turn, as earlier searches give it. */
export interface Priority {
  /** `unresolved` means that it has not passed since an earlier change, or that its finding is about to be accepted. */
  readonly urgency: 'changed' | 'unresolved' | undefined;
  /** For each stage that it has had, the number of the latest search that gave it that stage. */
  readonly turns: readonly number[];
}

/** Pairs that get one stage, after which their minor differences are confirmed. */
export interface Round<Check> {
  readonly stage: Stage;
  readonly checks: readonly Check[];
}

/** A crash costs a restart, so crashes come late. A short search still tries one after each of these numbers of pairs. */
const pairsBeforeCrashes = [6, 18, 54, 162];

/** The later stages have so many orders that one busy route would keep all others waiting. */
const urgentStageCount = 2;

function ranked<Check extends { readonly pair: Pair }>(checks: readonly Check[]): readonly Check[] {
  const sorted = checks.toSorted((a, b) => ranks[a.pair.rank] - ranks[b.pair.rank]);
  // Explaining one crash of a large application costs as much as racing many routes.
  const turns = pairsBeforeCrashes.filter((count) => count >= sorted.length / 10);
  const crashes = sorted.filter(({ pair }) => pair.form === 'crash');
  return [...new Set(sorted.flatMap((check, i) => (turns.includes(i + 1) ? [check, ...crashes.splice(0, 1)] : check)))];
}

export function agendaOf<Check extends { readonly pair: Pair }>(
  all: readonly Check[],
  stageCount: number,
  priorityOf: (pair: Pair) => Priority,
): readonly Round<Check>[] {
  const byUrgency = groupBy(all, ({ pair }) => priorityOf(pair).urgency);
  const roundsOf = (urgency: Priority['urgency'], stage: Stage): readonly Round<Check>[] =>
    [...groupBy(byUrgency.get(urgency) ?? [], ({ pair }) => priorityOf(pair).turns[stages.indexOf(stage)] ?? 0)]
      .sort(([a], [b]) => a - b)
      .flatMap(([, checks]) => [...groupBy(ranked(checks), ({ pair }) => ranks[pair.rank] <= ranks.crash).values()])
      .map((checks) => ({ stage, checks }));
  const urgencies = ['changed', 'unresolved', undefined] as const;
  const early = stages.slice(0, Math.min(stageCount, urgentStageCount));
  const late = stages.slice(urgentStageCount, stageCount);
  return [
    ...urgencies.flatMap((urgency) => early.flatMap((stage) => roundsOf(urgency, stage))),
    ...late.flatMap((stage) => urgencies.flatMap((urgency) => roundsOf(urgency, stage))),
  ];
}
