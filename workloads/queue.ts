/**
 * Enqueues unique elements and dequeues them. Finally all clients drain the queue, which reveals lost elements. Two
 * checkers apply: one compares the enqueued and dequeued elements, and one checks linearizability against a FIFO queue.
 */

import { linearizable } from '../checkers/linearizable/linearizable.ts';
import { fifoQueue } from '../checkers/models/fifo-queue.ts';
import { totalQueue } from '../checkers/properties/total-queue.ts';
import { each, eachThread, nothing } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, stream } from '../harness/generators/run-memory.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Random } from '../harness/support/random.ts';
import { nsPerMs } from '../history/time-units.ts';

const freshElement = freshNumbers();

const enqueue = (context: Context): OpDraft => ({ f: 'enqueue', value: freshElement(context) });
const dequeue: OpDraft = { f: 'dequeue', value: null };

/** A client that keeps getting errors at once would otherwise fill the history until the time limit. */
const retries = { withoutPauseMax: 20, pauseMs: 200 };

/** Dequeues until the queue is empty. */
function drain(failures = 0, resumesAtNs = 0): Generator {
  return {
    op(context) {
      if (context.free.length === 0) return ['pending', this];
      return [resumesAtNs > context.time ? { ...dequeue, time: resumesAtNs } : dequeue, this];
    },
    update(_context, { f, type, value, time }) {
      if (f !== 'dequeue' || type === 'invoke') return this;
      if (type === 'ok') return value === null ? nothing : drain();
      return drain(failures + 1, failures < retries.withoutPauseMax ? 0 : time + retries.pauseMs * nsPerMs);
    },
  };
}

export const queueWorkload: Workload = {
  name: 'queue',
  summary: 'Enqueues and dequeues elements. Checks that each comes out exactly once and in order.',
  service: 'queue',
  lastingOp: 'enqueue',
  checksAnyOps: true,
  create({ spec }) {
    const { reads } = specOptions(spec);
    const enqueues = (random: Random): boolean =>
      reads === undefined ? random.chance(1, 2) : !random.chance(reads, 100);
    return {
      generator: each((context) => (enqueues(context.stream(stream)) ? enqueue(context) : dequeue)),
      probes: [
        { f: 'enqueue', generator: each(enqueue) },
        { f: 'dequeue', generator: each(() => dequeue) },
      ],
      finalReads: eachThread(drain()),
      checkers: [totalQueue({ exactlyOnce: true }), linearizable({ model: fifoQueue() })],
    };
  },
};

export const workQueueWorkload: Workload = {
  name: 'work-queue',
  summary: 'Like queue, but allows redelivery and any order. Checks that no element is lost.',
  service: 'work-queue',
  lastingOp: 'enqueue',
  create: (setting) => ({ ...queueWorkload.create(setting), checkers: [totalQueue()] }),
};
