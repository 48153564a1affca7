/**
 * Kafka's consume-transform-produce pattern: a consumer group polls messages and sends new ones in transactions. The
 * logs must pass the checks of the kafka workload, and each message must be processed exactly once.
 */
import { kafka } from '../checkers/properties/kafka/kafka.ts';
import { processedOnce } from '../checkers/properties/kafka/processed-once.ts';
import { each, eachThread, map, observed, sequence, sleep } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op, Process } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { finalPolls, kafkaParts, messageTo, readersOf, withPositions } from './kafka.ts';

/** The number of logs. */
const logCount = 4;
/** The maximum number of sends in a transaction. */
const sentMax = 2;

/** The time until a dead client's transaction is aborted. Consumers are blocked until then. */
const abortedWithinMs = 2500;

/** The processes that have joined the consumer group. */
const subscribed = runMemory(() => new Set<Process>());

function nextOp(context: Context, process: Process): OpDraft {
  const random = context.stream(stream);
  const send = (): Value => messageTo(`${random.below(logCount)}`, context);
  if (!subscribed(context).has(process)) return { f: 'subscribe', value: [], process };
  if (random.chance(1, 2)) return { f: 'send', value: [send()], process };
  const sends = Array.from({ length: random.below(sentMax + 1) }, send);
  return { f: 'txn', value: [['poll'], ...sends], process };
}

const ops: Generator = {
  op(context) {
    if (context.free.length === 0) return ['pending', ops];
    return [nextOp(context, context.process(context.stream(stream).pick(context.free))), ops];
  },
  update(context, { f, type, process }) {
    if (f === 'subscribe' && type === 'ok') subscribed(context).add(process);
    return ops;
  },
};

/** Makes a schedule's client subscribe instead of a transaction, or leave the group instead of a poll, if it has to. */
function withSubscriptions(scheduled: Generator): Generator {
  const adaptOp = (op: OpDraft, context: Context): OpDraft => {
    const isMember = subscribed(context).has(op.process as Process);
    if (op.f === 'txn' && !isMember) return { ...op, f: 'subscribe', value: [] };
    return op.f === 'poll' && isMember ? { ...op, f: 'assign', value: [] } : op;
  };
  const observe = (context: Context, { f, type, process }: Op): void => {
    if (type === 'ok' && f === 'subscribe') subscribed(context).add(process);
    if (type === 'ok' && f === 'assign') subscribed(context).delete(process);
  };
  return observed(observe, map(adaptOp, scheduled));
}

export const streamWorkload: Workload = {
  name: 'stream',
  summary: 'Consumes and produces messages in transactions. Checks that each message is processed exactly once.',
  service: 'stream',
  checksAnyOps: true,
  create({ spec }) {
    const parts = kafkaParts(spec);
    return {
      ...parts,
      probes: [
        ...parts.probes,
        { f: 'subscribe', generator: each(() => ({ f: 'subscribe', value: [] })) },
        { f: 'txn', generator: each((context) => ({ f: 'txn', value: [['poll'], messageTo('0', context)] })) },
      ],
      generator: ops,
      adapted: (scheduled) => withSubscriptions(withPositions(scheduled)),
      finalReads: eachThread(sequence(sleep(abortedWithinMs), finalPolls(readersOf(spec)))),
      checkers: [kafka(), processedOnce],
    };
  },
};
