/** Decides FIFO and unordered queues with distinct elements in linear time, regardless of concurrency and crashes. */
import type { Calls } from '../calls.ts';
import type { Decision } from '../model.ts';
import { decisionOf } from './earliest.ts';
import { type Elements, elementsOf } from './elements.ts';
import { findImpossibleEmpty } from './found-empty.ts';
import { NEVER } from './spans.ts';

/**
 * Decides a FIFO queue in linear time. Returns undefined if the elements are ambiguous (see `elementsOf`). The core is
 * the earliest-ending contradiction among those found for each kind.
 *
 * Suppose that every element is dequeued and no dequeue finds the queue empty. The history is then linearizable if and
 * only if no value is dequeued twice, before its enqueue, or without one, and no element overtakes another. Element b
 * overtakes a if enqueue(a) precedes enqueue(b) and dequeue(b) precedes dequeue(a) in real time. See Henzinger, Sezgin,
 * and Vafeiadis, "Aspect-oriented linearizability proofs" (2013), and Bouajjani, Emmi, Enea, and Hamza, "On reducing
 * linearizability to state reachability" (2015). An element that is never dequeued counts as dequeued last.
 *
 * A crashed dequeue may have removed an element that no call returned. It never returns, so it overtakes nothing. An
 * element that some b would otherwise overtake must be removed this way, by a dequeue invoked before its deadline,
 * which is the earliest return of such a dequeue(b). Deadlines are monotonic in the order in which the enqueues return,
 * so the first k elements need k crashed dequeues before the k-th deadline. If that holds for every k, the k-th crashed
 * dequeue can remove the k-th element, as the proof of `findImpossibleEmpty` requires.
 */
export function decideQueue(calls: Calls): Decision | undefined {
  const elements = elementsOf(calls, { put: 'enqueue', take: 'dequeue' });
  if (elements === undefined) return undefined;
  if (!('put' in elements)) return { linearizable: false, core: elements };
  return decisionOf(elements.returned, [...overtakings(elements), findImpossibleEmpty(elements)]);
}

/**
 * Returns up to two contradictions: the first returned element that was overtaken, and the shortest prefix of the
 * never-returned elements that has too few crashed dequeues.
 */
function overtakings(elements: Elements): (number[] | undefined)[] {
  const { events, invoked, returned, count, put, take, elementOf, crashedTakes } = elements;
  // Scan backwards. An element's overtaker is the first to be dequeued among the elements enqueued after it.
  const overtaker = new Int32Array(count);
  let first = -1;
  let overtaken: number[] | undefined;
  let overtakenUntil = NEVER;
  for (let position = events.length - 1; position >= 0; position--) {
    const call = events[position]! >>> 1;
    const element = elementOf[call]!;
    if (element < 0 || call !== put[element]) continue;
    const takenBy = take[element]!;
    if (position === invoked[call]) {
      if (takenBy >= 0 && (first < 0 || returned[takenBy]! < returned[take[first]!]!)) first = element;
      continue;
    }
    overtaker[element] = first;
    if (first < 0 || takenBy < 0 || returned[take[first]!]! > invoked[takenBy]!) continue;
    if (returned[takenBy]! >= overtakenUntil) continue;
    overtakenUntil = returned[takenBy]!;
    overtaken = [call, takenBy, put[first]!, take[first]!];
  }

  const unreturned: number[] = [];
  let crashedInTime = 0;
  for (const event of events) {
    const call = event >>> 1;
    const element = elementOf[call]!;
    if ((event & 1) === 0 || element < 0 || take[element]! >= 0) continue;
    unreturned.push(call);
    const overtaking = overtaker[element]!;
    if (overtaking < 0) break;
    const deadline = returned[take[overtaking]!]!;
    while (crashedInTime < crashedTakes.length && invoked[crashedTakes[crashedInTime]!]! < deadline) crashedInTime++;
    if (crashedInTime < unreturned.length) {
      return [
        overtaken,
        [...unreturned, ...crashedTakes.subarray(0, crashedInTime), put[overtaking]!, take[overtaking]!],
      ];
    }
  }
  return [overtaken];
}

/**
 * Decides an unordered queue in linear time. Returns undefined if the elements are ambiguous (see `elementsOf`). Any
 * present element may be dequeued, so elements interact only through dequeues that find the queue empty.
 */
export function decideUnorderedQueue(calls: Calls): Decision | undefined {
  const elements = elementsOf(calls, { put: 'enqueue', take: 'dequeue' });
  if (elements === undefined) return undefined;
  if (!('put' in elements)) return { linearizable: false, core: elements };
  return decisionOf(elements.returned, [findImpossibleEmpty(elements)]);
}
