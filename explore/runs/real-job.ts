/**
 * A job of `explore`, `shrink`, or `replay` in real time: one run. It cannot be repeated exactly, so a finding carries the
 * whole run.
 */

import { isDefinitionFailure } from '../../harness/diagnostics/failures.ts';
import { phraseOf } from '../../harness/recording/log-kinds.ts';
import { isSaturated, timingCheckers } from '../../harness/results/load.ts';
import type { Results } from '../../harness/results/results.ts';
import { maskedResults, withErrorMasked } from '../../harness/results/run-secrets.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import type { RunOutcome } from '../../harness/run/run.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';
import { packError } from '../../harness/run/worker-pool.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { plural } from '../../history/display.ts';
import { encodeOp } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import { runControl } from './control-run.ts';
import { Overlaps, phrasePrefix } from './coverage-features.ts';
import { failoverMsOf } from './failover-time.ts';
import {
  type Abort,
  type Finding,
  inOneLine,
  type Job,
  type JobReport,
  reportOfControl,
  runErrorChecker,
  suspectOf,
  Tally,
} from './job.ts';
import { recoveryMsOf, suspicionOf } from './near-misses.ts';
import { withRecordedFaults } from './recorded-faults.ts';
import { allViolationsOf, type Violation, violationOf } from './violation.ts';

/** A finished run as plain JSON. */
export interface Recording {
  readonly results: Results;
  /** The history as JSON Lines. */
  readonly history: string;
  readonly logs: readonly (readonly [node: string, time: number, text: string])[];
}

type Perform = (spec: TestSpec, journal: Journal) => Promise<RunOutcome>;

/** The number of log phrases and error kinds that one run can contribute. */
const featuresMax = 500;

/** How often a failure that depends on speed is repeated before it is dismissed. */
const confirmationsMax = 2;

/** Returns the violation of a run in real time, preferring one that does not depend on the machine's speed. */
export function realViolationOf(results: Results, includeLimitations: boolean): Violation | undefined {
  const checkers = Object.entries(results.checkers).filter(([name]) => !timingCheckers.has(name));
  const timingIndependent = violationOf({ ...results, checkers: Object.fromEntries(checkers) }, includeLimitations);
  return timingIndependent ?? violationOf(results, includeLimitations);
}

/**
 * Runs a job. With `wanted`, known limitations count as violations. Without it, a violation that depends on speed counts on
 * a saturated machine, or with a lowered op timeout, only if the same faults cause a violation again. An error makes the run
 * inconclusive. With `wanted`, one that comes from the test's definition is thrown.
 */
export async function runRealJob(job: Job, perform: Perform): Promise<JobReport> {
  const { spec, wanted, unscaledOpTimeoutMs, controlledOp } = job;
  if (controlledOp !== undefined)
    return reportOfControl(await runControl(spec, controlledOp, async (...run) => (await perform(...run)).results));
  const tally = new Tally();
  const run = await attempt(spec, perform, wanted !== undefined);
  if ('inconclusiveRuns' in run) return run;
  const { results, history, finding } = run;
  const times = { failoverMs: failoverMsOf(spec, history, results.nodeChanges), recoveryMs: recoveryMsOf(results) };
  const report = (...findings: readonly Finding[]): JobReport => ({
    runs: 1,
    ...tally.sums(),
    ...times,
    findings,
    sightings: findings.flatMap(sightingsIn),
  });
  tally.addFullRun(spec, results, run.features);
  if (finding === undefined) {
    const suspicion = wanted === undefined ? suspicionOf(results) : undefined;
    return {
      ...report(),
      suspect: suspectOf(spec, results, run.record),
      nearMiss: suspicion && { ...suspicion, spec, recording: run.record() },
    };
  }
  const { checker } = finding.violation;
  const isScaled = unscaledOpTimeoutMs !== undefined;
  const isDoubtful = timingCheckers.has(checker) && (isScaled || isSaturated(results.load));
  if (wanted !== undefined || !isDoubtful) return report(finding);
  const opTimeoutMs = unscaledOpTimeoutMs ?? spec.opTimeoutMs;
  const sameFaults = { ...withRecordedFaults(spec, history, results.nodeChanges), opTimeoutMs };
  let repetitions = 0;
  for (let i = 0; i < confirmationsMax; i++) {
    const rerun = await attempt(sameFaults, perform, false);
    if ('inconclusiveRuns' in rerun) continue;
    repetitions++;
    // Shrinking and replay confirm nothing, so they must start from a run with the original timeout.
    if (rerun.finding)
      return report(rerun.finding.violation.checker === checker && !isScaled ? finding : rerun.finding);
  }
  const outcome =
    repetitions === 0 ? 'no repetition had a verdict' : `it did not recur in ${plural(repetitions, 'more run')}`;
  const reason = `${finding.violation.reason}; ${outcome}`;
  tally.addInconclusive(spec, checker, reason);
  const nearMiss = { kind: 'not-repeated', reason: `${checker}: ${reason}`, spec, recording: run.record() } as const;
  return { ...report(), nearMiss };
}

