/**
 * Tries one adjustment of a harvest's server at a time, and keeps it only if it changes the failure without making it earlier. A
 * needless one could cause false findings, and its warning would blame a field that is right.
 */

import { type Adjustment, corrections, experiments, type Remedies, type ServerFailure } from './adjustments.ts';
import type { ServerAdjustments } from './suite-server.ts';

const progressOf = ({ hasStarted, start }: ServerFailure): number =>
  hasStarted ? 2 : Number(start?.hasReachedDatabase === true);

/** Leaves out times and ids. */
const causeOf = ({ symptom }: ServerFailure): string => symptom.replace(/\d+/g, '');

export class AdjustmentSearch<Failure extends ServerFailure> {
  /** The adjustments for the next start. */
  current: ServerAdjustments;
  /** The failure that says most about the target. That of an experiment counts only if the server has got further. */
  reported: Failure | undefined;
  readonly #remedies: Remedies;
  #kept: { readonly adjustments: ServerAdjustments; readonly failure: Failure } | undefined;
  /** The descriptions of the adjustments that have not changed the kept failure. */
  readonly #tried = new Set<string>();
  #isExperiment = false;

  constructor(first: ServerAdjustments, remedies: Remedies) {
    this.current = first;
    this.#remedies = remedies;
  }

  /** Takes the failure of `current`. Returns the adjustment that replaces it, or undefined if nothing is left to try. */
  next(failure: Failure): Adjustment | undefined {
    if (this.#isProgress(failure)) this.#keep(failure);
    const { adjustments, failure: kept } = this.#kept!;
    for (const step of [...corrections, ...experiments]) {
      const next = step(adjustments, kept, this.#remedies);
      if (next === undefined || this.#tried.has(next.description)) continue;
      this.#tried.add(next.description);
      this.#isExperiment = !corrections.includes(step);
      this.current = next.adjustments;
      return next;
    }
    return undefined;
  }

  #isProgress(failure: Failure): boolean {
    const before = this.#kept?.failure;
    if (before === undefined) return true;
    return (progressOf(failure) - progressOf(before) || Number(causeOf(failure) !== causeOf(before))) > 0;
  }

  #keep(failure: Failure): void {
    if (!this.#isExperiment || progressOf(failure) > progressOf(this.reported!)) this.reported = failure;
    this.#kept = { adjustments: this.current, failure };
    this.#tried.clear();
  }
}
