/**
 * Bounded staleness: registers are linearizable, except that a read may return a value that was current up to a fixed
 * time before the read began. Golab, Li, and Shah call this Δ-atomicity (Analyzing Consistency Properties for Fun and
 * Profit, PODC 2011). The checker moves each read's invocation back by that time and checks the result for
 * linearizability.
 */

import { type History, invokeCode } from '../../history/history.ts';
import { formatValue } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { register } from '../models/register.ts';
import { checkLinearizable } from './linearizable.ts';

export interface BoundedStalenessOptions {
  /** The maximum age of a value that a read may return, in milliseconds, inclusive. */
  readonly staleMsMax: number;
}

/**
 * Creates a bounded-staleness checker for `read` and `write` ops. The check costs as much as `linearizable`, and throws
 * if timestamps are missing or decrease.
 */
export const boundedStaleness = ({ staleMsMax }: BoundedStalenessOptions): Checker => ({
  name: 'bounded-staleness',
  check(history): Verdict {
    const order = withReadsEarlier(history, staleMsMax * 1e6);
    const relaxedHistory = history.reordered(order);
    const { valid, keys, ops, failures, undecided } = checkLinearizable(relaxedHistory, {
      model: register(),
      evidence: false,
    });
    const counts = { keys, ops, staleMsMax };
    if (valid === 'unknown') return { valid, reason: undecided[0]?.reason ?? 'not decided', ...counts };
    const failure = failures[0];
    if (failure === undefined) return { valid, ...counts };
    const completion = order[failure.completion] as number;
    const { process, f, value, time } = history.op(completion);
    const op = `${f} of ${formatValue(value)}`;
    const key = failure.key === null ? '' : ` on key ${formatValue(failure.key)}`;
    const reason = `no order explains the ${op}${key} by process ${process}, which ended at ${(time / 1e9).toFixed(3)} s, even though reads may be up to ${staleMsMax / 1000} s old`;
    return { valid, reason, ...counts, completion, failedKeys: failures.map((each) => each.key) };
  },
});

/** Orders the lines by time after moving read invocations back by `stalenessNs`. Those invocations win ties. */
function withReadsEarlier(history: History, stalenessNs: number): Uint32Array {
  const { length, types, times } = history;
  const reads: number[] = [];
  const otherLines: number[] = [];
  for (let i = 0; i < length; i++) {
    if (!(i === 0 || times[i]! >= times[i - 1]!))
      throw new Error(`line ${history.line(i)} has no timestamp, or one that is earlier than the previous line's`);
    const isRead = types[i] === invokeCode && history.isClient(i) && history.f(i) === 'read';
    (isRead ? reads : otherLines).push(i);
  }
  const order = new Uint32Array(length);
  let read = 0;
  let other = 0;
  for (let position = 0; position < length; position++) {
    const isReadNext =
      read < reads.length &&
      (other === otherLines.length || times[reads[read]!]! - stalenessNs <= times[otherLines[other]!]!);
    order[position] = isReadNext ? reads[read++]! : otherLines[other++]!;
  }
  return order;
}
