/** Formats event times for explanations, with millisecond precision or finer if the history's lines are closer. */
import type { History } from '../history/history.ts';
import { getOrInsert } from './group-by.ts';

/** Formats a line's time as `at 12.4 s`, or as `on line 7` if the history has no timestamps. */
export function formatWhen(history: History, line: number): string {
  const time = history.time(line);
  return Number.isFinite(time) ? `at ${formatTime(history, time)}` : `on line ${history.line(line)}`;
}

/** Formats an interval as `from 12.4 s to 12.6 s`, or as `from line 7 to line 9` if the history has no timestamps. */
export function formatSpan(history: History, from: number, to: number): string {
  const [startNs, endNs] = [history.time(from), history.time(to)];
  return Number.isFinite(startNs) && Number.isFinite(endNs)
    ? `from ${formatTime(history, startNs)} to ${formatTime(history, endNs)}`
    : `from line ${history.line(from)} to line ${history.line(to)}`;
}

/** Times are printed in nanoseconds if the history ends before this. */
const nanosecondDisplayMax = 1e6;

const formatTime = (history: History, timeNs: number): string => {
  if (Math.abs(history.time(history.length - 1)) < nanosecondDisplayMax) return `${timeNs} ns`;
  const precisionNs = precisionOf(history);
  return `${Math.round(timeNs / precisionNs) / (1e9 / precisionNs)} s`;
};

const precisions = new WeakMap<History, number>();

/** Returns the precision in nanoseconds: the largest of 1 ms, 1 µs, and 1 ns that fits the mean gap between lines. */
function precisionOf(history: History): number {
  return getOrInsert(precisions, history, () => {
    const { length } = history;
    const meanGapNs = length < 2 ? Number.NaN : Math.abs(history.time(length - 1) - history.time(0)) / (length - 1);
    return !(meanGapNs < 1e6) || meanGapNs === 0 ? 1e6 : meanGapNs < 1e3 ? 1 : 1e3;
  });
}
