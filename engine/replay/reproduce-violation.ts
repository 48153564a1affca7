/** Tests whether a previously found violation still occurs. */

import { availableParallelism } from 'node:os';
import type { Validity } from '../../checkers/checker.ts';
import { failureOf } from '../../explore/runs/real-job.ts';
import { type Violation, violationOf } from '../../explore/runs/violation.ts';
import { hitRateRuns } from '../../explore/shrink/shrink-by-repetition.ts';
import { entriesOf } from '../../explore/space/site-schedules.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { isNodeFailure } from '../../harness/diagnostics/failures.ts';
import type { Results } from '../../harness/results/results.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { beginsFault } from '../../harness/spec/fault.ts';
import { seedMax, type TestSpec } from '../../harness/spec/spec.ts';
import { displayText } from '../../history/display.ts';
import { type ClusterExplanation, clusterExplanationOf } from '../../reports/cluster/cluster-facts.ts';
import { isSameHit } from '../explore/real-finding.ts';
import { RealRuns, repeatJob } from '../explore/real-runs.ts';
import type { Session } from '../progress.ts';
import { perform } from '../runs/perform.ts';
import type { RunPool } from '../runs/run-pool.ts';
import { type SeedRunner, searchSeeds } from '../runs/seed-search.ts';
import type { Subject } from '../spec/parts.ts';
import { SeedProgress } from './seed-progress.ts';

/** The number of further seeds to try if the original seed passes. */
const otherSeeds = 100;

export interface Reproduction {
  readonly runs: number;
  /** The number of runs that showed the violation. Present only for runs in real time. */
  readonly hits?: number;
  /** The number of runs whose verdict was unknown. */
  readonly unknown: number;
  /** The violation of the first failing run. */
  readonly violation: Violation | undefined;
  readonly explanation?: ClusterExplanation | undefined;
  readonly seed: number;
}

/** Repeats the run, and if it passes, tries other seeds until one fails. */
export async function reproduceViolation(
  { spec, registry }: Subject,
  pool: RunPool,
  { signal, emit }: Pick<Session, 'signal' | 'emit'>,
): Promise<Reproduction> {
  const { valid, violation, explanation, unknownReason } = await runTwice(spec, registry, signal);
  signal.throwIfAborted();
  if (violation !== undefined) return { runs: 1, unknown: 0, violation, explanation, seed: spec.seed };
  if (unknownReason !== undefined)
    await emit({ type: 'notice', message: displayText(`the run with the stored seed is unknown: ${unknownReason}`) });
  const failures = new Map<number, Attempt>();
  const progress = new SeedProgress(valid, otherSeeds, (message) => void emit({ type: 'notice', message }));
  const run = async (seed: number): Promise<Validity> => {
    const outcome = await attempt(spec, () => pool.run({ ...spec, seed }, signal));
    if (outcome.violation !== undefined) failures.set(seed, outcome);
    if (!signal.aborted) progress.record(outcome.valid);
    return outcome.valid;
  };
  const others = await searchSeeds({
    first: Math.min(spec.seed + 1, seedMax - otherSeeds + 1),
    runs: otherSeeds,
    keepGoing: false,
    runners: Array<SeedRunner>(availableParallelism()).fill(run),
    signal,
  }).finally(() => signal.aborted && progress.report());
  signal.throwIfAborted();
  const seed = others.firstFailure ?? spec.seed;
  const unknown = others.unknownSeeds.length + (valid === 'unknown' ? 1 : 0);
  const failure = failures.get(seed);
  return { runs: 1 + others.runs, unknown, violation: failure?.violation, explanation: failure?.explanation, seed };
}

interface Attempt {
  readonly valid: Validity;
  readonly violation: Violation | undefined;
  readonly explanation?: ClusterExplanation | undefined;
  readonly unknownReason?: string | undefined;
  /** The hash of the history. */
  readonly sha256?: string;
}

/** Runs a spec twice, because the saved violation may have been non-determinism. */
async function runTwice(spec: TestSpec, registry: Registry, signal: AbortSignal): Promise<Attempt> {
  const run = async (): Promise<Results> => (await perform(spec, registry, unrecorded, signal)).results;
  const first = await attempt(spec, run);
  if (first.violation !== undefined) return first;
  const second = await attempt(spec, run);
  if (second.violation !== undefined || first.sha256 === second.sha256) return second;
  const reason = 'the nodes are not deterministic: the same seed gave two histories';
  return { valid: false, violation: { checker: 'determinism', kind: '', reason, isVisible: false } };
}

