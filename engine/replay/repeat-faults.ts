/** Repeats the faults of a test in real time, and counts the runs that show a violation. */
import { failureOf } from '../../explore/search/real-job.ts';
import type { Violation } from '../../explore/search/violation.ts';
import { hitRateRuns } from '../../explore/shrink/shrink-by-repetition.ts';
import { capabilitiesOf } from '../../harness/capabilities.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { isSameHit } from '../explore/real-finding.ts';
import { RealRuns, repeatJob } from '../explore/real-runs.ts';
import type { Session } from '../progress.ts';
import type { Subject } from '../spec/parts.ts';
import type { Reproduction } from './reproduce-violation.ts';

const anyViolation: Violation = { checker: '', kind: '', reason: '', isVisible: true, isLimit: true };

/**
 * Runs without a verdict do not count. Throws a BadInput if no run had one.
 *
 * @param original the violation of the stored run. Only the same violation is a hit, but any other is still reported.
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
  const violations = reports.flatMap(({ findings }) => findings.map(({ violation }) => violation));
  const hits = violations.filter((each) => original === undefined || isSameHit(original, each));
  const unknown = withVerdict.filter((report) => report.unknown > 0).length;
  return { runs: withVerdict.length, hits: hits.length, unknown, violation: hits[0] ?? violations[0], seed: spec.seed };
}
