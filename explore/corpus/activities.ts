/** Divides a run into the periods in which its nodes did one thing. */

import { victimOf } from '../../harness/schedule/episodes/episode-faults.ts';
import type { TimedFault } from '../../harness/schedule/fault-syntax.ts';
import type { Fault } from '../../harness/spec/fault.ts';
import { nsPerS } from '../../history/time-units.ts';
import type { JobReport } from '../runs/job.ts';

/** `return` is the end of a pause or a partition. */
export type Activity = 'load' | 'start' | 'return' | `operate ${string}`;

export interface Period {
  readonly activity: Activity;
  readonly fromNs: number;
  readonly toNs: number;
  /** The nodes that have returned, or that got the operation. */
  readonly subjects: readonly string[];
  /** Whether an outage may have ended an operation early. */
  readonly isCutShort?: boolean;
  /** Whether the activity ran once while the clients were silent, so that the period has only its own work. */
  readonly isSilent?: boolean;
}

const periodNsMax = 3 * nsPerS;

function activityOf(fault: Fault): Activity | undefined {
  if ('nodes' in fault && fault.nodes.length === 0) return undefined;
  if (fault.f === 'operate') return `operate ${fault.operation}`;
  if (fault.f === 'start') return 'start';
  return fault.f === 'resume' || fault.f === 'heal' ? 'return' : undefined;
}

/** Each fault appears at its start, and again with the nodes that it has hit. */
const completedFaultsOf = (injected: readonly TimedFault[]): readonly TimedFault[] =>
  injected.flatMap(({ fault }, index) => (index % 2 === 1 ? { at: injected[index - 1]!.at, fault } : []));

/**
 * An activity lasts until the next outage, or the end of its episode. It is left out if another activity or a stall overlaps it, because
 * its visits then say little about the next time.
 */
export function periodsOf(report: JobReport): readonly Period[] {
  const { injected = [], episodeEndsNs = [], callHits = [], nextOpsNs } = report;
  const faults = completedFaultsOf(injected);
  const outages = faults.filter(({ fault }) => victimOf(fault) !== undefined);
  const endsNs = [...episodeEndsNs, ...outages.map(({ at }) => at)];
  const isolatedBefore = (ns: number): readonly string[] =>
    outages.flatMap(({ at, fault }) => (at <= ns && fault.f === 'partition' ? victimOf(fault)! : [])).slice(-1);
  const all = faults.flatMap(({ at, fault }): readonly Period[] => {
    const activity = activityOf(fault);
    const toNs = Math.min(at + periodNsMax, ...endsNs.filter((ns) => ns > at));
    const subjects = 'nodes' in fault ? fault.nodes : isolatedBefore(at);
    const isCutShort = fault.f === 'operate' && outages.some((outage) => outage.at === toNs);
    const isRepeated = fault.f === 'operate' && fault.everyMs > 0;
    const isSilent = !isRepeated && nextOpsNs?.every((ns) => ns < at || ns >= toNs) === true;
    return activity ? [{ activity, fromNs: at, toNs, subjects, isCutShort, isSilent }] : [];
  });
  const isUndisturbed = ({ activity, fromNs, toNs }: Period): boolean =>
    !all.some((other) => other.activity !== activity && other.fromNs < toNs && other.toNs > fromNs) &&
    !callHits.some(({ atNs }) => atNs >= fromNs && atNs < toNs);
  const load: Period = { activity: 'load', fromNs: 0, toNs: faults[0]?.at ?? Number.POSITIVE_INFINITY, subjects: [] };
  return [load, ...all.filter(isUndisturbed)];
}
