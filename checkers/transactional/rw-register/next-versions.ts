/**
 * Finds each version's immediate successors in real time. Version u precedes v if a transaction that touched u
 * completed before one that touched v was invoked. As with interval orders (Fishburn 1970), two numbers per version
 * suffice for the comparison: the earliest completion and the latest invocation of any transaction that touched it.
 */

/** The `firstReturn` of a version that no committed transaction touched. */
export const NEVER = 0x7fffffff;

/** History indexes for each version. */
export interface Lifetimes {
  /** The earliest completion of a transaction that touched the version, or NEVER. */
  readonly firstReturn: Int32Array;
  /** The latest invocation of a transaction that touched the version, or -1. */
  readonly lastInvoked: Int32Array;
  /** The invocation of the version's writer, or 0 if it is unknown. */
  readonly written: Int32Array;
}

/** The maximum number of successors per version. Only contradictory versions or that many clients can exceed it. */
const nextMax = 64;

/**
 * Calls `visit` with each version and its immediate successors among those that satisfy `isNext`. The remaining order
 * follows transitively.
 *
 * With `includesOverlapping`, the successors also include every later version whose write began before an immediate successor's
 * first completion, even if it is not immediate. Anything beyond one such step is then implied by plain real-time
 * order. Takes O(versions × concurrency) time, plus sorting.
 */
export function forEachSuccessors(
  versions: readonly number[],
  isNext: (version: number) => boolean,
  { firstReturn, lastInvoked, written }: Lifetimes,
  includesOverlapping: boolean,
  visit: (version: number, next: readonly number[]) => void,
): void {
  const startOf = (v: number): number => Math.min(written[v]!, lastInvoked[v]!);
  const byReturn = versions.filter((v) => firstReturn[v] !== NEVER).sort((a, b) => firstReturn[a]! - firstReturn[b]!);
  const byBegin = versions.filter((v) => lastInvoked[v]! >= 0 && isNext(v)).sort((a, b) => startOf(a) - startOf(b));
  const returnsOfInvoked = byReturn.filter((v) => lastInvoked[v]! >= 0 && isNext(v));
  // A linked list, newest first, of the positions in `byBegin` of versions that have begun and may still be touched.
  const older = new Int32Array(byBegin.length);
  let newest = -1;
  let begin = 0;
  let returnAt = 0;
  const next: number[] = [];
  for (const v of byReturn) {
    const returned = firstReturn[v]!;
    while (returnAt < returnsOfInvoked.length && firstReturn[returnsOfInvoked[returnAt]!]! <= returned) returnAt++;
    let index = returnAt;
    while (index < returnsOfInvoked.length && lastInvoked[returnsOfInvoked[index]!]! <= returned) index++;
    const first = returnsOfInvoked[index] ?? -1;
    const horizon = first < 0 ? NEVER : firstReturn[first]!;
    for (; begin < byBegin.length && startOf(byBegin[begin]!) <= horizon; begin++) {
      older[begin] = newest;
      newest = begin;
    }
    next.length = 0;
    for (let position = newest, newer = -1; position >= 0 && next.length < nextMax; position = older[position]!) {
      const other = byBegin[position]!;
      if (lastInvoked[other]! <= returned) {
        if (newer < 0) newest = older[position]!;
        else older[newer] = older[position]!;
        continue;
      }
      newer = position;
      if (other !== v && (includesOverlapping || other === first || lastInvoked[other]! <= horizon)) next.push(other);
    }
    if (next.length > 0) visit(v, next);
  }
}
