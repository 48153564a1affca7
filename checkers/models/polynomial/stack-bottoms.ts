/** The core of the stack algorithm, which repeatedly removes an element that can be at the bottom. */
import { lastUpTo } from '../../binary-search.ts';
import { Counts } from './counts.ts';
import type { Elements } from './elements.ts';
import { Intervals } from './intervals.ts';
import { SuccessorSet } from './successor-set.ts';

/** The heuristic for guessing the bottom element: the one that is certainly present for longest, or until latest. */
export type Lowest = 'longest' | 'last';

/**
 * Repeatedly removes an element that can be at the bottom of the remaining ones, in O(n log n) time. This extends Lee
 * and Mathur, "Efficient decrease-and-conquer linearizability monitoring" (2025), to crashed calls.
 *
 * Calls take effect in the gaps between events. An element is certainly present in a gap if its push has returned and
 * its pop has not been invoked. (An element whose push and pop overlap can be pushed and popped at once on top of
 * anything, so it is ignored.) An element can be at the bottom if its push, and its pop if any, each span a gap in
 * which no remaining element is certainly present.
 *
 * - In any linearization, the first element pushed can be at the bottom, and removing an element leaves a
 *   linearization. So if elements remain at the end, neither they nor the whole history are linearizable.
 * - A linearization without a bottom element extends to one with it. Keeping the given order, place the elements that
 *   can finish before its push, then those that can finish before its pop, and then the rest. Each element fits,
 *   because none is certainly present in those two gaps. So if no element remains, the history is linearizable.
 *
 * With crashed pops, a never-returned element is certainly present once its push returns, unless a crashed pop removed
 * it. A gap counts as clear if no more of the remaining never-returned elements have been pushed than crashed pops have
 * been invoked. The first argument still holds, because each such element needs its own pop. For the second, a clear
 * gap that relies on crashed pops has a *price*: each element that must be gone gets a *deadline* for its pop's
 * invocation. If the crashed pops invoked always cover the deadlines so far, assigning them in order gives a
 * linearization. Otherwise the result is inconclusive, because other gaps might have worked. The algorithm therefore
 * prefers free gaps. If there are none, it pays for the one element that `Lowest` selects and then tries free gaps
 * again.
 */
export class StackBottoms {
  /** The elements under consideration. The other fields identify an element by its index in this array. */
  private readonly elements: Int32Array;
  private readonly size: number;
  private readonly isReturned: Uint8Array;
  /** The events at which certain presence can change. The gaps between two consecutive ones form a *stretch*. */
  private readonly changes: Int32Array;
  private readonly stretches: number;
  /** The half-open range of stretches in which each element is certainly present. */
  private readonly insideFrom: Int32Array;
  private readonly insideTo: Int32Array;
  /**
   * For each stretch, the number of returned elements that are certainly present. When it reaches zero, the stretch
   * becomes visible in `unreturned` and `untakeable`.
   */
  private readonly returned: Counts;
  /** For each stretch, the number of never-returned elements that have been pushed. */
  private readonly unreturned: Counts;
  /**
   * `unreturned` minus the number of crashed pops invoked. Without crashed pops this is undefined, and the other
   * price-related fields are unused.
   */
  private readonly untakeable: Counts | undefined;
  private readonly popsUntil: Int32Array;
  /** The ranges of stretches in which each element can be pushed, followed by those in which each can be popped. */
  private readonly chances: Intervals;
  private readonly chancesAtPrice: Intervals | undefined;
  /** The stretch assigned to each of those pushes and pops, or -1. */
  private readonly got: Int32Array;
  /**
   * The number of each element's calls that still lack a free stretch, or any stretch. At 0 in `needs`, it is removed.
   */
  private readonly needs: Uint8Array;
  private readonly needsAtPrice: Uint8Array;
  /** The ranks of the elements that can be removed at a price. */
  private readonly payers: SuccessorSet;
  private readonly ranked: Int32Array;
  private readonly rank: Int32Array;
  /** The stretches in which the stack must be empty, such as those in which a bottom element is pushed or popped. */
  private readonly used: SuccessorSet;
  /** The number of deadlines in each stretch. */
  private readonly deadlines: Int32Array;

