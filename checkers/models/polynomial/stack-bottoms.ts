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
 *
 * Considers only the elements in `candidates`. `emptyGaps` lists gaps in which the stack must be empty.
 */
export function stackBottoms(
  { invoked, returned, put, take, crashedTakes }: Elements,
  candidates: Int32Array,
  {
    emptyGaps = [],
    heuristic = 'longest',
  }: { readonly emptyGaps?: readonly number[]; readonly heuristic?: BottomHeuristic } = {},
) {
  /**
   * `unreturned` minus the number of crashed pops invoked. Without crashed pops this is undefined, and the other
   * price-related fields are unused.
   */
  let excessUnreturned: Counts | undefined;
  let pricedWindows: Intervals | undefined;
  /** The elements under consideration. The other fields identify an element by its index in this array. */
  const elements = candidates.filter(
    (element) => take[element]! < 0 || returned[put[element]!]! < invoked[take[element]!]!,
  );
  const size = elements.length;
  const isReturned = Uint8Array.from(elements, (element) => (take[element]! < 0 ? 0 : 1));
  const unreturnedCount = isReturned.reduce((count, flag) => count + 1 - flag, 0);
  const pops = crashedTakes.subarray(0, unreturnedCount).map((call) => invoked[call]!);

  /** The events at which certain presence can change. The gaps between two consecutive ones form a *segment*. */
  const changes = new Int32Array(2 * size - unreturnedCount + pops.length);
  let offset = 0;
  for (const element of elements) {
    changes[offset++] = returned[put[element]!]!;
    if (take[element]! >= 0) changes[offset++] = invoked[take[element]!]!;
  }
  changes.set(pops, offset);
  changes.sort();
  const segments = changes.length + 1;

  /** The half-open range of segments in which each element is certainly present. */
  const presentFrom = new Int32Array(size);
  const presentTo = new Int32Array(size).fill(segments);
  const from = new Int32Array(2 * size);
  const to = new Int32Array(2 * size);
  const returnedIn = new Int32Array(segments);
  const unreturnedIn = new Int32Array(segments);
  const popsUntil = new Int32Array(segments);
  elements.forEach((element, index) => {
    const push = put[element]!;
    const pop = take[element]!;
    from[index] = segmentOf(invoked[push]!);
    to[index] = segmentOf(returned[push]!);
    presentFrom[index] = to[index]!;
    if (pop < 0) {
      unreturnedIn[to[index]!]!++;
      return;
    }
    from[size + index] = segmentOf(invoked[pop]!);
    to[size + index] = segmentOf(returned[pop]!) + 1;
    presentTo[index] = from[size + index]!;
    returnedIn[presentFrom[index]!]!++;
    returnedIn[presentTo[index]!]!--;
  });
  for (const pop of pops) popsUntil[segmentOf(pop)]!++;
  for (let segment = 1; segment < segments; segment++) {
    returnedIn[segment]! += returnedIn[segment - 1]!;
    unreturnedIn[segment]! += unreturnedIn[segment - 1]!;
    popsUntil[segment]! += popsUntil[segment - 1]!;
  }

  /**
   * For each segment, the number of returned elements that are certainly present. When it reaches zero, the segment
   * becomes visible in `unreturned` and `excessUnreturned`.
   */
  const returnedPresent = new Counts(returnedIn, true);
  /** For each segment, the number of never-returned elements that have been pushed. */
  const unreturned = new Counts(unreturnedIn, false);
  /** The ranges of segments in which each element can be pushed, followed by those in which each can be popped. */
  const windows = new Intervals(from, to, segments);
  /** The segment assigned to each of those pushes and pops, or -1. */
  const assignedSegment = new Int32Array(2 * size).fill(-1);
  /**
   * The number of each element's calls that still lack a free segment, or any segment. At 0 in `unplaced`, it is removed.
   */
  const unplaced = isReturned.map((flag) => 1 + flag);
  /** The segments in which the stack must be empty, such as those in which a bottom element is pushed or popped. */
  const emptySegments = new SuccessorSet(segments);
  /** The number of deadlines in each segment. */
  const deadlines = new Int32Array(segments + 1);
  for (const gap of emptyGaps) emptySegments.add(segmentOf(gap));

  const hasPrices = pops.length > 0;
  if (hasPrices) {
    excessUnreturned = new Counts(
      unreturnedIn.map((count, segment) => count - popsUntil[segment]!),
      false,
    );
    pricedWindows = new Intervals(from, to, segments);
  }
  const unplacedAtPrice = unplaced.slice();
  /** The ranks of the elements that can be removed at a price. */
  const removableAtPrice = new SuccessorSet(hasPrices ? size : 0);
  const priority = (index: number): number =>
    heuristic === 'last' ? -presentTo[index]! : presentFrom[index]! - presentTo[index]!;
  const ranked = Int32Array.from(hasPrices ? elements.keys() : []).sort((a, b) => priority(a) - priority(b) || a - b);
  const rankOf = new Int32Array(ranked.length);
  ranked.forEach((index, rank) => {
    rankOf[index] = rank;
  });
  return { removeAll, meetsDeadlines };

  /** Removes as many elements as possible, and returns the remaining ones. */
  function removeAll(): Int32Array {
    while (revealSegment() || assignFreeSegment() || offerPricedSegment() || removeAtPrice());
    return elements.filter((_, index) => unplaced[index]! > 0);
  }

  /** Whether there are enough crashed pops for all deadlines. Valid once every element has been removed. */
  function meetsDeadlines(): boolean {
    let due = 0;
    for (let segment = 0; segment < segments; segment++) {
      due += deadlines[segment]!;
      if (due > popsUntil[segment]!) return false;
    }
    return true;
  }

  function revealSegment(): boolean {
    const segment = returnedPresent.takeLastZero();
    if (segment < 0) return false;
    unreturned.reveal(segment);
    excessUnreturned?.reveal(segment);
    return true;
  }

  /** Assigns one free segment to the calls that span it. */
  function assignFreeSegment(): boolean {
    const segment = unreturned.takeLastZero();
    if (segment < 0) return false;
    for (let callIndex = windows.takeAt(segment); callIndex >= 0; callIndex = windows.takeAt(segment)) {
      const index = callIndex % size;
      if (unplaced[index] === 0) continue;
      assignedSegment[callIndex] = segment;
      unplaced[index]!--;
      if (unplaced[index] === 0) remove(index);
    }
    return true;
  }

  /** Offers one clear segment, which may have a price, to the calls that span it. */
  function offerPricedSegment(): boolean {
    const segment = excessUnreturned?.takeLastZero() ?? -1;
    if (segment < 0 || pricedWindows === undefined) return false;
    for (let callIndex = pricedWindows.takeAt(segment); callIndex >= 0; callIndex = pricedWindows.takeAt(segment)) {
      const index = callIndex % size;
      if (assignedSegment[callIndex] === -1) assignedSegment[callIndex] = segment;
      unplacedAtPrice[index]!--;
      if (unplacedAtPrice[index] === 0) removableAtPrice.add(rankOf[index]!);
    }
    return true;
  }

  function removeAtPrice(): boolean {
    const rank = removableAtPrice.firstFrom(0, -1);
    if (rank < 0) return false;
    removableAtPrice.delete(rank);
    const index = ranked[rank]!;
    if (unplaced[index]! > 0) {
      unplaced[index] = 0;
      remove(index);
    }
    return true;
  }

  function remove(index: number): void {
    const from = presentFrom[index]!;
    const to = presentTo[index]!;
    if (isReturned[index] === 1) {
      returnedPresent.add(from, to, -1);
      emptySegments.add(assignedSegment[size + index]!);
    } else {
      unreturned.add(from, to, -1);
      excessUnreturned?.add(from, to, -1);
      deadlines[emptySegments.firstFrom(from, segments)]!++;
    }
    emptySegments.add(assignedSegment[index]!);
  }

  function segmentOf(gap: number): number {
    return lastUpTo(changes, gap) + 1;
  }
}
