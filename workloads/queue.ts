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
import type { Workload } from '../harness/parts/test-parts.ts';

const freshElement = freshNumbers();

const enqueue = (context: Context): OpDraft => ({ f: 'enqueue', value: freshElement(context) });
const dequeue: OpDraft = { f: 'dequeue', value: null };

/** Dequeues until the queue is empty. */
const drain: Generator = {
  op(context) {
    return context.free.length === 0 ? ['pending', this] : [dequeue, this];
  },
  update(_context, { f, type, value }) {
    return f === 'dequeue' && type === 'ok' && value === null ? nothing : this;
  },
};

export const queueWorkload: Workload = {
  name: 'queue',
  summary: 'Enqueues and dequeues elements. Checks that each comes out exactly once and in order.',
  service: 'queue',
  lastingOp: 'enqueue',
  checksAnyOps: true,
  create() {
    return {
      generator: each((context) => (context.stream(stream).chance(1, 2) ? enqueue(context) : dequeue)),
      probes: [
        { f: 'enqueue', generator: each(enqueue) },
        { f: 'dequeue', generator: each(() => dequeue) },
      ],
      finalReads: eachThread(drain),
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
