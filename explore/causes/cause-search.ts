/** Finds the cause of a failed scenario or audit, by repeating its run with one change at a time. */

import { confirmedConflict } from '../../application/causes/conflict.ts';
import { causeOfConflict } from '../../application/causes/conflict-cause.ts';
import { causeOfFault, causeOfInterruption, mainWriteOf } from '../../application/causes/fault-cause.ts';
import {
  areRelated,
  endOf,
  haveSameSender,
  isRead,
  isWrite,
  ranked,
  Statements,
  startOf,
  tablesOf,
  touches,
} from '../../application/causes/statements.ts';
import {
  type ApplicationStep,
  type Cause,
  type ChangedRun,
  inconclusive,
} from '../../harness/explanations/application-trace.ts';
import type { Intervention } from '../../harness/spec/intervention.ts';
import { bisectFaults } from './bisection.ts';
import { type SuspectedConflict, suspectedConflicts } from './suspected-conflicts.ts';

type Step = ApplicationStep;

export interface FailedRun {
  readonly steps: readonly Step[];
  /** The steps at which faults begin. */
  readonly faults: readonly Step[];
  /** The text of the failed check, with its rows and its query. */
  readonly check: string;
  /** The number of runs that the search may make. */
  readonly runsMax: number;
  repeat(intervention: Intervention): Promise<ChangedRun>;
}

const conflictsMax = 4;
const interruptedWritesMax = 100;

/** Returns the tables that the check names, and those that the last request read, since a scenario checks its reply. */
function checkedTablesOf(run: Statements, check: string): readonly string[] {
  const lastQuery = run.steps.findLast(({ kind }) => kind === 'request');
  const words = new Set(`${check} ${lastQuery?.text}`.match(/\w+/g));
  const lastReads =
    lastQuery === undefined ? [] : run.after(lastQuery).filter((each) => isRead(each) && each.node === lastQuery.node);
  return [
    ...new Set([...run.all.flatMap(tablesOf).filter((table) => words.has(table)), ...lastReads.flatMap(tablesOf)]),
  ];
}

const isUnanswered = ({ response, isLost }: Step): boolean => response === undefined || isLost === true;

export class CauseSearch {
  readonly #run: FailedRun;
  readonly #failing: Statements;
  readonly #tables: readonly string[];
  #runs = 0;

  constructor(run: FailedRun) {
    this.#run = run;
    this.#failing = new Statements(run.steps);
    this.#tables = checkedTablesOf(this.#failing, run.check);
  }

