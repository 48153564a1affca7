/**
 * Sends messages to logs and polls them, like Jepsen's tests/kafka.clj without consumer groups or transactions. Each
 * process polls all active logs from its own position, and a new process starts at offset 0. A full log is replaced by
 * a new one. Finally, a few clients poll every log from the start until they have all known messages or time runs out.
 */

import { getOrInsert } from '../checkers/group-by.ts';
import { kafka } from '../checkers/properties/kafka/kafka.ts';
import { keyName } from '../checkers/properties/kafka/log-ops.ts';
import { isOffset, nextOffset, type Offset } from '../checkers/properties/kafka/offsets.ts';
import { each, eachThread, map, observed } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload, WorkloadParts } from '../harness/parts/test-parts.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Op, Process } from '../history/op.ts';
import { entriesOf, isArray, type Value } from '../history/value.ts';
import { probeKey } from './independent-objects.ts';
import { integerOption } from './integer-option.ts';

/** The default number of active logs. */
const logsInUse = 4;
const messagesPerLog = 100;

/** The values of `key-count` and `max-writes-per-key`. */
interface LogSizes {
  readonly logsInUse: number;
  readonly messagesPerLog: number;
}

/** The maximum number of logs in one final poll. */
const logsPerFinalPoll = 64;
/** The maximum number of clients that do final polls. */
const finalReadersMax = 3;
/** The pause before final polls retry the logs that are still incomplete. */
const retryNs = 200e6;

interface LogProgress {
  /** For each process, its next offset in each log. */
  readonly positions: Map<Process, Map<string, Offset>>;
  /** For each log, the offset after the last acknowledged or polled message. It is 0 if sends were only attempted. */
  readonly ends: Map<string, Offset>;
}

export const logProgress = runMemory((): LogProgress => ({ positions: new Map(), ends: new Map() }));

const freshMessage = freshNumbers();

/** Returns a send micro-op with a unique message. */
export const messageTo = (key: string, context: Context): Value => ['send', key, freshMessage(context)];

const sendOp = (key: string, context: Context): OpDraft => ({ f: 'send', value: [messageTo(key, context)] });

/** Returns a poll of the given logs from the process's position in each. */
function pollOp(keys: readonly string[], context: Context, process: Process): OpDraft {
  const position = logProgress(context).positions.get(process);
  const offsets: Record<string, Value> = {};
  for (const key of keys) offsets[key] = position?.get(key) ?? 0;
  return { f: 'poll', value: [['poll', null, offsets]], process };
}

/** Returns the messages of each log in a successful poll. */
export const polledBy = ({ value }: Op): readonly (readonly [Value, Value])[] =>
  entriesOf((value as readonly (readonly Value[])[])[0]![1]!) ?? [];

/** Returns the offset of an `[offset, message]` pair. */
const offsetOf = (pair: Value | undefined): Offset | undefined =>
  isArray(pair) && isOffset(pair[0]) ? pair[0] : undefined;

/** Updates a process's positions after a poll. Returns the keys of the logs in which it moved forward. */
function updatePositions(context: Context, event: Op): readonly string[] {
  if (event.f !== 'poll' || event.type !== 'ok') return [];
  const { positions } = logProgress(context);
  const position = getOrInsert(positions, event.process, () => new Map());
  const advanced: string[] = [];
  for (const [key, messages] of polledBy(event)) {
    const last = isArray(messages) ? offsetOf(messages.at(-1)) : undefined;
    if (last === undefined || last < (position.get(keyName(key)) ?? 0)) continue;
    position.set(keyName(key), nextOffset(last));
    advanced.push(keyName(key));
  }
  return advanced;
}

function updateEnds(context: Context, { f, type, value }: Op): void {
  if ((f !== 'send' && f !== 'poll' && f !== 'txn') || !isArray(value)) return;
  const { ends } = logProgress(context);
  const extendEnd = (key: Value, pair: Value | undefined): void => {
    if (!ends.has(keyName(key))) ends.set(keyName(key), 0);
    const offset = type === 'ok' ? offsetOf(pair) : undefined;
    if (offset !== undefined && offset >= (ends.get(keyName(key)) ?? 0)) ends.set(keyName(key), nextOffset(offset));
  };
  for (const [name, argument = null, sent] of value.filter(isArray)) {
    if (name === 'send') extendEnd(argument, sent);
    else
      for (const [key, messages] of entriesOf(argument) ?? [])
        if (isArray(messages) && messages.length > 0) extendEnd(key, messages.at(-1));
  }
}