/** Treats an exception in the target as a violation, as `explore` does. */
async function attempt(spec: TestSpec, run: () => Promise<Results>): Promise<Attempt> {
  try {
    const results = await run();
    if (results.valid === true && missedTrigger(spec, results))
      return {
        valid: 'unknown',
        violation: undefined,
        unknownReason: 'a trigger did not fire',
        sha256: results.history.sha256,
      };
    const valid =
      results.valid === 'unknown' && (testsInvariantsOnly(spec, results) || testsStartOnly(spec, results))
        ? true
        : results.valid;
    const unknownReason = valid === 'unknown' ? unknownReasonOf(results) : undefined;
    return {
      valid,
      violation: violationOf(results, true),
      explanation: clusterExplanationOf(results),
      unknownReason,
      sha256: results.history.sha256,
    };
  } catch (error) {
    if (!isNodeFailure(error)) throw error;
    return { valid: false, violation: { checker: 'nodes', kind: 'threw', reason: error.message, isVisible: false } };
  }
}

function unknownReasonOf({ checkers }: Results): string | undefined {
  const verdicts = [checkers.faults, ...Object.values(checkers)];
  return verdicts.find((verdict) => verdict?.valid === 'unknown')?.reason;
}

/** A scenario only warns about a fault that never fired. After a change to its statement, that would look like a fix. */
const missedTrigger = (spec: TestSpec, { faults }: Results): boolean =>
  spec.isScenario === true &&
  entriesOf(spec).some(({ trigger, fault: { f } }) => trigger !== undefined && beginsFault(f) && !faults[f]);

/** Matches the name under which `storeSchedule` saves a broken invariant. The file does not record its checker. */
const invariantScheduleName = /-invariants-\d+(?:-\d+)?\.yaml$/;

/**
 * Whether the steps that once broke an invariant now keep it, but serve too few ops to test anything else. Shrinking
 * removes every op and reply that a broken invariant does not need, so such a schedule could otherwise never pass. Any
 * other schedule needs its ops to succeed.
 */
const testsInvariantsOnly = ({ schedule }: TestSpec, { checkers: { invariants, stats } }: Results): boolean =>
  schedule?.steps !== undefined &&
  (schedule.ops?.length === 0 || invariantScheduleName.test(schedule.file)) &&
  invariants?.valid === true &&
  stats?.valid === 'unknown';

/** A crash during a start needs no ops. Such a schedule passes if its faults occur and no server crashes. */
const testsStartOnly = ({ schedule }: TestSpec, { checkers: { nodes, faults } }: Results): boolean =>
  schedule?.ops?.length === 0 && nodes?.valid === true && faults?.valid === true;

const anyViolation: Violation = { checker: '', kind: '', reason: '', isVisible: true, isLimit: true };

/**
 * Runs without a verdict do not count. Throws a BadInput if no run had one.
 *
 * @param original the violation of the stored run. Only the same violation is a hit, but any other is still reported.
 *
 * Repeats the faults of a test in real time, and counts the runs that show a violation.
 */
export async function repeatFaults(
  { spec, registry, isLocal }: Subject,
  original: Violation | undefined,
  { signal, emit }: Pick<Session, 'signal' | 'emit'>,
  runs = hitRateRuns,
): Promise<Reproduction> {
  const usesExistingCluster = capabilitiesOf(spec.runtime).hosts.includes('existing-cluster');
  const pool = new RealRuns(usesExistingCluster ? 1 : undefined, isLocal ? registry : undefined);
  const reports = await repeatJob(pool, { spec, runs: 1, before: 0, wanted: anyViolation }, runs, signal);
  signal.throwIfAborted();
  const withVerdict = reports.filter((report) => failureOf(report) === undefined);
  if (withVerdict.length === 0) throw BadInput.invalidDefinition(failureOf(reports[0]!)!);
  for (const failure of new Set(reports.flatMap((report) => failureOf(report) ?? []))) {
    emit({ type: 'warning', message: `a run ended without a verdict: ${failure}` });
  }
  const findings = reports.flatMap((report) => report.findings);
  const hits = findings.filter((each) => original === undefined || isSameHit(original, each.violation));
  const unknown = withVerdict.filter((report) => report.unknown > 0).length;
  const { violation, recording } = hits[0] ?? findings[0] ?? {};
  const explanation = clusterExplanationOf(recording?.results);
  return { runs: withVerdict.length, hits: hits.length, unknown, violation, explanation, seed: spec.seed };
}
