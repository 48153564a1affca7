/** Stack: elements are popped in last-in, first-out order. */
import { ILLEGAL } from './automaton.ts';
import { type CollectionNames, type CollectionStates, collectionModel } from './collection.ts';
import { IntList } from './int-list.ts';
import type { Model } from './model.ts';
import { ABSENT, PairTable } from './pair-table.ts';
import { decideStack } from './polynomial/stack.ts';

export const stackNames: CollectionNames = {
  model: 'stack',
  collection: 'stack',
  put: 'push',
  putPastTense: 'pushed',
  take: 'pop',
  takePastTense: 'popped',
};

/** Creates a stack model with `push` and `pop`. A pop from an empty stack returns nil or `empty`. */
export function stack(): Model {
  const summary = 'A stack whose elements are popped in last-in, first-out order.';
  return collectionModel({
    names: stackNames,
    summary,
    ordered: true,
    states: () => new StackStates(),
    decide: decideStack,
  });
}

/** Interned stacks, each stored as its top element and the stack below it. A step takes constant time and memory. */
class StackStates implements CollectionStates {
  private readonly below = new IntList();
  private readonly top = new IntList();
  private readonly heights = new IntList();
  private readonly pushed = new PairTable();

  constructor() {
    this.add(ILLEGAL, -1, 0);
  }

  put(state: number, element: number): number {
    const known = this.pushed.get(state, element);
    if (known !== ABSENT) return known;
    const next = this.add(state, element, this.heights.at(state) + 1);
    this.pushed.set(state, element, next);
    return next;
  }

  take(state: number, element: number): number {
    return this.top.at(state) === element ? this.below.at(state) : ILLEGAL;
  }

  takeAny(state: number): number {
    return this.below.at(state);
  }

  elements(state: number, limit: number): { listed: number[]; count: number } {
    const count = this.heights.at(state);
    const listed: number[] = [];
    for (let node = state; listed.length < Math.min(limit, count); node = this.below.at(node))
      listed.push(this.top.at(node));
    return { listed, count };
  }

  private add(below: number, top: number, height: number): number {
    this.below.push(below);
    this.top.push(top);
    return this.heights.push(height);
  }
}
