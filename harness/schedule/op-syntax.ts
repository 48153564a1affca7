/**
 * Parses, formats, and runs the client ops of a schedule, such as `at 1.2 s client 3 write 7 of 0`. The value and the key are
 * JSON, and a null value is omitted.
 */
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import type { Generator, OpDraft } from '../generators/generator.ts';
import { ignoringEvents } from '../generators/ops.ts';
import type { TestSpec } from '../spec/spec.ts';
import { orUndefined } from '../support/or-undefined.ts';
import { readEntries, ScheduleSyntaxError, secondsOf } from './fault-syntax.ts';

export interface TimedOp {
  /** Nanoseconds since the run began. */
  readonly at: number;
  /** The client thread, from 0. Client i talks to node i mod n. */
  readonly thread: number;
  readonly f: string;
  readonly key?: Value;
  readonly value: Value;
}

const grammar = /^(?:at )?(\d+(?:\.\d+)?) ?s client (\d+) ([^\s"[{]+)(?: (.*))?$/s;

export function readTimedOp(text: string, concurrency: number): TimedOp {
  const [, seconds, thread, f, rest = ''] = grammar.exec(text) ?? [];
  if (f === undefined)
    throw new ScheduleSyntaxError(0, `expected an op, such as at 1.2 s client 0 write 7 of "x", got "${text}"`);
  if (Number(thread) >= concurrency) {
    throw new ScheduleSyntaxError(
      text.indexOf('client'),
      `expected a client from 0 to ${concurrency - 1}, got ${thread}`,
    );
  }
  const at = Math.round(Number(seconds) * 1e9);
  // A string may itself contain " of ". The real separator is the one with valid JSON on both sides.
  for (const { index } of ` ${rest}`.matchAll(/ of /g)) {
    const before = index === 0 ? null : parseJson(rest.slice(0, index - 1));
    const key = parseJson(rest.slice(index + 3));
    if (before !== undefined && key !== undefined) return { at, thread: Number(thread), f, key, value: before };
  }
  // Tried last, because invalid JSON costs an exception.
  const value = rest === '' ? null : parseJson(rest);
  if (value !== undefined) return { at, thread: Number(thread), f, value };
  throw new ScheduleSyntaxError(
    text.length - rest.length,
    `expected a JSON value, optionally followed by "of" and a JSON key, got "${rest}"`,
  );
}

const parseJson = (text: string): Value | undefined => orUndefined(() => JSON.parse(text));

export function writeTimedOp({ at, thread, f, key, value }: TimedOp): string {
  const valueText = value === null ? '' : ` ${JSON.stringify(value)}`;
  return `at ${secondsOf(at)} s client ${thread} ${f}${valueText}${key === undefined ? '' : ` of ${JSON.stringify(key)}`}`;
}

/** Converts an invocation from a history into a schedule entry. */
export function timedOpOf({ time, process, f, key, value }: Op, concurrency: number): TimedOp {
  const op = { at: time, thread: (process as number) % concurrency, f, value };
  return key === undefined ? op : { ...op, key };
}

/** Returns the schedule's explicit ops, or undefined if it has none. Throws a `SpecError` for an invalid entry. */
export const scheduledOps = ({ schedule, concurrency }: TestSpec): Generator | undefined =>
  schedule?.ops && opsIn(schedule.ops, concurrency);

/** Like `scheduledOps`, for the ops that are added to the workload's. */
export const addedOps = ({ schedule, concurrency }: TestSpec): Generator | undefined =>
  schedule?.addedOps && opsIn(schedule.addedOps, concurrency);

const opsIn = (texts: readonly string[], concurrency: number): Generator =>
  remainingOps(readEntries(texts, (text) => readTimedOp(text, concurrency)));

/** Each client performs its ops in order, and none before its time. */
function remainingOps(ops: readonly TimedOp[]): Generator {
  const generator = ignoringEvents((context, self) => {
    if (ops.length === 0) return null;
    const busy = new Set<number>();
    for (const [i, { at, thread, f, key, value }] of ops.entries()) {
      if (at > context.time) return [{ type: 'sleep', f: 'sleep', value: 0, time: at }, self];
      if (busy.has(thread)) continue;
      busy.add(thread);
      if (!context.isFree(thread)) continue;
      const draft: OpDraft = { f, value, process: context.process(thread), ...(key === undefined ? {} : { key }) };
      return [draft, remainingOps(ops.toSpliced(i, 1))];
    }
    return ['pending', self];
  });
  return Object.assign(generator, { quietUntil: ops[0]?.at ?? 0 });
}
