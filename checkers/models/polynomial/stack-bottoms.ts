/** The core of the stack algorithm, which repeatedly removes an element that can be at the bottom. */
import { lastUpTo } from '../../binary-search.ts';
import { Counts } from './counts.ts';
import type { Elements } from './elements.ts';
import { Intervals } from './intervals.ts';
import { SuccessorSet } from './successor-set.ts';

/** The heuristic for guessing the bottom element: the one that is certainly present for longest, or until latest. */
export type BottomHeuristic = 'longest' | 'last';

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
 * prefers free gaps. If there are none, it pays for the one element that `BottomHeuristic` selects and then tries free gaps
 * again.
 */
export class StackBottoms {
  /** The elements under consideration. The other fields identify an element by its index in this array. */
  private readonly elements: Int32Array;
  private readonly size: number;
  private readonly isReturned: Uint8Array;
  /** The events at which certain presence can change. The gaps between two consecutive ones form a *segment*. */
  private readonly changes: Int32Array;
  private readonly segments: number;
  /** The half-open range of segments in which each element is certainly present. */
  private readonly presentFrom: Int32Array;
  private readonly presentTo: Int32Array;
  /**
   * For each segment, the number of returned elements that are certainly present. When it reaches zero, the segment
   * becomes visible in `unreturned` and `excessUnreturned`.
   */
  private readonly returned: Counts;
  /** For each segment, the number of never-returned elements that have been pushed. */
  private readonly unreturned: Counts;
  /**
   * `unreturned` minus the number of crashed pops invoked. Without crashed pops this is undefined, and the other
   * price-related fields are unused.
   */
  private readonly excessUnreturned: Counts | undefined;
  private readonly popsUntil: Int32Array;
  /** The ranges of segments in which each element can be pushed, followed by those in which each can be popped. */
  private readonly windows: Intervals;
  private readonly pricedWindows: Intervals | undefined;
  /** The segment assigned to each of those pushes and pops, or -1. */
  private readonly assignedSegment: Int32Array;
  /**
   * The number of each element's calls that still lack a free segment, or any segment. At 0 in `unplaced`, it is removed.
   */
  private readonly unplaced: Uint8Array;
  private readonly unplacedAtPrice: Uint8Array;
  /** The ranks of the elements that can be removed at a price. */
  private readonly removableAtPrice: SuccessorSet;
  private readonly ranked: Int32Array;
  private readonly rank: Int32Array;
  /** The segments in which the stack must be empty, such as those in which a bottom element is pushed or popped. */
  private readonly emptySegments: SuccessorSet;
  /** The number of deadlines in each segment. */
  private readonly deadlines: Int32Array;

  /** Considers only the elements in `candidates`. `emptyGaps` lists gaps in which the stack must be empty. */
  constructor(
    { invoked, returned, put, take, crashedTakes }: Elements,
    candidates: Int32Array,
    {
      emptyGaps = [],
      heuristic = 'longest',
    }: { readonly emptyGaps?: readonly number[]; readonly heuristic?: BottomHeuristic } = {},
  ) {
    this.elements = candidates.filter(
      (element) => take[element]! < 0 || returned[put[element]!]! < invoked[take[element]!]!,
    );
    const size = this.elements.length;
    this.size = size;
    this.isReturned = Uint8Array.from(this.elements, (element) => (take[element]! < 0 ? 0 : 1));
    const unreturnedCount = this.isReturned.reduce((count, flag) => count + 1 - flag, 0);
    const pops = crashedTakes.subarray(0, unreturnedCount).map((call) => invoked[call]!);

    this.changes = new Int32Array(2 * size - unreturnedCount + pops.length);
    let offset = 0;
    for (const element of this.elements) {
      this.changes[offset++] = returned[put[element]!]!;
      if (take[element]! >= 0) this.changes[offset++] = invoked[take[element]!]!;
    }
    this.changes.set(pops, offset);
    this.changes.sort();
    this.segments = this.changes.length + 1;

    this.presentFrom = new Int32Array(size);
    this.presentTo = new Int32Array(size).fill(this.segments);
    const from = new Int32Array(2 * size);
    const to = new Int32Array(2 * size);
    const returnedIn = new Int32Array(this.segments);
    const unreturnedIn = new Int32Array(this.segments);
    this.popsUntil = new Int32Array(this.segments);
    this.elements.forEach((element, index) => {
      const push = put[element]!;
      const pop = take[element]!;
      from[index] = this.segmentOf(invoked[push]!);
      to[index] = this.segmentOf(returned[push]!);
      this.presentFrom[index] = to[index]!;
      if (pop < 0) {
        unreturnedIn[to[index]!]!++;
        return;
      }
      from[size + index] = this.segmentOf(invoked[pop]!);
      to[size + index] = this.segmentOf(returned[pop]!) + 1;
      this.presentTo[index] = from[size + index]!;
      returnedIn[this.presentFrom[index]!]!++;
      returnedIn[this.presentTo[index]!]!--;
    });
    for (const pop of pops) this.popsUntil[this.segmentOf(pop)]!++;
    for (let segment = 1; segment < this.segments; segment++) {
      returnedIn[segment]! += returnedIn[segment - 1]!;
      unreturnedIn[segment]! += unreturnedIn[segment - 1]!;
      this.popsUntil[segment]! += this.popsUntil[segment - 1]!;
    }

    this.returned = new Counts(returnedIn, true);
    this.unreturned = new Counts(unreturnedIn, false);
    this.windows = new Intervals(from, to, this.segments);
    this.assignedSegment = new Int32Array(2 * size).fill(-1);
    this.unplaced = this.isReturned.map((flag) => 1 + flag);
    this.emptySegments = new SuccessorSet(this.segments);
    this.deadlines = new Int32Array(this.segments + 1);
    for (const gap of emptyGaps) this.emptySegments.add(this.segmentOf(gap));

    const hasPrices = pops.length > 0;
    if (hasPrices) {
      this.excessUnreturned = new Counts(
        unreturnedIn.map((count, segment) => count - this.popsUntil[segment]!),
        false,
      );
      this.pricedWindows = new Intervals(from, to, this.segments);
    }
    this.unplacedAtPrice = this.unplaced.slice();
    this.removableAtPrice = new SuccessorSet(hasPrices ? size : 0);
    const priority = (index: number): number =>
      heuristic === 'last' ? -this.presentTo[index]! : this.presentFrom[index]! - this.presentTo[index]!;
    this.ranked = Int32Array.from(hasPrices ? this.elements.keys() : []).sort(
      (a, b) => priority(a) - priority(b) || a - b,
    );
    this.rank = new Int32Array(this.ranked.length);
    this.ranked.forEach((index, rank) => {
      this.rank[index] = rank;
    });
  }

