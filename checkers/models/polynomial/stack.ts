/** Decides stacks with distinct elements in near-linear time, regardless of concurrency. */
import type { Calls } from '../calls.ts';
import type { Decision } from '../model.ts';
import { decisionOf } from './earliest.ts';
import { type Elements, elementsOf } from './elements.ts';
import { clearGapsUsed, findImpossibleEmpty } from './found-empty.ts';
import { NEVER } from './spans.ts';
import { StackBottoms } from './stack-bottoms.ts';

/**
 * Decides a stack in O(n log n) time. Returns undefined if the elements are ambiguous (see `elementsOf`), and
 * occasionally if pops crashed, because the necessary and sufficient conditions then differ (see `StackBottoms`). The
 * core favors a contradiction that ends early.
 */
export function decideStack(calls: Calls): Decision | undefined {
  const elements = elementsOf(calls, { put: 'push', take: 'pop' });
  if (elements === undefined) return undefined;
  if (!('put' in elements)) return { linearizable: false, core: elements };
  const wronglyEmpty = findImpossibleEmpty(elements);
  if (wronglyEmpty !== undefined) return decisionOf(elements.returned, [wronglyEmpty]);
  const allElements = Int32Array.from(elements.put.keys());
  const emptyGaps = clearGapsUsed(elements);
  for (const heuristic of ['longest', 'last'] as const) {
    const bottoms = new StackBottoms(elements, allElements, { emptyGaps, heuristic });
    const remaining = bottoms.removeAll();
    if (remaining.length > 0) return decisionOf(elements.returned, [coreOf(elements, remaining)]);
    if (bottoms.meetsDeadlines()) return { linearizable: true };
  }
  return undefined;
}

/** Shrinks the unremovable elements in `remaining`, and returns the calls of those that remain. */
function coreOf(elements: Elements, remaining: Int32Array): number[] {
  const { put, take, crashedTakes, returned, invoked } = elements;
  const popReturnOf = (element: number): number => (take[element]! < 0 ? NEVER : returned[take[element]!]!);
  const earliestEnding = shortestUnremovablePrefix(
    elements,
    remaining.toSorted((a, b) => popReturnOf(a) - popReturnOf(b) || a - b),
  );
  const latestStarting = shortestUnremovablePrefix(
    elements,
    earliestEnding.toSorted((a, b) => invoked[put[b]!]! - invoked[put[a]!]!),
  );
  const minimal = shrinkUnremovable(
    elements,
    latestStarting.toSorted((a, b) => take[a]! - take[b]!),
  );
  const calls = Array.from(minimal, (element) => [put[element]!, take[element]!])
    .flat()
    .filter((call) => call >= 0);
  const unreturned = minimal.filter((element) => take[element]! < 0).length;
  const end = calls.reduce(
    (last, call) => (returned[call] === NEVER ? last : Math.max(last, returned[call]!)),
    -Infinity,
  );
  // Further crashed pops would have nothing to remove, and later ones come too late.
  return [...calls, ...crashedTakes.subarray(0, unreturned).filter((call) => invoked[call]! < end)];
}

const unremovable = (elements: Elements, candidates: Int32Array): Int32Array =>
  new StackBottoms(elements, candidates).removeAll();

/** Finds the shortest prefix of the list that has unremovable elements, and returns those elements. */
function shortestUnremovablePrefix(elements: Elements, list: Int32Array): Int32Array {
  let removableLength = 0;
  let length = 1;
  let remaining = unremovable(elements, list.subarray(0, length));
  while (remaining.length === 0) {
    if (length === list.length) throw new Error('expected elements that cannot be taken out');
    removableLength = length;
    length = Math.min(list.length, length * 2);
    remaining = unremovable(elements, list.subarray(0, length));
  }
  while (length - removableLength > 1) {
    const middle = (removableLength + length) >>> 1;
    const found = unremovable(elements, list.subarray(0, middle));
    if (found.length === 0) {
      removableLength = middle;
    } else {
      length = middle;
      remaining = found;
    }
  }
  return remaining;
}

/** Drops ever smaller chunks of the list while some elements stay unremovable, within a fixed effort limit. */
function shrinkUnremovable(elements: Elements, list: Int32Array): Int32Array {
  let effort = 100_000 + 20 * list.length;
  for (let size = list.length >>> 1; size > 0; size >>>= 1) {
    for (let offset = 0; offset < list.length && effort > 0; ) {
      effort -= list.length;
      const found = unremovable(
        elements,
        list.filter((_, index) => index < offset || index >= offset + size),
      );
      if (found.length > 0) list = found;
      else offset += size;
    }
  }
  return list;
}
