/**
 * Orders the timers of an any-order run by a notional clock. Timers that fire in a plausible order elect a leader in a
 * few steps, whereas random ones mostly disturb each other.
 */
import type { Random } from '../../../harness/support/random.ts';
import type { Body } from '../../../node-contract/message.ts';
import type { Node, Timer } from './stepped-cluster.ts';

interface Pending {
  readonly node: string;
  readonly name: string;
  readonly at: number;
}

export class TimerOrder {
  readonly #random: Random;
  readonly #durationPercent: number;
  /** By node index. A timer that was set before the first step has no entry, and is due. */
  readonly #dueAt: readonly Map<string, number>[];
  /** In hundredths of a millisecond. */
  #now = 0;

  constructor(random: Random, nodes: number, durationPercent: number) {
    this.#random = random;
    this.#durationPercent = durationPercent;
    this.#dueAt = Array.from({ length: nodes }, () => new Map());
  }

  set(index: number, { name, minMs, maxMs }: Timer): void {
    this.#now += 100;
    this.#dueAt[index]!.set(name, this.#now + this.#durationPercent * (minMs + this.#random.below(maxMs - minMs + 1)));
  }

  /** Chooses one of the nodes' timers: usually the next that is due, and sometimes any. */
  next(nodes: readonly Node<unknown, Body>[]): Pending | undefined {
    const isAny = this.#random.chance(1, 8);
    let first: Pending | undefined;
    for (const { id, index, timers } of nodes) {
      for (const name of timers.keys()) {
        const at = isAny ? this.#random.uint32() : (this.#dueAt[index]!.get(name) ?? 0);
        if (first === undefined || at < first.at) first = { node: id, name, at };
      }
    }
    if (first !== undefined && !isAny) this.#now = Math.max(this.#now, first.at);
    return first;
  }
}
