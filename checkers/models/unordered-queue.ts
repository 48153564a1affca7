/** Unordered queue, or bag: a dequeue may return any element. */
import { addTo } from '../group-by.ts';
import { ILLEGAL } from './automaton.ts';
import {
  type CollectionNames,
  type CollectionStates,
  collectionCallsOf,
  collectionModel,
  FOUND_EMPTY,
  TAKE,
} from './collection.ts';
import type { Model } from './model.ts';
import { decideUnorderedQueue } from './polynomial/queue.ts';
import { VectorStates, Vectors } from './vectors.ts';

export const unorderedQueueNames: CollectionNames = {
  model: 'unordered-queue',
  collection: 'queue',
  put: 'enqueue',
  putPastTense: 'enqueued',
  take: 'dequeue',
  takePastTense: 'dequeued',
};

/**
 * Creates a bag model with `enqueue` and `dequeue`. A dequeue from an empty bag returns nil or `empty`.
 *
 * If no dequeue found the bag empty, each element is checked independently, because it can be dequeued once per enqueue
 * whatever else is present. Crashed dequeues are then omitted, since they could only remove elements that others need.
 */
export function unorderedQueue(): Model {
  const summary = 'A queue whose elements may be dequeued in any order (a bag).';
  const names = unorderedQueueNames;
  const model = collectionModel({
    names,
    summary,
    ordered: false,
    states: (elements) => new BagStates(elements),
    decide: decideUnorderedQueue,
  });
  return {
    ...model,
    parts(calls) {
      const { kind, element, elements } = collectionCallsOf(calls, names);
      if (kind.includes(FOUND_EMPTY)) return undefined;
      const isTaken = new Uint8Array(elements.count);
      for (let call = 0; call < calls.length; call++) if (kind[call] === TAKE) isTaken[element[call]!] = 1;
      const parts = new Map<number, number[]>();
      for (let call = 0; call < calls.length; call++) {
        const elementId = element[call]!;
        if (elementId < 0 || isTaken[elementId] === 0) continue;
        addTo(parts, elementId, call);
      }
      return [...parts.values()];
    },
  };
}

/** Interned bags, stored as vectors of element counts. */
class BagStates implements CollectionStates {
  private readonly counts: Vectors;
  private readonly states = new VectorStates();

  constructor(elements: number) {
    this.counts = new Vectors(elements);
  }

  put(state: number, element: number): number {
    const bag = this.states.vector(state);
    return this.states.of(this.counts.with(bag, element, this.counts.at(bag, element) + 1));
  }

  take(state: number, element: number): number {
    const bag = this.states.vector(state);
    const count = this.counts.at(bag, element);
    return count === 0 ? ILLEGAL : this.states.of(this.counts.with(bag, element, count - 1));
  }

  takeAny(state: number): number {
    let next = ILLEGAL;
    this.counts.visit(this.states.vector(state), (element) => {
      next = this.take(state, element);
      return false;
    });
    return next;
  }

  elements(state: number, limit: number): { listed: number[]; count: number } {
    const listed: number[] = [];
    let total = 0;
    this.counts.visit(this.states.vector(state), (element, count) => {
      for (let i = 0; i < count && listed.length < limit; i++) listed.push(element);
      total += count;
      return true;
    });
    return { listed, count: total };
  }
}