  /** Considers only the elements in `among`. `emptyIn` lists gaps in which the stack must be empty. */
  constructor(
    { invoked, returned, put, take, lost }: Elements,
    among: Int32Array,
    { emptyIn = [], lowest = 'longest' }: { readonly emptyIn?: readonly number[]; readonly lowest?: Lowest } = {},
  ) {
    this.elements = among.filter(
      (element) => take[element]! < 0 || returned[put[element]!]! < invoked[take[element]!]!,
    );
    const size = this.elements.length;
    this.size = size;
    this.isReturned = Uint8Array.from(this.elements, (element) => (take[element]! < 0 ? 0 : 1));
    const others = this.isReturned.reduce((count, is) => count + 1 - is, 0);
    const pops = lost.subarray(0, others).map((call) => invoked[call]!);

    this.changes = new Int32Array(2 * size - others + pops.length);
    let at = 0;
    for (const element of this.elements) {
      this.changes[at++] = returned[put[element]!]!;
      if (take[element]! >= 0) this.changes[at++] = invoked[take[element]!]!;
    }
    this.changes.set(pops, at);
    this.changes.sort();
    this.stretches = this.changes.length + 1;

    this.insideFrom = new Int32Array(size);
    this.insideTo = new Int32Array(size).fill(this.stretches);
    const from = new Int32Array(2 * size);
    const to = new Int32Array(2 * size);
    const returnedIn = new Int32Array(this.stretches);
    const unreturnedIn = new Int32Array(this.stretches);
    this.popsUntil = new Int32Array(this.stretches);
    this.elements.forEach((element, index) => {
      const push = put[element]!;
      const pop = take[element]!;
      from[index] = this.stretchOf(invoked[push]!);
      to[index] = this.stretchOf(returned[push]!);
      this.insideFrom[index] = to[index]!;
      if (pop < 0) {
        unreturnedIn[to[index]!]!++;
        return;
      }
      from[size + index] = this.stretchOf(invoked[pop]!);
      to[size + index] = this.stretchOf(returned[pop]!) + 1;
      this.insideTo[index] = from[size + index]!;
      returnedIn[this.insideFrom[index]!]!++;
      returnedIn[this.insideTo[index]!]!--;
    });
    for (const pop of pops) this.popsUntil[this.stretchOf(pop)]!++;
    for (let stretch = 1; stretch < this.stretches; stretch++) {
      returnedIn[stretch]! += returnedIn[stretch - 1]!;
      unreturnedIn[stretch]! += unreturnedIn[stretch - 1]!;
      this.popsUntil[stretch]! += this.popsUntil[stretch - 1]!;
    }

    this.returned = new Counts(returnedIn, true);
    this.unreturned = new Counts(unreturnedIn, false);
    this.chances = new Intervals(from, to, this.stretches);
    this.got = new Int32Array(2 * size).fill(-1);
    this.needs = this.isReturned.map((is) => 1 + is);
    this.used = new SuccessorSet(this.stretches);
    this.deadlines = new Int32Array(this.stretches + 1);
    for (const gap of emptyIn) this.used.mark(this.stretchOf(gap));

    const hasPrices = pops.length > 0;
    if (hasPrices) {
      this.untakeable = new Counts(
        unreturnedIn.map((count, stretch) => count - this.popsUntil[stretch]!),
        false,
      );
      this.chancesAtPrice = new Intervals(from, to, this.stretches);
    }
    this.needsAtPrice = this.needs.slice();
    this.payers = new SuccessorSet(hasPrices ? size : 0);
    const height = (index: number): number =>
      lowest === 'last' ? -this.insideTo[index]! : this.insideFrom[index]! - this.insideTo[index]!;
    this.ranked = Int32Array.from(hasPrices ? this.elements.keys() : []).sort((a, b) => height(a) - height(b) || a - b);
    this.rank = new Int32Array(this.ranked.length);
    this.ranked.forEach((index, rank) => {
      this.rank[index] = rank;
    });
  }

  /** Removes as many elements as possible, and returns the remaining ones. */
  removeAll(): Int32Array {
    while (this.revealOne() || this.useOne() || this.offerOne() || this.payForOne());
    return this.elements.filter((_, index) => this.needs[index]! > 0);
  }

  /** Whether there are enough crashed pops for all deadlines. Valid once every element has been removed. */
  meetsDeadlines(): boolean {
    let due = 0;
    for (let stretch = 0; stretch < this.stretches; stretch++) {
      due += this.deadlines[stretch]!;
      if (due > this.popsUntil[stretch]!) return false;
    }
    return true;
  }

  private revealOne(): boolean {
    const stretch = this.returned.takeLast();
    if (stretch < 0) return false;
    this.unreturned.reveal(stretch);
    this.untakeable?.reveal(stretch);
    return true;
  }

  /** Assigns one free stretch to the calls that span it. */
  private useOne(): boolean {
    const stretch = this.unreturned.takeLast();
    if (stretch < 0) return false;
    for (let chance = this.chances.takeAt(stretch); chance >= 0; chance = this.chances.takeAt(stretch)) {
      const index = chance % this.size;
      if (this.needs[index] === 0) continue;
      this.got[chance] = stretch;
      this.needs[index]!--;
      if (this.needs[index] === 0) this.take(index);
    }
    return true;
  }

  /** Offers one clear stretch, which may have a price, to the calls that span it. */
  private offerOne(): boolean {
    const stretch = this.untakeable?.takeLast() ?? -1;
    if (stretch < 0 || this.chancesAtPrice === undefined) return false;
    const { chancesAtPrice } = this;
    for (let chance = chancesAtPrice.takeAt(stretch); chance >= 0; chance = chancesAtPrice.takeAt(stretch)) {
      const index = chance % this.size;
      if (this.got[chance] === -1) this.got[chance] = stretch;
      this.needsAtPrice[index]!--;
      if (this.needsAtPrice[index] === 0) this.payers.mark(this.rank[index]!);
    }
    return true;
  }

  private payForOne(): boolean {
    const rank = this.payers.firstFrom(0, -1);
    if (rank < 0) return false;
    this.payers.unmark(rank);
    const index = this.ranked[rank]!;
    if (this.needs[index]! > 0) {
      this.needs[index] = 0;
      this.take(index);
    }
    return true;
  }

  private take(index: number): void {
    const from = this.insideFrom[index]!;
    const to = this.insideTo[index]!;
    if (this.isReturned[index] === 1) {
      this.returned.add(from, to, -1);
      this.used.mark(this.got[this.size + index]!);
    } else {
      this.unreturned.add(from, to, -1);
      this.untakeable?.add(from, to, -1);
      this.deadlines[this.used.firstFrom(from, this.stretches)]!++;
    }
    this.used.mark(this.got[index]!);
  }

  private stretchOf(gap: number): number {
    return lastUpTo(this.changes, gap) + 1;
  }
}
