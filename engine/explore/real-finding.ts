/** Stores and shrinks a violation from a run in real time. */

import type { Finding } from '../../explore/runs/job.ts';
import { failureOf } from '../../explore/runs/real-job.ts';
import { isSameViolation, type Violation } from '../../explore/runs/violation.ts';
import { lacksTime, type Repeater, shrinkByRepetition } from '../../explore/shrink/shrink-by-repetition.ts';
import { errorsChecker } from '../../harness/results/errors-without-faults.ts';
import { timingCheckers } from '../../harness/results/load.ts';
import { reproduceCommand } from '../../harness/results/results.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { plural } from '../../history/display.ts';
import { parseHistory } from '../../history/read.ts';
import { withHeadline } from '../../reports/explain/headline.ts';
import type { Session } from '../progress.ts';
import type { TestedRun } from '../runs/perform.ts';
import { scheduledTestOf } from '../runs/run-schedule.ts';
import { createStoredRun, type StoreOptions, store } from '../runs/stored-run.ts';
import { type RealRuns, repeatJob } from './real-runs.ts';
import { type ShrunkFinding, storeSchedule } from './shrink-finding.ts';

/** The default time limit for shrinking. */
export const realShrinkMs = 300_000;

/** Stores the recording of a finding or a near miss as a run. */
export function storeRecording(
  { spec, recording }: Pick<Finding, 'spec' | 'recording'>,
  options: StoreOptions,
  session: Session,
): Promise<TestedRun> {
  const { results, history: text, logs } = recording!;
  const history = parseHistory(text);
  const run = createStoredRun(spec, options, session);
  for (const op of history.ops()) run.record(op);
  for (const line of logs) run.log(...line);
  const explained = results.headline ? results : withHeadline(results, history);
  return store(run, { spec, history, results: { ...explained, reproduce: reproduceCommand(spec) } }, options);
}

/** Shrinks a stored run for about `forMs`. If the violation never recurs, the result refers to the original run. */
export async function shrinkRealRun(
  original: TestedRun,
  violation: Violation,
  pool: RealRuns,
  forMs: number,
  options: StoreOptions & { readonly quiet?: boolean | undefined },
  session: Session,
): Promise<ShrunkFinding> {
  const { signal, emit } = session;
  const endMs = performance.now() + forMs;
  /** The number of consecutive runs without a verdict. */
  let failures = 0;
  /** The time of a run beyond its load. It is negative if several run at once. */
  let overheadMs = Math.max(0, original.results.wallMs - original.spec.timeLimitMs);
  const runMs = ({ timeLimitMs }: TestSpec): number => Math.max(timeLimitMs / pool.width, timeLimitMs + overheadMs);
  const repeater: Repeater = {
    hasTimeFor: (spec, runs) => !signal.aborted && failures < 2 && performance.now() + runs * runMs(spec) < endMs,
    async repeat(spec, runs) {
      const beganMs = performance.now();
      const job = { spec, runs: 1, before: 0, wanted: violation };
      const reports = await repeatJob(pool, job, runs, signal, () => repeater.hasTimeFor(spec, 1));
      const [failure] = reports.flatMap((report) => failureOf(report) ?? []);
      if (failure !== undefined) emit({ type: 'warning', message: `a run ended without a verdict: ${failure}` });
      const hits = reports
        .filter((report) => failureOf(report) === undefined)
        .map(({ findings }) => findings.find((each) => isSameHit(violation, each.violation)));
      failures = hits.length === 0 ? failures + reports.length : 0;
      if (hits.length === 0) return hits;
      overheadMs = (performance.now() - beganMs) / hits.length - spec.timeLimitMs;
      const message = `shrinking: ${describeSize(spec)}: reproduced in ${hits.filter(Boolean).length} of ${plural(hits.length, 'run')}`;
      if (!options.quiet) emit({ type: 'notice', message });
      return hits;
    },
  };
  const scheduled = scheduledTestOf(original);
  const mayRaiseLoad = violation.isVisible && ![...timingCheckers, errorsChecker].includes(violation.checker);
  if (!signal.aborted && lacksTime(scheduled, repeater, mayRaiseLoad)) {
    const runS = Math.ceil(runMs(scheduled) / 1000);
    const message = `no smaller test fits into ${forMs / 1000} s, because a run takes about ${runS} s: allow ${10 * runS} s or more for shrinking`;
    emit({ type: 'warning', message });
  }
  const { spec, hit, hitRate, isSmallest } = await shrinkByRepetition(scheduled, repeater, mayRaiseLoad);
  const [scheduledSpec, schedule] = storeSchedule({ spec, violation: hit?.violation ?? violation }, options, session);
  const outcome =
    hit === undefined ? original : await storeRecording({ ...hit, spec: scheduledSpec }, options, session);
  return {
    small: { spec: scheduledSpec, violation, isSmallest, isInterrupted: signal.aborted, hitRate },
    stored: { outcome, history: outcome.history, schedule, violation },
  };
}

/** Removing faults must not turn a bug into a known limitation. */
export const isSameHit = (wanted: Violation, found: Violation): boolean =>
  isSameViolation(wanted, found) && (wanted.isLimit === true || found.isLimit !== true);

const describeSize = ({ schedule, timeLimitMs, concurrency, rate }: TestSpec): string =>
  `${plural(schedule?.faults.length ?? 0, 'schedule line')}, ${timeLimitMs / 1000} s, ${plural(concurrency, 'client')}, ${rate} ops/s`;