  /** Removes as many elements as possible, and returns the remaining ones. */
  removeAll(): Int32Array {
    while (this.revealSegment() || this.assignFreeSegment() || this.offerPricedSegment() || this.removeAtPrice());
    return this.elements.filter((_, index) => this.unplaced[index]! > 0);
  }

  /** Whether there are enough crashed pops for all deadlines. Valid once every element has been removed. */
  meetsDeadlines(): boolean {
    let due = 0;
    for (let segment = 0; segment < this.segments; segment++) {
      due += this.deadlines[segment]!;
      if (due > this.popsUntil[segment]!) return false;
    }
    return true;
  }

  private revealSegment(): boolean {
    const segment = this.returned.takeLastZero();
    if (segment < 0) return false;
    this.unreturned.reveal(segment);
    this.excessUnreturned?.reveal(segment);
    return true;
  }

  /** Assigns one free segment to the calls that span it. */
  private assignFreeSegment(): boolean {
    const segment = this.unreturned.takeLastZero();
    if (segment < 0) return false;
    for (let callIndex = this.windows.takeAt(segment); callIndex >= 0; callIndex = this.windows.takeAt(segment)) {
      const index = callIndex % this.size;
      if (this.unplaced[index] === 0) continue;
      this.assignedSegment[callIndex] = segment;
      this.unplaced[index]!--;
      if (this.unplaced[index] === 0) this.remove(index);
    }
    return true;
  }

  /** Offers one clear segment, which may have a price, to the calls that span it. */
  private offerPricedSegment(): boolean {
    const segment = this.excessUnreturned?.takeLastZero() ?? -1;
    if (segment < 0 || this.pricedWindows === undefined) return false;
    const { pricedWindows } = this;
    for (let callIndex = pricedWindows.takeAt(segment); callIndex >= 0; callIndex = pricedWindows.takeAt(segment)) {
      const index = callIndex % this.size;
      if (this.assignedSegment[callIndex] === -1) this.assignedSegment[callIndex] = segment;
      this.unplacedAtPrice[index]!--;
      if (this.unplacedAtPrice[index] === 0) this.removableAtPrice.add(this.rank[index]!);
    }
    return true;
  }

  private removeAtPrice(): boolean {
    const rank = this.removableAtPrice.firstFrom(0, -1);
    if (rank < 0) return false;
    this.removableAtPrice.delete(rank);
    const index = this.ranked[rank]!;
    if (this.unplaced[index]! > 0) {
      this.unplaced[index] = 0;
      this.remove(index);
    }
    return true;
  }

  private remove(index: number): void {
    const from = this.presentFrom[index]!;
    const to = this.presentTo[index]!;
    if (this.isReturned[index] === 1) {
      this.returned.add(from, to, -1);
      this.emptySegments.add(this.assignedSegment[this.size + index]!);
    } else {
      this.unreturned.add(from, to, -1);
      this.excessUnreturned?.add(from, to, -1);
      this.deadlines[this.emptySegments.firstFrom(from, this.segments)]!++;
    }
    this.emptySegments.add(this.assignedSegment[index]!);
  }

  private segmentOf(gap: number): number {
    return lastUpTo(this.changes, gap) + 1;
  }
}
