/** Stretches in which no op succeeded, though some were asked for. */
import { type History, invokeCode, okCode } from '../../history/history.ts';
import { idleSettling, lineBehindLoad, lineOfHeal } from './phases.ts';

/** A stretch in which no op completed ok, though some were asked for. */
export interface Outage {
  /**
   * The line of the last ok before it, or where nothing was under way then, of the first op that began after it; and
   * that of the first ok after that, or the last line.
   */
  readonly from: number;
  readonly to: number;
  /** Without the wait between the load and the heal, and the settling period: no op is invoked in either. */
  readonly durationNs?: number;
}

/**
 * All of them up to the line `end`, in order, also the shortest: each ends with an op that is ok, or the history.
 * Linear.
 */
export function* outagesOf(history: History, end = history.length): Generator<Outage> {
  const [first = end] = history.clientInvocations();
  const [waitFrom, waitTo] = [lineBehindLoad(history) - 1, lineOfHeal(history)];
  const [settleFrom, settleTo] = idleSettling(history) ?? [0, 0];
  let open = 0;
  // From the last ok, or where nothing was under way then, from the first op that was asked for after it.
  let from: number | undefined;
  for (let line = first; line < end; line++) {
    const isClient = history.isClient(line);
    const isOk = isClient && history.types[line] === okCode;
    if (isClient && history.types[line] === invokeCode) {
      open++;
      from ??= line;
    } else if (isClient && history.invocationOf(line) >= 0) open--;
    if (from === undefined || !(isOk || line === end - 1)) continue;
    const waitedNs = spanNs(history, Math.max(from, waitFrom), Math.min(line, waitTo));
    const settledNs = spanNs(history, Math.max(from, settleFrom), Math.min(line, settleTo));
    const durationNs = history.time(line) - history.time(from) - waitedNs - settledNs;
    yield { from, to: line, ...(Number.isFinite(durationNs) ? { durationNs } : {}) };
    from = open > 0 ? line : undefined;
  }
}

const spanNs = (history: History, from: number, to: number): number =>
  from < to ? history.time(to) - history.time(from) : 0;

/** By time, where the history has times, else by lines. */
export function longestOf(outages: Iterable<Outage>): Outage | undefined {
  let longest: Outage | undefined;
  for (const outage of outages) if (longest === undefined || isLonger(outage, longest)) longest = outage;
  return longest;
}

const isLonger = (one: Outage, other: Outage): boolean =>
  one.durationNs !== undefined && other.durationNs !== undefined
    ? one.durationNs > other.durationNs
    : one.to - one.from > other.to - other.from;

/** How much of the load met an outage. */
export interface Unserved {
  /** From the first op to the end of the load. */
  readonly loadNs: number;
  /** How long of it no op succeeded. */
  readonly unservedNs: number;
  readonly longest: Outage;
}

/** Outages shorter than this part of the load are gaps between two ops, and elections. */
const partMin = 1 / 50;

/** How long a system served no client under load; undefined where it always did. */
export function unservedUnderLoad(history: History): Unserved | undefined {
  const end = lineBehindLoad(history);
  const [first = end] = history.clientInvocations();
  if (first >= end) return undefined;
  const loadNs = history.time(end - 1) - history.time(first);
  const outages = [...outagesOf(history, end)].filter(({ durationNs = 0 }) => durationNs > loadNs * partMin);
  const longest = longestOf(outages);
  if (longest === undefined) return undefined;
  return { loadNs, unservedNs: outages.reduce((sum, { durationNs = 0 }) => sum + durationNs, 0), longest };
}