  /** A fault often only gives a race its chance, so the likeliest conflict is tried before the faults. */
  async find(): Promise<Cause | undefined> {
    const [likeliest, ...others] = suspectedConflicts(this.#failing, this.#tables).slice(0, conflictsMax);
    let cause = (likeliest && (await this.#tryConflict(likeliest))) ?? (await this.#tryFaults());
    for (const other of others) cause ??= await this.#tryConflict(other);
    return cause;
  }

  async #repeat(intervention: Intervention): Promise<ChangedRun> {
    return this.#runs++ < this.#run.runsMax ? this.#run.repeat(intervention) : inconclusive;
  }

  /** A run that differs before its intervention says nothing about the failing one. */
  #agreesUntilDelay(run: Statements, latestMs = Number.POSITIVE_INFINITY): boolean {
    const delayed = run.steps.filter(({ isDelayed }) => isDelayed);
    const originals = delayed.flatMap((step) => this.#failing.counterpartOf(step, run) ?? []);
    return run.agreesWith(this.#failing, Math.min(latestMs, ...[...delayed, ...originals].map(startOf)));
  }

  /** Any delay may hide a race by chance, so the failure must also survive the same delay just after the statement. */
  async #tryConflict({ pairs, exclusion }: SuspectedConflict): Promise<Cause | undefined> {
    const swapped = await this.#repeat({ ...exclusion, isControl: false });
    const control = swapped.hasPassed ? await this.#repeat({ ...exclusion, isControl: true }) : inconclusive;
    if (!control.hasFailed) return undefined;
    const failing = this.#failing;
    const experiment = {
      failing,
      swapped: new Statements(swapped.steps),
      control: new Statements(control.steps),
      places: this.#tables,
    };
    if (![experiment.swapped, experiment.control].every((run) => this.#agreesUntilDelay(run))) return undefined;
    for (const early of new Set(pairs.map((pair) => pair.early))) {
      if (!experiment.swapped.counterpartOf(early, failing)?.isDelayed) continue;
      const conflict = confirmedConflict(
        experiment,
        early,
        pairs.flatMap((pair) => (pair.early === early ? pair.late : [])),
      );
      if (conflict !== undefined) return causeOfConflict(conflict);
    }
    return undefined;
  }

  async #tryFaults(): Promise<Cause | undefined> {
    const { faults } = this.#run;
    const { all } = this.#failing;
    const isHit = (step: Step): boolean => isUnanswered(step) && (step.writes?.length ?? 0) > 0;
    if (!all.some(isWrite) || (!all.some(isHit) && faults.every(({ kind }) => kind !== 'crash'))) return undefined;
    const decisive = await bisectFaults(faults.length, (index) =>
      this.#repeat({ type: 'fewer-faults', fromMs: faults[index]!.atMs }),
    );
    if (decisive === undefined) return undefined;
    const [fault, next] = [faults[decisive.index]!, faults[decisive.index + 1]];
    const undisturbed = new Statements(decisive.passing.steps);
    if (!undisturbed.agreesWith(this.#failing, fault.atMs)) return undefined;
    const failing = this.#failing.withCallersFrom(undisturbed);
    const interruption = fault.kind === 'crash' ? await this.#tryCrash(fault, failing, undisturbed) : undefined;
    const isHitByFault = (step: Step): boolean => {
      const counterpart = undisturbed.counterpartOf(step, failing);
      return (
        counterpart !== undefined &&
        !isUnanswered(counterpart) &&
        startOf(step) < (next?.atMs ?? Number.POSITIVE_INFINITY)
      );
    };
    const [hit] = ranked(
      failing.all.filter(isHit).filter(isHitByFault),
      (each) => Number(touches(each, this.#tables)) + Number(each.response !== undefined),
    );
    return interruption ?? (hit && causeOfFault(failing, fault, hit, next === undefined, this.#tables));
  }

  /** The run without the crash shows the writes that the crash has prevented. */
  async #tryCrash(crash: Step, failing: Statements, undisturbed: Statements): Promise<Cause | undefined> {
    const commitsIn = (run: Statements): readonly Step[] => [
      ...new Set(run.all.flatMap((each) => (each.node === crash.node && isWrite(each) && run.commitOf(each)) || [])),
    ];
    const executed = commitsIn(failing).filter((each) => startOf(each) <= crash.atMs);
    const counterparts = new Set(executed.map((each) => undisturbed.counterpartOf(each, failing)));
    const prevented = commitsIn(undisturbed).filter((each) => !counterparts.has(each) && endOf(each) > crash.atMs);
    const done = executed
      .slice(-interruptedWritesMax)
      .findLast((each) => prevented.some((other) => areRelated(each, other)));
    if (done === undefined) return undefined;
    const rest = prevented.filter((each) => areRelated(each, done));
    const last = rest.findLast((each) => haveSameSender(each, done)) ?? rest[0]!;
    const crashAt = async (step: Step, isAfter: boolean): Promise<ChangedRun> => {
      const place = { node: step.node, site: step.site!, sentMs: startOf(step), isAfter };
      const run = await this.#repeat({
        type: 'fewer-faults',
        fromMs: crash.atMs,
        crash: place,
      });
      const hasCrashed = run.steps.some(({ isDelayed }) => isDelayed);
      return hasCrashed && this.#agreesUntilDelay(new Statements(run.steps), crash.atMs) ? run : inconclusive;
    };
    // The moved crash is also shorter, so it must still cause the failure at the original place.
    if (!(await crashAt(done, false)).hasPassed || !(await crashAt(done, true)).hasFailed) return undefined;
    const passesIfLater = (await crashAt(last, true)).hasPassed;
    const write = mainWriteOf(rest[0]!, undisturbed, this.#tables);
    const sent = failing.counterpartOf(write, undisturbed);
    const missing = sent !== undefined && startOf(sent) <= crash.atMs ? sent : write;
    return causeOfInterruption({
      failing,
      crash,
      done,
      missing,
      isOneRequest: haveSameSender(done, write),
      passesIfEarlier: true,
      passesIfLater,
      tables: this.#tables,
    });
  }
}
