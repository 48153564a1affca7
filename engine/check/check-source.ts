/** Reads and checks one file, stream, or stored run. */
import type { Verdict } from '../../checkers/checker.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { TimeOrder } from '../../history/by-time.ts';
import { displayList } from '../../history/display.ts';
import { History } from '../../history/history.ts';
import { NoHistory } from '../../history/malformed.ts';
import { CheckAbandoned, withinTime } from '../../history-check/check-abandoned.ts';
import { decide } from '../../history-check/decide.ts';
import type { HistoryChecker, SuppliedFacts } from '../../history-check/history-checker.ts';
import type { OpNames } from '../../history-check/prepare.ts';
import { readPrepared } from '../../history-check/read-history.ts';
import { runCheckers } from '../../history-check/run-checkers.ts';
import {
  type CustomWorkloads,
  checkableWorkloads,
  createCheckerFor,
  workloadOfRun,
} from '../../history-check/workloads.ts';
import type { GivenOptions } from '../options/table.ts';
import type { Session } from '../progress.ts';
import { type CheckedHistory, type CheckOutcome, checkedHistory, orderOf } from './checked-history.ts';
import type { Source } from './sources.ts';

/** The settings shared by all histories of one call. */
export interface CheckPlan extends Session {
  readonly options: GivenOptions<'check'>;
  /** Whether to compute the evidence for a violation. */
  readonly evidence: boolean | 'explanation' | 'story';
  readonly models: readonly string[];
  readonly facts: SuppliedFacts;
  readonly custom: CustomWorkloads;
  /** The options that have already caused a warning. */
  readonly warnedOptions: Set<string>;
}

export interface JudgedHistory {
  readonly checked: CheckedHistory;
  /** The history that the indexes in the evidence refer to. */
  readonly history: History;
  /** Absent if nothing was checked, or if the run's own checkers were used. @internal */
  readonly judge?: HistoryChecker;
}

/** `performance` would add a millisecond to the start of every check. */
const nowMs = (): number => process.uptime() * 1000;

/** A placeholder for a history that could not be read completely. */
export const emptyHistory = History.from([]);

export async function checkSource(source: Source, plan: CheckPlan): Promise<JudgedHistory> {
  const outcome = await readAndCheck(source, plan);
  const { history = emptyHistory, checker } = outcome;
  return { checked: checkedHistory(source, outcome, plan.options), history, ...(checker && { judge: checker }) };
}

async function readAndCheck(source: Source, plan: CheckPlan): Promise<CheckOutcome> {
  const { options, emit } = plan;
  const deadline = new Deadline(options.timeoutMs, plan.signal);
  const startMs = nowMs();
  const elapsedMs = (): number => Math.round(nowMs() - startMs);
  emit({ type: 'reading', file: source.name, bytes: 0 });
  try {
    const lines = await readPrepared(source, {
      order: orderOf(source, options),
      workload: opNamesOf(source, plan),
      key: options.key,
      models: plan.models,
      initial: plan.facts.objects.initial,
      onProgress(bytes) {
        if (deadline.hasExpired()) throw new CheckAbandoned(`${deadline.cause()} while the history was read`);
        emit({ type: 'reading', file: source.name, bytes });
      },
    });
    const { history } = lines;
    if (source.found === 'by-content' && history.length === 0 && history.gaps.length === 0) {
      throw new NoHistory(source.name, 1, 1, 'a history', 'no ops');
    }
    const parseMs = elapsedMs();
    return { ...(await checkLines(source, lines, plan, deadline)), parseMs, checkMs: elapsedMs() - parseMs };
  } catch (error) {
    if (!(error instanceof CheckAbandoned)) throw error;
    return { verdict: { valid: 'unknown', reason: error.message }, parseMs: elapsedMs() };
  }
}

/** Returns the workload to whose op names the reader should normalize. A run's own checkers need the recorded names. */
function opNamesOf({ run }: Source, { options: { workload }, custom }: CheckPlan): string | OpNames | undefined {
  if (workload !== undefined) return checkableWorkloads.has(workload) ? workload : custom.get(workload);
  return run === undefined ? undefined : (workloadOfRun(run.spec.workload) ?? { fs: [] });
}

