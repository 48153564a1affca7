/**
 * Measures availability: the success rate, overall and per nemesis phase, and the longest outage. It corresponds to
 * Maelstrom's `--availability` and, without phases, to Jepsen's `stats`. If a target guarantees service whenever a
 * majority is connected, majority-served.ts checks that as well.
 *
 * Each completed nemesis op starts a phase, which lasts until the next one completes. A client op belongs to the phase
 * in which it was invoked.
 */
import { displayMs } from '../../history/display.ts';
import { failCode, type History, okCode } from '../../history/history.ts';
import { msAsSeconds } from '../../history/time-units.ts';
import type { Checker, Verdict } from '../checker.ts';
import { addTo } from '../group-by.ts';
import type { Finding } from './findings.ts';
import { checkMajority, loadUnderFaults, type MajorityGuarantee, majorityHeadlines } from './majority-served.ts';
import { verdictFrom } from './object-checker.ts';
import { longestOf, type Outage, outagesOf } from './outages.ts';
import type { Property } from './property.ts';

export interface AvailabilityOptions {
  /** The minimum success rate, from 0 to 1. No minimum by default. */
  readonly atLeast?: number;
  /** The longest tolerated period without a successful op. Unlimited by default. */
  readonly outageMsMax?: number;
  /** The cluster's nodes. Required for the statistics about quorum loss and partial partitions. */
  readonly nodeIds?: readonly string[];
  /** The target's availability guarantee while a majority is connected, if any. Requires `nodeIds`. */
  readonly majority?: MajorityGuarantee | undefined;
}

interface OutcomeCounts {
  readonly ok: number;
  readonly fail: number;
  /** Includes ops that never completed. */
  readonly info: number;
  /** The success rate, from 0 to 1, or null if there were no ops. */
  readonly share: number | null;
}

export interface AvailabilityPhase extends OutcomeCounts {
  /** The `f` of the nemesis op that started the phase, or the name in a `phase` op. Null for the initial phase. */
  readonly after: string | null;
  /** The phase's first and last lines. */
  readonly from: number;
  readonly to: number;
  /** Absent if the history has no timestamps. */
  readonly durationNs?: number;
}

export interface AvailabilityVerdict extends Verdict, OutcomeCounts {
  /** Omits phases in which no op was invoked. */
  readonly phases: readonly AvailabilityPhase[];
  /** Measured in time, or in lines if the history has no timestamps. Absent if no op was invoked. */
  readonly longestOutage?: Outage;
  /** The time from the first op to the heal, how much of it lacked a live connected majority, and how many times. */
  readonly loadNs?: number;
  readonly quorumLostNs?: number;
  readonly quorumsLost?: number;
  /** The longest outage during a partial partition, such as a bridge. */
  readonly partialCutOutageNs?: number;
  /** The number of ops that the majority guarantee required to succeed, and how many of those did not. */
  readonly owed?: number;
  readonly denied?: number;
  readonly findings?: readonly Finding[];
}

/** Checks availability in linear time. If no op succeeded and no limit is violated, the verdict is unknown. */
export function checkAvailability(history: History, options: AvailabilityOptions = {}): AvailabilityVerdict {
  const { atLeast, outageMsMax = Number.POSITIVE_INFINITY, nodeIds, majority } = options;
  const typesByPhase = new Map<number, (number | undefined)[]>();
  const boundaries = boundariesOf(history);
  let phase = 0;
  for (const invocation of history.clientInvocations()) {
    while (phase + 1 < boundaries.length && boundaries[phase + 1]! <= invocation) phase++;
    addTo(typesByPhase, phase, history.types[history.completionOf(invocation)]);
  }
  const phases = [...typesByPhase].map(([index, types]): AvailabilityPhase => {
    const from = boundaries[index]!;
    const to = (boundaries[index + 1] ?? history.length) - 1;
    const end = Math.min(to + 1, history.length - 1);
    return {
      after: index === 0 ? null : phaseNameOf(history, from),
      from,
      to,
      ...countsOf(types),
      ...duration(history, from, end),
    };
  });
  const outage = longestOf(outagesOf(history));
  const { share, ...counts } = countsOf([...typesByPhase.values()].flat());
  const invoked = counts.ok + counts.fail + counts.info;
  const majorityResult =
    nodeIds === undefined || majority === undefined ? undefined : checkMajority(history, nodeIds, majority);
  const outageMs = (outage?.durationNs ?? 0) / 1e6;
  const violations = [
    atLeast !== undefined && invoked > 0 && share! < atLeast
      ? `${counts.ok} of ${invoked} ops succeeded (${percent(share!)}), below the minimum of ${percent(atLeast)}`
      : undefined,
    outageMs > outageMsMax
      ? // The headline reads the limit from the last duration in this reason.
        `no op succeeded for ${displayMs(outageMs)}, starting at ${msAsSeconds(history.time(outage!.from) / 1e6)}, which exceeds the limit of ${displayMs(outageMsMax)}`
      : undefined,
    majorityResult?.findings.reason(['denied']),
  ].filter((reason) => reason !== undefined);
  const untested = counts.ok === 0 ? `no op succeeded (${invoked} invoked), so nothing was tested` : undefined;
  return {
    ...verdictFrom(violations.length === 0 ? undefined : violations.join('; '), { untested }),
    ...counts,
    share,
    phases,
    ...(outage === undefined ? {} : { longestOutage: outage }),
    ...(nodeIds === undefined ? {} : loadUnderFaults(history, nodeIds)),
    ...(majorityResult === undefined
      ? {}
      : { owed: majorityResult.owed, denied: majorityResult.denied, findings: majorityResult.findings.reported }),
  };
}

export const availability = (options: AvailabilityOptions = {}): Checker => ({
  name: 'availability',
  check: (history) => checkAvailability(history, options),
});

export const availabilityProperty: Property = {
  name: 'availability',
  summary:
    'Reports the fraction of ops that succeeded, overall and between nemesis ops. Accepts any ops and is never invalid.',
  fs: [],
  checker: () => availability(),
  checkedFor: 'availability',
  headlines: majorityHeadlines,
};

/** Counts the types of completions. An op that never completed has none. */
function countsOf(types: readonly (number | undefined)[]): OutcomeCounts {
  const countOf = (code: number): number => types.filter((type) => type === code).length;
  const [ok, fail] = [countOf(okCode), countOf(failCode)];
  return { ok, fail, info: types.length - ok - fail, share: types.length === 0 ? null : ok / types.length };
}

/** Returns the first line of each phase: line 0 and the completion of every nemesis op. */
function boundariesOf(history: History): number[] {
  const boundaries = [0];
  let invocation: number | undefined;
  for (const line of history.nemesisLines()) {
    const isCompletion =
      history.f(line) === 'phase' || (invocation !== undefined && history.f(invocation) === history.f(line));
    invocation = isCompletion ? undefined : line;
    if (isCompletion) boundaries.push(line);
  }
  return boundaries;
}

function phaseNameOf(history: History, line: number): string {
  const f = history.f(line);
  const value = history.value(line);
  return f === 'phase' && typeof value === 'string' ? value : f;
}

function duration(history: History, from: number, to: number): { readonly durationNs?: number } {
  const durationNs = history.time(to) - history.time(from);
  return Number.isFinite(durationNs) ? { durationNs } : {};
}

/** Rounds down, so that a rate just below the minimum never appears to meet it. */
const percent = (share: number): string => `${Math.floor(share * 1e4) / 100}%`;
