/**
 * Finds a legal order by replaying the transactions in their most likely order: each at its completion, unless another
 * needs it earlier. On real database histories this takes roughly linear time, even though the write order is unknown.
 *
 * A transaction takes effect at one point or, under snapshot isolation, reads at one point and writes at a later one,
 * with no other writes to its keys in between. It can read only once the versions it observed are current. It can write
 * a key only after all readers of the current version have run. If these waits form a cycle, some write ran too early.
 * The replay then learns which orderings cannot all hold, undoes the latest of them and everything after it, and
 * continues.
 */

import { int32Column, uint8Column } from '../../columns.ts';
import { implies } from '../consistency-models.ts';
import { requiredOrder } from '../verdict.ts';
import { NEVER, type Observed } from './observed.ts';
import { beforeInProcess, returnsOf } from './time-edges.ts';
import { NONE } from './version-orders.ts';

/** The states of a point at which a transaction reads or writes. */
const PENDING = 0;
const WAITING = 1;
const DONE = 2;

/** Outcomes of an attempt to execute a point. They are negative, so that they differ from every point. */
const EXECUTED = -1;
/** Some points were undone, and the replay continues from there. */
const BACKTRACKED = -2;
const GAVE_UP = -3;
/** The point has no unexecuted prerequisite. */
const READY = -4;

/** The longest chain of waiting points. A longer one means that the order of returns is a poor guess. */
const waitingMax = 2000;

/** The backtracking budget, in pairs examined: an amount per transaction plus a constant. */
const costPerTransaction = 50;
const baseCost = 100_000;

/** Greater than every history index. */
const END = 0x7fffffff;

/** Orderings between transactions, as a flat list of (earlier, later) pairs. */
type Pairs = readonly number[];

const unconditional: Pairs = [];
/** Marks a wait that is only a heuristic. */
const heuristic: Pairs = [];

/**
 * Returns an order that satisfies `models` and process order, in nearly linear time. Returns undefined if none was
 * found, although one may exist.
 */