async function checkLines(
  { name: file, run, logs }: Source,
  lines: TimeOrder,
  plan: CheckPlan,
  deadline: Deadline,
): Promise<Omit<CheckOutcome, 'parseMs'>> {
  const { options, models, facts, custom, emit } = plan;
  const { history } = lines;
  // A run's own checker knows only the standard accounts.
  const hasOtherAccounts = run?.spec.workload === 'bank' && (options.total ?? options.accounts) !== undefined;
  const hasOwnCheckers = run === undefined || run.spec.isScenario || run.results?.checkers['start-up'] !== undefined;
  const storedWorkload = hasOwnCheckers ? undefined : workloadOfRun(run.spec.workload);
  const workload = options.workload ?? (hasOtherAccounts ? 'bank' : storedWorkload);
  if (run !== undefined && workload === undefined) {
    const { checkWithRunCheckers } = await import('./check-run.ts');
    const verdict = await checkWithRunCheckers(history, run, (work) => deadline.limit(work));
    const notes = Object.values(verdict.checkers ?? {}).flatMap(({ warning }) => warning ?? []);
    return { verdict, runWorkload: run.spec.workload, history, notes };
  }
  // The availability of a run depends on its faults and on the target's guarantees.
  const runChecker =
    run && workload === 'availability' ? (await import('./check-run.ts')).availabilityOfRun(run) : undefined;
  const steps = decide(lines, {
    file,
    workload,
    models,
    facts,
    checkerOf(name) {
      const checker = createCheckerFor(history, name, models, facts, custom);
      reportIneffectiveOptions(checker, plan);
      const effectiveChecker = runChecker ?? checker;
      return { ...checker, check: (checked, limits) => deadline.limit(() => effectiveChecker.check(checked, limits)) };
    },
    isKeyUnspecified: options.key === undefined,
    isOrderUnspecified: options.order === undefined && run === undefined && logs === undefined,
    isRun: run !== undefined,
    isStrict: options.strict === true,
  });
  const { budget, workers, observeFailedCas = false, linearization = false } = options;
  const onProgress = (done: number, total: number): void =>
    void emit({ type: 'checking', file, lines: history.length, share: total === 0 ? undefined : done / total });
  onProgress(0, 0);
  const searchLimits = {
    observeFailedCas,
    linearization,
    evidence: plan.evidence,
    ...(budget === undefined ? {} : { budget }),
    ...(workers === undefined ? {} : { workers }),
    onProgress,
    isOverdue: () => deadline.hasExpired(),
  };
  const decision = await runCheckers(steps, searchLimits, file);
  return { ...decision, verdict: deadline.explain(decision.verdict) };
}

/**
 * Rejects `--linearization` if the checker cannot produce an order, and warns once about each option that has no
 * effect.
 */
function reportIneffectiveOptions(
  { workload, model, fs }: HistoryChecker,
  { options, warnedOptions, emit }: CheckPlan,
): void {
  const subject = model === null ? workload : `${workload} under ${model}`;
  const hasOrder =
    model === 'linearizable' || model === 'sequential' || checkableWorkloads.get(workload)?.kind === 'transactions';
  if (options.linearization && !hasOrder) {
    throw BadInput.unsupported(
      `--linearization needs the model linearizable or sequential, or a transactional workload, and does not work with ${subject}`,
    );
  }
  const ineffective = [
    ...(options.budget !== undefined && !hasOrder && model !== 'strong-session-causal' ? ['--budget'] : []),
    ...(options.workers !== undefined && model !== 'linearizable' ? ['--workers'] : []),
    ...(options.observeFailedCas && !fs.includes('cas') ? ['--observe-failed-cas'] : []),
  ].filter((option) => !warnedOptions.has(option));
  if (ineffective.length === 0) return;
  for (const option of ineffective) warnedOptions.add(option);
  emit({
    type: 'warning',
    message: `${displayList(ineffective)} ${ineffective.length > 1 ? 'have' : 'has'} no effect on ${subject}`,
  });
}

/** Stops the work on one history when the timeout expires or the caller aborts. */
class Deadline {
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;
  readonly #startMs = nowMs();

  constructor(timeoutMs: number | undefined, signal: AbortSignal) {
    this.#timeoutMs = timeoutMs ?? Number.POSITIVE_INFINITY;
    this.#signal = signal;
  }

  hasExpired(): boolean {
    return this.#signal.aborted || nowMs() - this.#startMs > this.#timeoutMs;
  }

  /** Runs synchronous work, and throws CheckAbandoned if it outlasts the timeout. */
  limit<Result>(work: () => Result): Result {
    return withinTime(this.#startMs + this.#timeoutMs - nowMs(), this.cause(), work);
  }

  cause(): string {
    return this.#signal.aborted ? 'the check was interrupted' : `the timeout of ${this.#timeoutMs / 1000} s expired`;
  }

  /** Adds the cause to a verdict that the deadline may have left unknown. */
  explain(verdict: Verdict): Verdict {
    if (verdict.valid !== 'unknown' || !this.hasExpired()) return verdict;
    return { ...verdict, reason: verdict.reason === undefined ? this.cause() : `${this.cause()}; ${verdict.reason}` };
  }
}
