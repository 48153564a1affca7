/** Checks user-defined limits on the success rate and latency under load and faults, like thresholds in k6. */

import { failCode, type History, okCode } from '../../history/history.ts';
import { isRefusal, isUnsupported } from '../../history/refusal.ts';
import type { Checker, Verdict } from '../checker.ts';
import { lineOfHeal } from './phases.ts';
import { percentileOf } from './quantiles.ts';

/** A limit on a nearest-rank percentile, where 100 is the slowest op. */
export interface LatencyLimit {
  readonly percentile: number;
  readonly msMax: number;
}

export interface ThresholdOptions {
  /** The minimum success rate of ops invoked before the heal. A failed precondition counts as a success. */
  readonly okPercentMin?: number;
  /** Limits on the latency of successful ops. */
  readonly latencies?: readonly LatencyLimit[];
}

export interface ThresholdsVerdict extends Verdict {
  /** Null if there were no ops. */
  readonly okPercent: number | null;
  /** The measured latencies by limit name, such as `p99` or `max`. */
  readonly latencyMs: Readonly<Record<string, number>>;
}

const nameOf = ({ percentile }: LatencyLimit): string => (percentile === 100 ? 'max' : `p${percentile}`);

/** The verdict is unknown if no op succeeded. Takes linear time, except for sorting the latencies. */
export function checkThresholds(history: History, options: ThresholdOptions): ThresholdsVerdict {
  const { okPercentMin, latencies = [] } = options;
  const end = lineOfHeal(history);
  const latenciesMs: number[] = [];
  let [invoked, succeeded] = [0, 0];
  for (const line of history.clientInvocations()) {
    if (line >= end) break;
    const completion = history.completionOf(line);
    const type = completion < 0 ? undefined : history.types[completion];
    const error = type === failCode ? history.error(completion) : undefined;
    if (isUnsupported(error)) continue;
    invoked++;
    if (type === okCode || isRefusal(error)) succeeded++;
    if (type === okCode) latenciesMs.push((history.time(completion) - history.time(line)) / 1e6);
  }
  const sorted = Float64Array.from(latenciesMs).sort();
  const measured =
    sorted.length === 0 ? [] : latencies.map((limit) => ({ limit, ms: percentileOf(sorted, limit.percentile) }));
  const okPercent = invoked === 0 ? null : (100 * succeeded) / invoked;
  const violations = [
    ...(okPercentMin !== undefined && okPercent !== null && okPercent < okPercentMin
      ? [`${succeeded} of ${invoked} ops succeeded (${rounded(okPercent)}%), below the minimum of ${okPercentMin}%`]
      : []),
    ...measured
      .filter(({ limit, ms }) => ms > limit.msMax)
      .map(
        ({ limit, ms }) => `the ${nameOf(limit)} latency was ${rounded(ms)} ms, above the limit of ${limit.msMax} ms`,
      ),
  ];
  const measurements = {
    okPercent: okPercent === null ? null : rounded(okPercent),
    latencyMs: Object.fromEntries(measured.map(({ limit, ms }) => [nameOf(limit), rounded(ms)])),
  };
  if (violations.length > 0) return { valid: false, reason: violations.join('; '), ...measurements };
  if (sorted.length === 0)
    return { valid: 'unknown', reason: 'no op succeeded, so nothing was measured', ...measurements };
  return { valid: true, ...measurements };
}

/** Rounds down, so that a rate just below the minimum never appears to meet it. */
const rounded = (value: number): number => Math.floor(value * 100) / 100;

export const thresholds = (options: ThresholdOptions): Checker => ({
  name: 'thresholds',
  check: (history) => checkThresholds(history, options),
});
