/** A span is one client op, from its invocation to its completion. */
import { firstWhere } from '../../checkers/binary-search.ts';
import { displayTime, displayValue } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { isRefusal } from '../../history/refusal.ts';
import type { Value } from '../../history/value.ts';
import { describeTransaction } from './transaction-text.ts';

/** The subset of `History` that reports use. */
export interface Lines {
  readonly length: number;
  op(index: number): Op;
  /** Returns the entry's one-based line number in its file. Defaults to `index + 1`. */
  line?(index: number): number;
  /** Returns the indexes of the nemesis entries, ascending. Without it, callers scan every entry. */
  nemesisLines?(): Int32Array;
}

/** An op's outcome. `refused` means that its precondition did not hold, which is not a failure of the system. */
export type Outcome = 'ok' | 'fail' | 'info' | 'refused';

export interface Span {
  /** The history index of the invocation. */
  readonly index: number;
  readonly process: number;
  readonly f: string;
  readonly key?: Value;
  readonly input: Value;
  /** The completion's value, or null if there is no completion. */
  readonly output: Value;
  /** `info` if the op never completed. */
  readonly type: Outcome;
  readonly startNs: number;
  /** Undefined if the op never completed. */
  readonly endNs?: number;
  /** The history index of the completion. */
  readonly completion?: number;
  readonly error?: Value;
  readonly node?: string;
}

export const outcomeOf = ({ type, error }: Op): Outcome =>
  type === 'fail' && isRefusal(error) ? 'refused' : (type as Outcome);

function span(invocation: Op, completion: Op | undefined): Span {
  const node = invocation.node ?? completion?.node;
  return {
    index: invocation.index,
    process: invocation.process as number,
    f: invocation.f,
    input: invocation.value,
    output: completion?.value ?? null,
    type: completion === undefined ? 'info' : outcomeOf(completion),
    startNs: invocation.time,
    ...(invocation.key === undefined ? {} : { key: invocation.key }),
    ...(completion === undefined ? {} : { endNs: completion.time, completion: completion.index }),
    ...(completion?.error === undefined ? {} : { error: completion.error }),
    ...(node === undefined ? {} : { node }),
  };
}

/** Returns the span of the op invoked at the given index. */
export function spanAt(history: History, invocation: number): Span {
  const completion = history.completionOf(invocation);
  return span(history.op(invocation), completion < 0 ? undefined : history.op(completion));
}

/** Returns the spans of the client ops that `keep` accepts, in invocation order. Linear in the length of the history. */
export function readSpans(lines: Lines, keep: (invocation: Op) => boolean = () => true): Span[] {
  const spans: Span[] = [];
  const pending = new Map<number, { readonly spanIndex: number; readonly invocation: Op }>();
  for (let index = 0; index < lines.length; index++) {
    const op = lines.op(index);
    if (op.process === 'nemesis') continue;
    if (op.type === 'invoke') {
      if (!keep(op)) continue;
      pending.set(op.process, { spanIndex: spans.length, invocation: op });
      spans.push(span(op, undefined));
      continue;
    }
    const started = pending.get(op.process);
    if (started === undefined) continue;
    pending.delete(op.process);
    spans[started.spanIndex] = span(started.invocation, op);
  }
  return spans;
}

/**
 * Returns the spans of the client ops that have an entry at one of the indexes, in invocation order. Other indexes are
 * ignored. Reads only the entries within those ops.
 */
export function spansOf(lines: Lines, indexes: readonly number[]): Span[] {
  const invocations = indexes.flatMap((index) => {
    if (!Number.isInteger(index) || index < 0 || index >= lines.length) return [];
    const { process, type } = lines.op(index);
    return process === 'nemesis' ? [] : type === 'invoke' ? index : (invocationOf(lines, index) ?? []);
  });
  return [...new Set(invocations)]
    .sort((a, b) => a - b)
    .map((index) => {
      const invocation = lines.op(index);
      let next = index + 1;
      while (next < lines.length && lines.op(next).process !== invocation.process) next++;
      return span(invocation, next < lines.length && lines.op(next).type !== 'invoke' ? lines.op(next) : undefined);
    });
}

/** Returns the index of the invocation that matches a completion, or undefined if there is none. */
export function invocationOf(lines: Lines, completion: number): number | undefined {
  if (completion < 0 || completion >= lines.length) return undefined;
  const { process } = lines.op(completion);
  for (let index = completion - 1; index >= 0; index--) {
    const op = lines.op(index);
    if (op.process === process) return op.type === 'invoke' ? index : undefined;
  }
  return undefined;
}

/** Returns the index of the last entry at or before `timeNs`, or -1. */
export const lastLineAt = (lines: Lines, timeNs: number): number =>
  firstWhere(0, lines.length, (line) => lines.op(line).time > timeNs) - 1;

/** Returns the indexes of the ops' invocations and completions, ascending. */
export const linesOfSpans = (spans: readonly Span[]): number[] =>
  [...new Set(spans.flatMap(({ index, completion = index }) => [index, completion]))].sort((a, b) => a - b);

/** Formats an op, as in `write 3`, `read → 4`, `cas [1 2]`, or `txn r 3 → [1], append 3 2`. */
export function describeSpan(span: Span): string {
  if (span.f === 'txn') return `txn ${describeTransaction(span)}`;
  const request = span.input === null ? span.f : `${span.f} ${displayValue(span.input, 60)}`;
  const hasResult =
    span.type === 'ok' && (span.input === null || displayValue(span.output) !== displayValue(span.input));
  return hasResult ? `${request} → ${displayValue(span.output, 60)}` : request;
}

/** Formats an outcome, as in `ok`, `refused: precondition-failed`, `info: timeout`, or `never completed`. */
export function describeOutcome(span: Span): string {
  if (span.endNs === undefined) return 'never completed';
  return span.error === undefined ? span.type : `${span.type}: ${displayValue(span.error, 80)}`;
}

/** Formats an op's interval as `12.345 s to 12.350 s`, or as `lines 17 to 20` if the history has no times. */
export function describeWhen({ startNs, endNs, index, completion }: Span, lines: Lines): string {
  const hasTimes = Number.isFinite(startNs) && (endNs === undefined || Number.isFinite(endNs));
  if (hasTimes) return `${displayTime(startNs)} to ${endNs === undefined ? 'the end' : displayTime(endNs)}`;
  const line = (at: number): number => lines.line?.(at) ?? at + 1;
  return completion === undefined ? `line ${line(index)} to the end` : `lines ${line(index)} to ${line(completion)}`;
}