/** Returns the other violations of a finding's run. Those that depend on speed would need a confirmation. */
const sightingsIn = (finding: Finding): readonly Finding[] =>
  allViolationsOf(finding.recording!.results)
    .filter(({ checker }) => checker !== finding.violation.checker && !timingCheckers.has(checker))
    .map((violation) => ({ ...finding, violation }));

interface Attempt extends RunOutcome {
  readonly features: readonly string[];
  readonly finding?: Finding;
  record(): Recording;
}

/** Performs one run. Returns a report if it ended without a verdict. */
async function attempt(spec: TestSpec, perform: Perform, isRepetition: boolean): Promise<Attempt | JobReport> {
  const ops: Op[] = [];
  const logs: [string, number, string][] = [];
  const overlaps = new Overlaps();
  const features = new Set<string>();
  const addFeature = (feature: string): unknown => features.size < featuresMax && features.add(feature);
  const journal: Journal = {
    record(op) {
      ops.push(op);
      overlaps.record(op);
      if (op.error !== undefined) addFeature(`error ${op.f} ${op.type} ${JSON.stringify(op.error, withoutNumbers)}`);
    },
    log(node, time, text) {
      logs.push([node, time, text]);
      const phrase = time > 0 ? phraseOf(text) : undefined;
      if (phrase !== undefined) addFeature(phrasePrefix + phrase);
    },
    flush() {},
  };
  // The process that stores the run does not know its credentials.
  const masked = (all: readonly Op[] = ops): Omit<Recording, 'results'> => ({
    history: all.map((op) => `${encodeOp(withErrorMasked(op, spec.isScenario))}\n`).join(''),
    logs: logs.map(([node, time, text]) => [node, time, maskOutput(text)]),
  });
  try {
    const { results, history } = await perform(spec, journal);
    const record = (): Recording => ({ results: maskedResults(results), ...masked([...history.ops()]) });
    const run = { results, history, record, features: [...overlaps.coverageFeatures, ...features] };
    const violation = realViolationOf(results, isRepetition);
    if (violation === undefined) return run;
    return { ...run, finding: { spec, violation, recording: record() } };
  } catch (error) {
    const hasBegun = ops.length > 0;
    if (!(error instanceof Error) || (isDefinitionFailure(error) && (isRepetition || !hasBegun))) throw error;
    const recording = masked();
    return failedJob(spec, error.message, {
      hasBegun,
      recording,
      ...(isDefinitionFailure(error) && { error: packError(error) }),
    });
  }
}

/** The report of a run that ended without a verdict, and cannot be repeated in this process. */
export function failedJob(spec: TestSpec, message: string, details: Partial<Abort> = {}): JobReport {
  const tally = new Tally();
  const abort = { spec, reason: inOneLine(message), hasBegun: true, recording: { history: '', logs: [] }, ...details };
  // A real server may fail to start for reasons of the machine, such as a busy port.
  if (abort.hasBegun) tally.addAbort(abort);
  else tally.addInconclusive(spec, startUpChecker, abort.reason);
  return { runs: 1, ...tally.sums(), findings: [] };
}

/** Returns why a run ended without a verdict, or undefined if it has one. */
export const failureOf = ({ inconclusiveRuns }: Pick<JobReport, 'inconclusiveRuns'>): string | undefined =>
  inconclusiveRuns.find(({ checker }) => checker === startUpChecker || checker === runErrorChecker)?.reason;

const withoutNumbers = (_: string, value: unknown): unknown =>
  typeof value === 'object'
    ? value
    : String(value)
        .replace(/\w*\d\w*/g, '#')
        .slice(0, 60);
