/** Checks the takes that found a container empty. */
import { CRASHED_TAKE, type Elements, EMPTY } from './elements.ts';

/**
 * Finds the first take to return empty although the container cannot have been empty. Returns it with the calls that
 * prove this, or undefined. Linear time.
 *
 * Calls take effect in the gaps between events. A returned element is certainly present in a gap if its put has
 * returned and its take has not been invoked. Some never-returned element is certainly present if more puts of such
 * elements have returned than crashed takes have been invoked. A gap is *clear* if neither holds. If the other calls
 * are linearizable, then all calls are if and only if every empty take spans a clear gap (Lee and Mathur 2025, for
 * calls that returned).
 *
 * Necessity: when the container is empty, each element either has not been inserted yet or has been removed. A
 * never-returned element needs its own crashed take for that.
 *
 * Sufficiency: assign the k-th crashed take to the never-returned element whose put returns k-th, and never remove the
 * rest. No such element is then certainly present in a clear gap. (Each container must show that its other calls allow
 * this assignment.) For any clear gap, an element can therefore be inserted and removed before it, if both calls have
 * been invoked, or else after it, because neither has returned. Place each element before the first clear gap that
 * allows it, so that its calls return after the previous clear gap. The elements between two consecutive clear gaps can
 * keep the order of the given linearization, which remains legal without the other elements. The container is then
 * empty in every clear gap.
 */
export function findImpossibleEmpty(elements: Elements): readonly number[] | undefined {
  return scanGaps(elements, () => {});
}

/** Returns the first clear gap of each empty take, without duplicates. Stops at an impossible take. Linear time. */
export function clearGapsUsed(elements: Elements): number[] {
  const gaps: number[] = [];
  scanGaps(elements, (gap) => gaps.push(gap));
  return gaps;
}

function scanGaps(elements: Elements, onGap: (gap: number) => void): readonly number[] | undefined {
  const { events, invoked, returned, put, take, elementOf } = elements;
  /** The pending empty takes that have not spanned a clear gap yet. */
  const waiting = new Set<number>();
  let presentCount = 0;
  let unreturned = 0;
  let crashedTakes = 0;
  for (let gap = 0; gap < events.length; gap++) {
    const call = events[gap]! >>> 1;
    const isReturn = (events[gap]! & 1) === 1;
    const element = elementOf[call]!;
    if (element === EMPTY) {
      if (!isReturn) waiting.add(call);
      else if (waiting.has(call)) return [call, ...nonemptyWitnesses(elements, call)];
    } else if (element === CRASHED_TAKE) {
      crashedTakes++;
    } else if (element >= 0) {
      const takenBy = take[element]!;
      if (takenBy < 0) {
        if (isReturn) unreturned++;
      } else if (returned[put[element]!]! < invoked[takenBy]!) {
        if (isReturn && call !== takenBy) presentCount++;
        if (!isReturn && call === takenBy) presentCount--;
      }
    }
    if (waiting.size === 0 || presentCount > 0 || unreturned > crashedTakes) continue;
    waiting.clear();
    onGap(gap);
  }
  return undefined;
}

/** Returns calls that keep the container nonempty for the whole duration of an empty take. */
function nonemptyWitnesses(
  { events, invoked, returned, put, take, elementOf, crashedTakes }: Elements,
  call: number,
): number[] {
  const witnesses: number[] = [];
  const unreturned: number[] = [];
  let furthest = -1;
  let coveredUntil = -1;
  let crashedSoFar = 0;
  let shortage = -1;
  const noCrashedTakes = crashedTakes.length === 0 || invoked[crashedTakes[0]!]! > returned[call]!;
  for (let gap = 0, next = invoked[call]!; next < returned[call]!; gap++) {
    const event = events[gap]!;
    const other = event >>> 1;
    const element = elementOf[other]!;
    if (element === CRASHED_TAKE) {
      crashedSoFar++;
    } else if (element >= 0 && (event & 1) === 1 && other === put[element]) {
      const takenBy = take[element]!;
      if (takenBy < 0) {
        unreturned.push(other);
      } else if (invoked[takenBy]! > coveredUntil) {
        furthest = element;
        coveredUntil = invoked[takenBy]!;
      }
    }
    if (gap < next) continue;
    if (noCrashedTakes && unreturned.length > 0) return [...witnesses, unreturned[0]!];
    if (coveredUntil > gap) {
      witnesses.push(put[furthest]!, take[furthest]!);
      next = coveredUntil;
    } else {
      shortage = crashedSoFar;
      next = gap + 1;
    }
  }
  // The last shortage of crashed takes also accounts for the earlier ones.
  return shortage < 0
    ? witnesses
    : [...witnesses, ...crashedTakes.subarray(0, shortage), ...unreturned.slice(0, shortage + 1)];
}
