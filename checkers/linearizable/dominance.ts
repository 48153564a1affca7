/** Prunes configurations that other configurations dominate. */

import { grownTo } from '../../history/typed-arrays.ts';
import { type ConfigurationList, REMOVED } from './configurations.ts';
import type { CrashedOps } from './crashed-ops.ts';

/** The maximum number of same-state configurations that each one is compared with. */
const comparedMax = 48;

/** Upper bounds on a configuration's score and index. Their product is exactly representable. */
const SCORE_LIMIT = 2 ** 20;
const INDEX_LIMIT = 2 ** 32;

export class Dominance {
  /** Whether pruning discarded a configuration that no other one dominates, which makes the search inexact. */
  isLossy = false;
  private readonly crashed: CrashedOps;
  /** If false, only duplicates are pruned. */
  private isEnabled = true;
  /** Whether to keep only the first of the configurations that differ just in the crashed ops used. */
  private ignoresUsage = false;

  // A linked list of configurations per state, used by `reduce`.
  private firstOfState = new Int32Array(1 << 5);
  private stamps = new Int32Array(1 << 5);
  private nextOfState = new Int32Array(1 << 5);
  private epoch = 0;

  constructor(crashed: CrashedOps) {
    this.crashed = crashed;
  }

  begin(isEnabled: boolean, ignoresUsage: boolean): void {
    this.isEnabled = isEnabled;
    this.ignoresUsage = ignoresUsage;
    this.isLossy = false;
  }

  /** Whether usage `one` is contained in `other`. If `ignoresUsage`, assumes that it is and records the loss. */
  usesNoMore(one: number, other: number): boolean {
    if (one === other || (this.isEnabled && this.crashed.usages.isSubset(one, other))) return true;
    if (this.ignoresUsage) this.isLossy = true;
    return this.ignoresUsage;
  }

  /** Removes dominated configurations. Some may remain if a state has very many. */
  reduce(list: ConfigurationList): void {
    const { count, data } = list;
    const { stride, stateOffset } = list.layout;
    if (this.nextOfState.length < count) this.nextOfState = new Int32Array(count * 2);
    const { nextOfState } = this;
    const epoch = ++this.epoch;
    let dropped = 0;
    for (let index = 0; index < count; index++) {
      const base = index * stride;
      const state = data[base + stateOffset]!;
      if (this.stamps.length <= state) {
        this.stamps = grownTo(this.stamps, state + 1);
        this.firstOfState = grownTo(this.firstOfState, state + 1);
      }
      if (this.stamps[state] !== epoch) {
        this.stamps[state] = epoch;
        this.firstOfState[state] = -1;
      }
      let previous = -1;
      let isDominated = false;
      let compared = 0;
      for (let other = this.firstOfState[state]!; other >= 0 && compared < comparedMax; compared++) {
        const next = nextOfState[other]!;
        if (this.dominates(list, other * stride, base)) {
          isDominated = true;
          break;
        }
        if (this.dominates(list, base, other * stride)) {
          data[other * stride + stateOffset] = REMOVED;
          dropped++;
          if (previous < 0) this.firstOfState[state] = next;
          else nextOfState[previous] = next;
        } else previous = other;
        other = next;
      }
      if (isDominated) {
        data[base + stateOffset] = REMOVED;
        dropped++;
        continue;
      }
      nextOfState[index] = this.firstOfState[state]!;
      this.firstOfState[state] = index;
    }
    if (dropped > 0) list.compact();
  }

  /** Whether the configuration at `one` can do everything that the one at `other` can. Both have the same state. */
  private dominates({ data, layout }: ConfigurationList, one: number, other: number): boolean {
    const { stateOffset, usageOffset } = layout;
    if (!this.isEnabled) {
      for (let i = 0; i <= usageOffset; i++) if (data[one + i] !== data[other + i]) return false;
      return true;
    }
    for (let i = 0; i < stateOffset; i++) if ((data[other + i]! & ~data[one + i]!) !== 0) return false;
    return this.usesNoMore(data[one + usageOffset]!, data[other + usageOffset]!);
  }

  /**
   * Keeps the best `width` configurations, divided evenly among the states. With `joins`, the excess is not dropped but
   * merged into one configuration per state that dominates all of its members.
   */
  narrow(list: ConfigurationList, width: number, joins: boolean): void {
    const { usages } = this.crashed;
    const { count, data } = list;
    const { stride, stateOffset, usageOffset } = list.layout;
    const order = this.bestFirst(list);
    this.isLossy = true;
    const joinedOfState = new Map<number, number>();
    for (let i = width; i < count; i++) {
      const base = (order[i]! % INDEX_LIMIT) * stride;
      const state = data[base + stateOffset]!;
      const joined = joins ? joinedOfState.get(state) : undefined;
      if (joins && joined === undefined) {
        joinedOfState.set(state, base);
        continue;
      }
      if (joined !== undefined) {
        for (let word = 0; word < stateOffset; word++) data[joined + word] = data[joined + word]! | data[base + word]!;
        data[joined + usageOffset] = usages.intersection(data[joined + usageOffset]!, data[base + usageOffset]!);
      }
      data[base + stateOffset] = REMOVED;
    }
    list.compact();
    if (joinedOfState.size === 0) return;
    this.sortByUsage(list);
    this.reduce(list);
  }

  /**
   * Returns the configurations' indexes, each offset by a multiple of INDEX_LIMIT, alternating between states. Within a
   * state, those with the most settled and open calls and the fewest crashed ops used come first.
   */
  private bestFirst({ count, data, layout }: ConfigurationList): Float64Array {
    const { words, stride, stateOffset, usageOffset } = layout;
    const order = new Float64Array(count);
    for (let index = 0; index < count; index++) {
      const base = index * stride;
      let score = 0;
      for (let i = 0; i < words; i++) score += 3 * popcount(data[base + i]!) + 2 * popcount(data[base + words + i]!);
      score -= 2 * this.crashed.usages.total(data[base + usageOffset]!);
      order[index] = (SCORE_LIMIT - score) * INDEX_LIMIT + index;
    }
    order.sort();
    const ranks = new Map<number, number>();
    for (let i = 0; i < count; i++) {
      const index = order[i]! % INDEX_LIMIT;
      const state = data[index * stride + stateOffset]!;
      const rank = ranks.get(state) ?? 0;
      ranks.set(state, rank + 1);
      order[i] = rank * INDEX_LIMIT + index;
    }
    return order.sort();
  }

  /** Sorts by the number of crashed ops used, in ascending order. */
  private sortByUsage(list: ConfigurationList): void {
    const { count, data } = list;
    const { stride, usageOffset } = list.layout;
    const order = Array.from({ length: count }, (_, index) => index);
    const totals = order.map((index) => this.crashed.usages.total(data[index * stride + usageOffset]!));
    order.sort((a, b) => totals[a]! - totals[b]!);
    const sorted = new Int32Array(data.length);
    order.forEach((index, position) => {
      sorted.set(data.subarray(index * stride, (index + 1) * stride), position * stride);
    });
    list.data = sorted;
  }
}

/** Counts the set bits. */
function popcount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
