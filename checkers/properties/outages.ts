/** Finds outages in a history. */

import { type History, invokeCode, okCode } from '../../history/history.ts';
import { isOk } from './final-round.ts';
import { idleSettling, lineAfterLoad, lineOfHeal } from './phases.ts';

/** An interval in which ops were invoked but none succeeded. */
export interface Outage {
  /**
   * The outage starts at the previous success, or at the next invocation if no op was in flight. It ends at the next
   * success or the last line.
   */
  readonly from: number;
  readonly to: number;
  /** Excludes the wait before the heal and the settling period, in which no op is invoked. */
  readonly durationNs?: number;
}

/** Yields every outage before line `end` in order, however short. Takes linear time. */
export function* outagesOf(history: History, end = history.length): Generator<Outage> {
  const [first = end] = history.clientInvocations();
  const [waitFrom, waitTo] = [lineAfterLoad(history) - 1, lineOfHeal(history)];
  const [settleFrom, settleTo] = idleSettling(history) ?? [0, 0];
  let inFlight = 0;
  let from: number | undefined;
  for (let line = first; line < end; line++) {
    const isClient = history.isClient(line);
    const isOk = isClient && history.types[line] === okCode;
    if (isClient && history.types[line] === invokeCode) {
      inFlight++;
      from ??= line;
    } else if (isClient && history.invocationOf(line) >= 0) inFlight--;
    if (from === undefined || !(isOk || line === end - 1)) continue;
    const waitedNs = spanNs(history, Math.max(from, waitFrom), Math.min(line, waitTo));
    const settledNs = spanNs(history, Math.max(from, settleFrom), Math.min(line, settleTo));
    const durationNs = history.time(line) - history.time(from) - waitedNs - settledNs;
    yield Number.isFinite(durationNs) ? { from, to: line, durationNs } : { from, to: line };
    from = inFlight > 0 ? line : undefined;
  }
}

const spanNs = (history: History, from: number, to: number): number =>
  from < to ? history.time(to) - history.time(from) : 0;

/** Compares by duration, or by lines if the history has no timestamps. */
export function longestOf(outages: Iterable<Outage>): Outage | undefined {
  let longest: Outage | undefined;
  for (const outage of outages) if (longest === undefined || isLonger(outage, longest)) longest = outage;
  return longest;
}

const isLonger = (one: Outage, other: Outage): boolean =>
  one.durationNs !== undefined && other.durationNs !== undefined
    ? one.durationNs > other.durationNs
    : one.to - one.from > other.to - other.from;

/** A summary of the outages during the load. */
export interface OutageSummary {
  /** From the first op to the end of the load. */
  readonly loadNs: number;
  /** The total duration of the outages. */
  readonly unservedNs: number;
  readonly longest: Outage;
}

/** Outages shorter than this fraction of the load are ignored as elections or gaps between ops. */
const loadShareMin = 1 / 50;

/** In a very short run, even the normal latency of an op exceeds that fraction. */
const durationNsMin = 50_000_000;

/** A system that answers in batches is silent between them for about twice its median latency. */
const latencyMultipleMin = 5;

function medianLatencyNs(history: History, end: number): number {
  const latencies = Float64Array.from(
    history.clientInvocations().filter((line) => line < end && isOk(history, line)),
    (line) => history.time(history.completionOf(line)) - history.time(line),
  );
  return latencies.sort()[(latencies.length - 1) >> 1] ?? 0;
}

/** Summarizes the outages during the load. Returns undefined if there were none. */
export function unservedUnderLoad(history: History): OutageSummary | undefined {
  const end = lineAfterLoad(history);
  const [first = end] = history.clientInvocations();
  if (first >= end) return undefined;
  const loadNs = history.time(end - 1) - history.time(first);
  const longOutages = [...outagesOf(history, end)].filter(
    ({ durationNs = 0 }) => durationNs > Math.max(durationNsMin, loadNs * loadShareMin),
  );
  const normalNs =
    longOutages.length === 0 ? 0 : Math.min(latencyMultipleMin * medianLatencyNs(history, end), loadNs / 4);
  const outages = longOutages.filter(({ durationNs = 0 }) => durationNs > normalNs);
  const longest = longestOf(outages);
  if (longest === undefined) return undefined;
  return { loadNs, unservedNs: outages.reduce((sum, { durationNs = 0 }) => sum + durationNs, 0), longest };
}
