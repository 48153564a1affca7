/** Turns two experiments into a confirmed conflict, after checking that they had the orders that were intended. */

import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import { changeBetween, isAliasOf, type ResultChange } from './result-change.ts';
import { compareRows, effectOf, endOf, isRead, isWrite, mayConflict, ranked, type Statements } from './statements.ts';

export interface OrderExperiment {
  /** The run that is explained. */
  readonly failing: Statements;
  /** A run in which the early statement came later, and which passed. */
  readonly swapped: Statements;
  /** A run that failed, and that has the same seed and similar delays. */
  readonly control: Statements;
  /** The tables and columns in the failed check, such as `payment` and `order.total`. */
  readonly places: readonly string[];
}

/** Two statements of the failing run. The failure disappears if the early one follows the late one and its commit. */
export interface Conflict extends OrderExperiment {
  readonly early: ApplicationStep;
  readonly late: ApplicationStep;
  /** A write of another table that has also changed the early statement's result. Either may be the one that matters. */
  readonly rival: ApplicationStep | undefined;
  /** The early statement's result in that order. */
  readonly change: ResultChange | undefined;
}

/** Returns the first changed column of a result that the write sets. */
function changedColumnOf(write: ApplicationStep, change: ResultChange | undefined): string | undefined {
  const columns = [...(effectOf(write)?.assigned.keys() ?? [])];
  return change?.columns.find((alias) => columns.some((column) => isAliasOf(alias, column)));
}

/** Rates how well a write accounts for the change in a read's result. */
function fitOf(read: ApplicationStep, write: ApplicationStep, change: ResultChange | undefined): number {
  const isMainTable = write.writes?.[0] === read.reads?.[0];
  return (
    4 * Number(changedColumnOf(write, change) !== undefined) +
    2 * Number(effectOf(write)?.verb !== 'update') +
    Number(isMainTable)
  );
}

const finalStatementOf = (step: ApplicationStep, run: Statements): ApplicationStep | undefined =>
  isWrite(step) ? run.commitOf(step) : step;

/** @param candidates The statements of the other request that may conflict with `early`. */
export function confirmedConflict(
  experiment: OrderExperiment,
  early: ApplicationStep,
  candidates: readonly ApplicationStep[],
): Conflict | undefined {
  const { failing, swapped, control } = experiment;
  const [moved, unmoved] = [swapped, control].map((run) => run.counterpartOf(early, failing));
  if (moved?.response === undefined || unmoved === undefined) return undefined;
  const change = changeBetween(unmoved, moved);
  // A read that returns the same either way has only changed the timing of something else.
  if (isRead(early) && change === undefined) return undefined;
  const hasChangedPlace = (late: ApplicationStep): boolean => {
    const counterpart = swapped.counterpartOf(late, failing);
    const final = counterpart && finalStatementOf(counterpart, swapped);
    const wasLater = endOf(early) < endOf(finalStatementOf(late, failing) ?? late);
    return wasLater && final !== undefined && endOf(final) <= endOf(moved) && compareRows(early, late) !== 'different';
  };
  const [late, ...others] = ranked(candidates.filter(hasChangedPlace), (each) =>
    isRead(early) ? fitOf(early, each, change) : 0,
  );
  // A read of the clock changes with any delay.
  if (late === undefined || (isRead(early) && change?.followsClock && !changedColumnOf(late, change))) return undefined;
  const column = changedColumnOf(late, change);
  const rival = others.find((each) => !mayConflict(each, late) && (changedColumnOf(each, change) ?? column) !== column);
  const preferred = [column, rival && changedColumnOf(rival, change)];
  return { ...experiment, early, late, rival, change: changeBetween(unmoved, moved, preferred) };
}
