/**
 * Messages that a group of consumers processes in transactions, each of which sends some on: consume, transform, produce, as
 * Kafka's users have it. The logs must be as in the workload kafka, and each message is processed once.
 */
import { kafka } from '../checkers/properties/kafka/kafka.ts';
import { processedOnce } from '../checkers/properties/kafka/processed-once.ts';
import { each, eachThread, sequence, sleep } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/resolved-test.ts';
import type { Process } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { finalPolls, kafkaParts, messageTo, readersOf } from './kafka.ts';
import { runMemory, stream } from './run-memory.ts';

/** Logs to which all is sent. */
const logs = 4;
/** So many messages a transaction sends on at most. */
const sentMax = 2;

/** Consumers wait for a transaction whose client has died until it is aborted. */
const abortedWithinMs = 2500;

/** Processes that the group has as consumers. */
const subscribed = runMemory(() => new Set<Process>());

function asked(context: Context, process: Process): OpDraft {
  const random = context.stream(stream);
  const send = (): Value => messageTo(`${random.below(logs)}`, context);
  if (!subscribed(context).has(process)) return { f: 'subscribe', value: [], process };
  if (random.chance(1, 2)) return { f: 'send', value: [send()], process };
  const sends = Array.from({ length: random.below(sentMax + 1) }, send);
  return { f: 'txn', value: [['poll'], ...sends], process };
}

const ops: Generator = {
  op(context) {
    if (context.free.length === 0) return ['pending', ops];
    return [asked(context, context.process(context.stream(stream).pick(context.free))), ops];
  },
  update(context, { f, type, process }) {
    if (f === 'subscribe' && type === 'ok') subscribed(context).add(process);
    return ops;
  },
};

export const streamWorkload: Workload = {
  name: 'stream',
  summary: 'Messages that a group of consumers processes in transactions, which send others; each is processed once.',
  service: 'stream',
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
      finalReads: eachThread(sequence(sleep(abortedWithinMs), finalPolls(readersOf(spec)))),
      checkers: [kafka(), processedOnce],
    };
  },
};