const numberedKeys = (first: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${first + i}`);

/** @param sent the number of messages sent to each active log */
function ops(firstLog: number, sent: readonly number[], messagesPerLog: number): Generator {
  return {
    op(context) {
      if (context.free.length === 0) return ['pending', this];
      const random = context.stream(stream);
      if (random.chance(1, 2)) {
        const process = context.process(random.pick(context.free));
        return [pollOp(numberedKeys(firstLog, sent.length), context, process), this];
      }
      const logIndex = random.below(sent.length);
      const sentCounts = sent.with(logIndex, sent[logIndex]! + 1);
      const op = sendOp(`${firstLog + logIndex}`, context);
      const isFull = sentCounts[0]! >= messagesPerLog;
      return [
        op,
        isFull
          ? ops(firstLog + 1, [...sentCounts.slice(1), 0], messagesPerLog)
          : ops(firstLog, sentCounts, messagesPerLog),
      ];
    },
    update(context, event) {
      updatePositions(context, event);
      return this;
    },
  };
}

/**
 * One thread's final polls of every log. The first op is an assign of no keys, which resets the process's positions.
 *
 * @param giveUpMs how long it keeps trying without getting a new message. Default: until the harness stops it.
 */
export function finalPolls(readers: number, giveUpMs = Number.POSITIVE_INFINITY): Generator {
  const giveUpNs = giveUpMs * 1e6;
  const assignOps = (notBeforeNs: number, sinceNs: number | undefined): Generator => ({
    op(context) {
      const thread = context.threads[0];
      if (typeof thread !== 'number' || thread >= readers || logProgress(context).ends.size === 0) return null;
      if (context.free.length === 0) return ['pending', this];
      if (context.time - (sinceNs ?? context.time) >= giveUpNs) return null;
      return [{ f: 'assign', value: [], time: Math.max(context.time, notBeforeNs) }, this];
    },
    update(context, { f, type, process, time }) {
      if (f !== 'assign' || type === 'invoke') return this;
      if (type !== 'ok') return assignOps(time + retryNs, sinceNs ?? time);
      const { ends, positions } = logProgress(context);
      positions.delete(process);
      const keys = [...ends.keys()];
      return sweepOps({ keys, retries: [], batchSize: logsPerFinalPoll, notBeforeNs: 0, progressNs: time, giveUpNs });
    },
  });
  return assignOps(0, undefined);
}

/** One pass of final polls over the logs that are incomplete. */
interface Sweep {
  /** The logs that are left in this pass. */
  readonly keys: readonly string[];
  /** The logs for the next pass, so that one log that does not answer cannot hold up the others. */
  readonly retries: readonly string[];
  /** The number of logs per poll. It shrinks after a timeout, in case the poll was too large. */
  readonly batchSize: number;
  readonly notBeforeNs: number;
  /** When a log last returned a new message or was completed. */
  readonly progressNs: number;
  readonly giveUpNs: number;
}

function sweepOps(sweep: Sweep): Generator {
  const { keys, batchSize, notBeforeNs, progressNs, giveUpNs } = sweep;
  const batch = keys.slice(0, batchSize);
  return {
    op(context) {
      const [thread] = context.free;
      if (batch.length === 0 || context.time - progressNs >= giveUpNs) return null;
      if (thread === undefined) return ['pending', this];
      return [{ ...pollOp(batch, context, context.process(thread)), time: Math.max(context.time, notBeforeNs) }, this];
    },
    update(context, event) {
      const { f, type, process, time } = event;
      if (f !== 'poll' || type === 'invoke') return this;
      const { ends, positions } = logProgress(context);
      const advanced = new Set(updatePositions(context, event));
      // A log is complete once a poll at its known end returns nothing: a crashed send may have added more.
      const isIncomplete = (key: string): boolean =>
        type !== 'ok' || (positions.get(process)?.get(key) ?? 0) < (ends.get(key) ?? 0);
      const stalled = batch.filter((key) => !advanced.has(key) && isIncomplete(key));
      const remaining = [...batch.filter((key) => advanced.has(key)), ...keys.slice(batchSize)];
      const retries = [...sweep.retries, ...stalled];
      const next = {
        ...sweep,
        batchSize: event.error === 'timeout' ? Math.max(logsInUse, batchSize / 8) : batchSize,
        progressNs: stalled.length < batch.length ? time : progressNs,
        notBeforeNs: type === 'ok' && remaining.length > 0 ? 0 : time + retryNs,
      };
      return sweepOps(
        remaining.length > 0 ? { ...next, keys: remaining, retries } : { ...next, keys: retries, retries: [] },
      );
    },
  };
}

/** Makes each poll of a schedule begin at its process's position. Otherwise removing a poll would skip messages. */
export function withPositions(scheduled: Generator): Generator {
  const withPosition = (op: OpDraft, context: Context): OpDraft => {
    const [microOp] = op.f === 'poll' && isArray(op.value) ? op.value : [];
    const offsets = isArray(microOp) ? entriesOf(microOp[2] ?? null) : undefined;
    const keys = offsets?.map(([key]) => keyName(key));
    return keys === undefined ? op : pollOp(keys, context, op.process as Process);
  };
  const observe = (context: Context, event: Op): void => {
    if (event.f === 'assign' && event.type === 'ok') logProgress(context).positions.delete(event.process);
    updatePositions(context, event);
  };
  return observed(observe, map(withPosition, scheduled));
}

export const readersOf = ({ concurrency, nodes }: TestSpec): number => Math.min(finalReadersMax, concurrency, nodes);

const sizeOf = (spec: TestSpec): LogSizes => ({
  logsInUse: integerOption(spec, 'keyCount', logsInUse, 1, 1000),
  messagesPerLog: integerOption(spec, 'maxWritesPerKey', messagesPerLog, 1, 1_000_000),
});

export function kafkaParts(spec: TestSpec): WorkloadParts {
  const size = sizeOf(spec);
  return {
    generator: ops(0, Array<number>(size.logsInUse).fill(0), size.messagesPerLog),
    probes: [
      { f: 'send', generator: each((context) => sendOp(probeKey, context)) },
      // Poll no logs, because any result would count as seen by this process.
      { f: 'poll', generator: each(() => ({ f: 'poll', value: [['poll', null, {}]] })) },
    ],
    finalReads: eachThread(finalPolls(readersOf(spec))),
    watch: updateEnds,
    adapted: withPositions,
    checkers: [kafka()],
  };
}

export const kafkaWorkload: Workload = {
  name: 'kafka',
  summary: 'Sends messages to logs and polls them in order. Checks that none is lost, moved, duplicated, or skipped.',
  service: 'log',
  lastingOp: 'send',
  keepsToNode: true,
  checksAnyOps: true,
  create: ({ spec }) => kafkaParts(spec),
};