export function orderByReplay(observed: Observed, models: readonly string[]): Int32Array | undefined {
  const { length, keys, writes, writeKey, writer, reader, readOf, invoked, returned, happened, successions } = observed;
  const { writeStart, readStart, readKey, readers, readerStart } = observed;
  let count = 0;
  /**
   * Learned conflicts: sets of orderings between writers of a key that cannot all hold. Indexed by the earlier
   * transaction of each pair.
   */
  const learned = new Map<number, Pairs[]>();
  /** A stack of points, each waiting for the next. `waitReasons` holds the orderings that cause each wait. */
  const waiting: number[] = [];
  const waitReasons: Pairs[] = [];
  let rotation = 0;
  /** The current index in `byReturn`. `now` is the history index of that completion. */
  let cursor = 0;
  let now = 0;
  /** Transaction t reads at point t. If it writes at a separate point, that is `length + t`. */
  const hasTwoPoints = models.every((model) => implies('strong-snapshot-isolation', model));
  const pointCount = hasTwoPoints ? 2 * length : length;
  const versions = writes + keys;
  /** Whether to respect real-time order rather than only process order. */
  const respectsRealTime = requiredOrder(models) === 'realtime';
  /** Each transaction's predecessor in its process. */
  const before = beforeInProcess(observed);
  /** 1 for each transaction for which the heuristic order led to a cycle. */
  const heuristicFailed = uint8Column(length);
  const state = uint8Column(pointCount);
  /** The executed points in order. `position` is the inverse, and `cursorAt` holds the value of `cursor` for each position. */
  const executed = int32Column(pointCount);
  const position = int32Column(pointCount);
  const cursorAt = int32Column(pointCount);
  /** The remaining backtracking budget. */
  let remainingBudget = baseCost + costPerTransaction * length;
  /** Each key's current version. */
  const current = int32Column(keys);
  /** Each version's number of unexecuted reads. */
  const readsAhead = int32Column(versions);
  /** For each version, the length of a prefix of its reads that is known to be executed. */
  const readsSkipped = int32Column(versions);
  /** The version that each write overwrote. */
  const overwrote = int32Column(writes);
  /** For each key, the transaction that has started and has yet to write it. */
  const holder = int32Column(keys).fill(NONE);
  /** Each key's unexecuted writes in invocation order, as a circular list with its head at `writes + key`. */
  const next = int32Column(versions);
  const previous = int32Column(versions);
  /** For each write, a write that is known to precede it. See `Observed.successions`. */
  const priorWrite = int32Column(writes).fill(NONE);
  for (let i = 0; i < successions.length; i += 2) priorWrite[successions[i + 1]!] = successions[i]!;
  /** For each write, the history index by which it had taken effect. It was not overwritten before `currentUntil`. */
  const effectiveBy = int32Column(writes);
  const currentUntil = int32Column(writes);
  for (let k = 0; k < keys; k++) {
    current[k] = writes + k;
    next[writes + k] = previous[writes + k] = writes + k;
  }
  for (let w = 0; w < writes; w++) {
    const t = writer[w]!;
    effectiveBy[w] = returned[t] === NEVER ? END : returned[t]!;
    currentUntil[w] = invoked[t]!;
    if (happened[t] === 0) continue;
    const end = writes + writeKey[w]!;
    next[w] = end;
    previous[w] = previous[end]!;
    link(w);
  }
  for (let r = 0; r < reader.length; r++) {
    const version = readOf[r]!;
    readsAhead[version]!++;
    if (version >= writes) continue;
    const t = reader[r]!;
    if (returned[t] !== NEVER && returned[t]! < effectiveBy[version]!) effectiveBy[version] = returned[t]!;
    if (invoked[t]! > currentUntil[version]!) currentUntil[version] = invoked[t]!;
  }

  const { byReturn } = returnsOf(observed);
  while (cursor < byReturn.length) {
    const t = byReturn[cursor]!;
    now = returned[t] === NEVER ? END : returned[t]!;
    const outcome = execute(endOf(t));
    if (outcome === GAVE_UP) return undefined;
    if (outcome === EXECUTED) cursor++;
  }
  // Order each transaction by its write point, or by its only point.
  return executed
    .subarray(0, count)
    .filter((point) => point >= length || endOf(point) === point)
    .map((point) => point % length);

  /** Returns a transaction's last point. */
  function endOf(t: number): number {
    return hasTwoPoints && writeStart[t] !== writeStart[t + 1] ? length + t : t;
  }

  /** Executes a point after all of its prerequisites, depth first, with `waiting` as the stack. */
  function execute(goal: number): number {
    if (state[goal] === DONE) return EXECUTED;
    for (let needed = goal; needed !== GAVE_UP; ) {
      if (needed === READY) {
        waitReasons.pop();
        complete(waiting.pop()!);
        if (waiting.length === 0) return EXECUTED;
      } else {
        if (state[needed] === WAITING) return backtrack(waiting.lastIndexOf(needed));
        if (respectsRealTime && invoked[needed % length]! > now) return backtrack(0);
        if (waiting.length === waitingMax) break;
        state[needed] = WAITING;
        waiting.push(needed);
        waitReasons.push(unconditional);
      }
      const point = waiting[waiting.length - 1]!;
      needed = point < length ? neededToBegin(point) : neededToWrite(point - length);
    }
    return GAVE_UP;
  }

  function complete(point: number): void {
    state[point] = DONE;
    position[point] = count;
    cursorAt[count] = cursor;
    executed[count++] = point;
    if (point < length) read(point, 1);
    if (point >= length || !hasTwoPoints) write(point % length);
  }

  /** Records why the last waiting point needs `point`, and returns `point`. */
  function need(point: number, reason: Pairs): number {
    waitReasons[waitReasons.length - 1] = reason;
    return point;
  }

  function hasEnded(t: number): boolean {
    return state[endOf(t)] === DONE;
  }

  /** An unexecuted point that must precede the start of a transaction; otherwise READY or GAVE_UP. */
  function neededToBegin(t: number): number {
    const earlier = before[t]!;
    if (earlier !== NONE && !hasEnded(earlier)) return need(endOf(earlier), unconditional);
    for (const pairs of learned.get(t) ?? []) {
      if (!wouldHold(pairs, t)) continue;
      const offset = choiceOf(pairs, t);
      if (!hasEnded(pairs[offset + 1]!)) return need(endOf(pairs[offset + 1]!), pairs.toSpliced(offset, 2));
    }
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const version = readOf[r]!;
      if (current[readKey[r]!] === version) continue;
      if (version >= writes || hasEnded(writer[version]!)) return GAVE_UP;
      return need(endOf(writer[version]!), unconditional);
    }
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const k = writeKey[w]!;
      const predecessor = priorWrite[w] === NONE ? NONE : writer[priorWrite[w]!]!;
      if (predecessor !== NONE && !hasEnded(predecessor)) return need(endOf(predecessor), unconditional);
      if (holder[k] !== NONE) return need(endOf(holder[k]!), [holder[k]!, t]);
      if (heuristicFailed[t] === 1) continue;
      for (let other = next[writes + k]!; other < writes && invoked[writer[other]!]! < currentUntil[w]!; ) {
        if (other !== w && effectiveBy[other]! < currentUntil[w]!) {
          return need(endOf(writer[other]!), respectsRealTime ? unconditional : heuristic);
        }
        other = next[other]!;
      }
    }
    return hasTwoPoints ? READY : neededToWrite(t);
  }

  /** An unexecuted point that must precede the writes of a transaction: its start, or a read of what it overwrites. */
  function neededToWrite(t: number): number {
    if (hasTwoPoints && state[t] !== DONE) return need(t, unconditional);
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const version = current[writeKey[w]!]!;
      if (readsAhead[version] === 0) continue;
      for (let i = readerStart[version]! + readsSkipped[version]!; i < readerStart[version + 1]!; i++) {
        const other = reader[readers[i]!]!;
        if (state[other] === DONE) {
          if (i === readerStart[version]! + readsSkipped[version]!) readsSkipped[version]!++;
        } else if (other !== t) return need(other, version < writes ? [writer[version]!, t] : unconditional);
      }
    }
    return READY;
  }

  function read(t: number, count: number): void {
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      readsAhead[readOf[r]!]! -= count;
      if (count < 0) readsSkipped[readOf[r]!] = 0;
    }
    if (!hasTwoPoints) return;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) holder[writeKey[w]!] = count > 0 ? t : NONE;
  }

  function write(t: number): void {
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const k = writeKey[w]!;
      overwrote[w] = current[k]!;
      current[k] = w;
      holder[k] = NONE;
      next[previous[w]!] = next[w]!;
      previous[next[w]!] = previous[w]!;
    }
  }

  function unwrite(t: number): void {
    for (let w = writeStart[t + 1]! - 1; w >= writeStart[t]!; w--) {
      const k = writeKey[w]!;
      current[k] = overwrote[w]!;
      if (hasTwoPoints) holder[k] = t;
      link(w);
    }
  }

  /** Reinserts a write at its old position in its list. */
  function link(w: number): void {
    next[previous[w]!] = w;
    previous[next[w]!] = w;
  }

  /** Returns the offset of the pair to reverse for `t`. Rotates among them, preferring those that are not waiting. */
  function choiceOf(pairs: Pairs, t: number): number {
    const choices: number[] = [];
    for (let i = 0; i < pairs.length; i += 2) if (pairs[i] === t) choices.push(i);
    if (choices.length === 1) return choices[0]!;
    const isFree = (i: number): boolean => state[pairs[i + 1]!] !== WAITING && state[endOf(pairs[i + 1]!)] !== WAITING;
    const free = choices.filter(isFree);
    const subset = free.length > 0 ? free : choices;
    return subset[rotation++ % subset.length]!;
  }

  /** Whether every ordering in `pairs` would hold if `t` started now. */
  function wouldHold(pairs: Pairs, t: number): boolean {
    remainingBudget -= pairs.length;
    for (let i = 0; i < pairs.length; i += 2) {
      const [one, other] = [pairs[i]!, pairs[i + 1]!];
      if (one !== t && state[one] !== DONE) return false;
      if (state[other] === DONE && (one === t || position[other]! < position[one]!)) return false;
    }
    return true;
  }

  /**
   * Resolves a deadlock among the waiting points from index `start` on. Learns that the orderings behind these waits
   * cannot all hold, and undoes the latest of them.
   */
  function backtrack(start: number): number {
    const pairs: number[] = [];
    let until = NONE;
    for (let i = start; i < waiting.length; i++) {
      const subset = waitReasons[i]!;
      if (subset === heuristic) {
        heuristicFailed[waiting[i]! % length] = 1;
        remainingBudget -= 10;
        return undoTo(count);
      }
      for (let j = 0; j < subset.length; j += 2) {
        const [one, other] = [subset[j]!, subset[j + 1]!];
        if (respectsRealTime && returned[one] !== NEVER && returned[one]! < invoked[other]!) continue;
        if (pairs.some((each, offset) => offset % 2 === 0 && each === one && pairs[offset + 1] === other)) continue;
        pairs.push(one, other);
        until = Math.max(until, state[one] === DONE ? position[one]! : count);
      }
    }
    if (until === NONE) return GAVE_UP;
    for (let i = 0; i < pairs.length; i += 2) {
      const one = pairs[i]!;
      if (pairs.findIndex((other, offset) => offset % 2 === 0 && other === one) < i) continue;
      const existing = learned.get(one);
      if (existing === undefined) learned.set(one, [pairs]);
      else existing.unshift(pairs);
    }
    remainingBudget -= 10 * (count - until) + pairs.length;
    return undoTo(until);
  }

  /** Clears the wait stack and undoes every point from position `until` on. */
  function undoTo(until: number): number {
    if (remainingBudget < 0) return GAVE_UP;
    for (const point of waiting) state[point] = PENDING;
    waiting.length = 0;
    waitReasons.length = 0;
    if (until < count) cursor = cursorAt[until]!;
    while (count > until) {
      const point = executed[--count]!;
      const t = point % length;
      state[point] = PENDING;
      if (point >= length || !hasTwoPoints) unwrite(t);
      if (point < length) read(t, -1);
    }
    return BACKTRACKED;
  }
}
