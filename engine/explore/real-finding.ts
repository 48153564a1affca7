/** Stores and shrinks a violation from a run in real time. */
import type { Finding } from '../../explore/search/job.ts';
import { failureOf } from '../../explore/search/real-job.ts';
import { isSameViolation, type Violation } from '../../explore/search/violation.ts';
import { type Repeater, shrinkByRepetition } from '../../explore/shrink/shrink-by-repetition.ts';
import { reproduceCommand } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { plural } from '../../history/display.ts';
import { parseHistory } from '../../history/read.ts';
import type { Session } from '../progress.ts';
import type { TestedRun } from '../runs/perform.ts';
import { scheduledTestOf } from '../runs/run-schedule.ts';
import { createStoredRun, type StoreOptions, store } from '../runs/stored-run.ts';
import { type RealRuns, repeatJob } from './real-runs.ts';
import { type ShrunkFinding, storeSchedule } from './shrink-finding.ts';

/** The default time limit for shrinking. */
export const realShrinkMs = 300_000;

/** Stores the recording of a finding as a run. */
export function storeRecording(
  { spec, recording }: Finding,
  options: StoreOptions,
  session: Session,
): Promise<TestedRun> {
  const { results, history: text, logs } = recording!;
  const history = parseHistory(text);
  const run = createStoredRun(spec, options, session);
  for (const op of history.ops()) run.record(op);
  for (const line of logs) run.log(...line);
  return store(run, { spec, history, results: { ...results, reproduce: reproduceCommand(spec) } }, options);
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
  let isFailing = false;
  let runMs = original.results.wallMs;
  const repeater: Repeater = {
    hasTimeFor: (runs) => !signal.aborted && !isFailing && performance.now() + runs * runMs < endMs,
    async repeat(spec, runs) {
      const beganMs = performance.now();
      const job = { spec, runs: 1, before: 0, wanted: violation };
      const reports = await repeatJob(pool, job, runs, signal, () => repeater.hasTimeFor(1));
      const [failure] = reports.flatMap((report) => failureOf(report) ?? []);
      if (failure !== undefined) emit({ type: 'warning', message: `a run ended without a verdict: ${failure}` });
      const hits = reports
        .filter((report) => failureOf(report) === undefined)
        .map(({ findings }) => findings.find((each) => isSameHit(violation, each.violation)));
      isFailing = hits.length === 0 && reports.length > 1;
      if (hits.length === 0) return hits;
      runMs = (performance.now() - beganMs) / hits.length;
      const message = `shrinking: ${describeSize(spec)}: reproduced in ${hits.filter(Boolean).length} of ${plural(hits.length, 'run')}`;
      if (!options.quiet) emit({ type: 'notice', message });
      return hits;
    },
  };
  const { spec, hit, hitRate, isSmallest } = await shrinkByRepetition(scheduledTestOf(original), repeater);
  const [scheduledSpec, schedule] = storeSchedule({ spec, violation: hit?.violation ?? violation }, options);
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

const describeSize = ({ schedule, timeLimitMs, concurrency }: TestSpec): string =>
  `${plural(schedule?.faults.length ?? 0, 'schedule line')}, ${timeLimitMs / 1000} s, ${plural(concurrency, 'client')}`;
