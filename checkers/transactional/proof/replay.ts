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

/**
 * Returns an order that satisfies `models` and process order, in nearly linear time. Returns undefined if none was
 * found, although one may exist.
 */
export function orderByReplay(observed: Observed, models: readonly string[]): Int32Array | undefined {
  const isSnapshotEnough = models.every((model) => implies('strong-snapshot-isolation', model));
  return new Replay(observed, isSnapshotEnough, requiredOrder(models) === 'realtime').run();
}

/** Orderings between transactions, as a flat list of (earlier, later) pairs. */
type Pairs = readonly number[];

const unconditional: Pairs = [];
/** Marks a wait that is only a heuristic. */
const heuristic: Pairs = [];

/** Transaction t reads at point t. If it writes at a separate point, that is `length + t`. */
class Replay {
  private readonly observed: Observed;
  private readonly hasTwoPoints: boolean;
  /** Whether to respect real-time order rather than only process order. */
  private readonly respectsRealTime: boolean;
  /** Each transaction's predecessor in its process. */
  private readonly before: Int32Array;
  /** 1 for each transaction for which the heuristic order led to a cycle. */
  private readonly heuristicFailed: Uint8Array;
  private readonly state: Uint8Array;
  /** The executed points in order. `position` is the inverse, and `cursorAt` holds the value of `cursor` for each position. */
  private readonly executed: Int32Array;
  private readonly position: Int32Array;
  private readonly cursorAt: Int32Array;
  private count = 0;
  /** The remaining backtracking budget. */
  private remainingBudget: number;
  /** Each key's current version. */
  private readonly current: Int32Array;
  /** Each version's number of unexecuted reads. */
  private readonly readsAhead: Int32Array;
  /** For each version, the length of a prefix of its reads that is known to be executed. */
  private readonly readsSkipped: Int32Array;
  /** The version that each write overwrote. */
  private readonly overwrote: Int32Array;
  /** For each key, the transaction that has started and has yet to write it. */
  private readonly holder: Int32Array;
  /** Each key's unexecuted writes in invocation order, as a circular list with its head at `writes + key`. */
  private readonly next: Int32Array;
  private readonly previous: Int32Array;
  /** For each write, a write that is known to precede it. See `Observed.successions`. */
  private readonly priorWrite: Int32Array;
  /** For each write, the history index by which it had taken effect. It was not overwritten before `currentUntil`. */
  private readonly effectiveBy: Int32Array;
  private readonly currentUntil: Int32Array;
  /**
   * Learned conflicts: sets of orderings between writers of a key that cannot all hold. Indexed by the earlier
   * transaction of each pair.
   */
  private readonly learned = new Map<number, Pairs[]>();
  /** A stack of points, each waiting for the next. `waitReasons` holds the orderings that cause each wait. */
  private readonly waiting: number[] = [];
  private readonly waitReasons: Pairs[] = [];
  private readonly byReturn: Int32Array;
  private readonly readers: Int32Array;
  private readonly readerStart: Int32Array;
  private rotation = 0;
  /** The current index in `byReturn`. `now` is the history index of that completion. */
  private cursor = 0;
  private now = 0;

  constructor(observed: Observed, hasTwoPoints: boolean, respectsRealTime: boolean) {
    const { length, keys, writes, writeKey, writer, reader, readOf, invoked, returned, happened, successions } =
      observed;
    const pointCount = hasTwoPoints ? 2 * length : length;
    const versions = writes + keys;
    this.observed = observed;
    this.readers = observed.readers;
    this.readerStart = observed.readerStart;
    this.hasTwoPoints = hasTwoPoints;
    this.respectsRealTime = respectsRealTime;
    this.before = beforeInProcess(observed);
    this.heuristicFailed = uint8Column(length);
    this.state = uint8Column(pointCount);
    this.executed = int32Column(pointCount);
    this.position = int32Column(pointCount);
    this.cursorAt = int32Column(pointCount);
    this.remainingBudget = baseCost + costPerTransaction * length;
    this.current = int32Column(keys);
    this.readsAhead = int32Column(versions);
    this.readsSkipped = int32Column(versions);
    this.overwrote = int32Column(writes);
    this.holder = int32Column(keys).fill(NONE);
    this.next = int32Column(versions);
    this.previous = int32Column(versions);
    this.priorWrite = int32Column(writes).fill(NONE);
    for (let i = 0; i < successions.length; i += 2) this.priorWrite[successions[i + 1]!] = successions[i]!;
    this.effectiveBy = int32Column(writes);
    this.currentUntil = int32Column(writes);
    for (let k = 0; k < keys; k++) {
      this.current[k] = writes + k;
      this.next[writes + k] = this.previous[writes + k] = writes + k;
    }
    for (let w = 0; w < writes; w++) {
      const t = writer[w]!;
      this.effectiveBy[w] = returned[t] === NEVER ? END : returned[t]!;
      this.currentUntil[w] = invoked[t]!;
      if (happened[t] === 0) continue;
      const end = writes + writeKey[w]!;
      this.next[w] = end;
      this.previous[w] = this.previous[end]!;
      this.link(w);
    }
    for (let r = 0; r < reader.length; r++) {
      const version = readOf[r]!;
      this.readsAhead[version]!++;
      if (version >= writes) continue;
      const t = reader[r]!;
      if (returned[t] !== NEVER && returned[t]! < this.effectiveBy[version]!) this.effectiveBy[version] = returned[t]!;
      if (invoked[t]! > this.currentUntil[version]!) this.currentUntil[version] = invoked[t]!;
    }
    this.byReturn = returnsOf(observed).byReturn;
  }

  run(): Int32Array | undefined {
    const { byReturn, executed, observed } = this;
    const { length, returned } = observed;
    while (this.cursor < byReturn.length) {
      const t = byReturn[this.cursor]!;
      this.now = returned[t] === NEVER ? END : returned[t]!;
      const outcome = this.execute(this.endOf(t));
      if (outcome === GAVE_UP) return undefined;
      if (outcome === EXECUTED) this.cursor++;
    }
    // Order each transaction by its write point, or by its only point.
    return executed
      .subarray(0, this.count)
      .filter((point) => point >= length || this.endOf(point) === point)
      .map((point) => point % length);
  }

  /** Returns a transaction's last point. */
  private endOf(t: number): number {
    const { length, writeStart } = this.observed;
    return this.hasTwoPoints && writeStart[t] !== writeStart[t + 1] ? length + t : t;
  }

  /** Executes a point after all of its prerequisites, depth first, with `waiting` as the stack. */
  private execute(goal: number): number {
    const { state, waiting, waitReasons } = this;
    const { length, invoked } = this.observed;
    if (state[goal] === DONE) return EXECUTED;
    for (let needed = goal; needed !== GAVE_UP; ) {
      if (needed === READY) {
        waitReasons.pop();
        this.complete(waiting.pop()!);
        if (waiting.length === 0) return EXECUTED;
      } else {
        if (state[needed] === WAITING) return this.backtrack(waiting.lastIndexOf(needed));
        if (this.respectsRealTime && invoked[needed % length]! > this.now) return this.backtrack(0);
        if (waiting.length === waitingMax) break;
        state[needed] = WAITING;
        waiting.push(needed);
        waitReasons.push(unconditional);
      }
      const point = waiting[waiting.length - 1]!;
      needed = point < length ? this.neededToBegin(point) : this.neededToWrite(point - length);
    }
    return GAVE_UP;
  }

  private complete(point: number): void {
    const { length } = this.observed;
    this.state[point] = DONE;
    this.position[point] = this.count;
    this.cursorAt[this.count] = this.cursor;
    this.executed[this.count++] = point;
    if (point < length) this.read(point, 1);
    if (point >= length || !this.hasTwoPoints) this.write(point % length);
  }

  /** Records why the last waiting point needs `point`, and returns `point`. */
  private need(point: number, waitReasons: Pairs): number {
    this.waitReasons[this.waitReasons.length - 1] = waitReasons;
    return point;
  }

  private hasEnded(t: number): boolean {
    return this.state[this.endOf(t)] === DONE;
  }

  /** An unexecuted point that must precede the start of a transaction; otherwise READY or GAVE_UP. */
  private neededToBegin(t: number): number {
    const { observed, current, priorWrite, effectiveBy, currentUntil, next, holder } = this;
    const { readStart, readKey, readOf, writes, writer, writeStart, writeKey, invoked } = observed;
    const earlier = this.before[t]!;
    if (earlier !== NONE && !this.hasEnded(earlier)) return this.need(this.endOf(earlier), unconditional);
    for (const pairs of this.learned.get(t) ?? []) {
      if (!this.wouldHold(pairs, t)) continue;
      const offset = this.choiceOf(pairs, t);
      if (!this.hasEnded(pairs[offset + 1]!))
        return this.need(this.endOf(pairs[offset + 1]!), pairs.toSpliced(offset, 2));
    }
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const version = readOf[r]!;
      if (current[readKey[r]!] === version) continue;
      if (version >= writes || this.hasEnded(writer[version]!)) return GAVE_UP;
      return this.need(this.endOf(writer[version]!), unconditional);
    }
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const k = writeKey[w]!;
      const predecessor = priorWrite[w] === NONE ? NONE : writer[priorWrite[w]!]!;
      if (predecessor !== NONE && !this.hasEnded(predecessor)) return this.need(this.endOf(predecessor), unconditional);
      if (holder[k] !== NONE) return this.need(this.endOf(holder[k]!), [holder[k]!, t]);
      if (this.heuristicFailed[t] === 1) continue;
      for (let other = next[writes + k]!; other < writes && invoked[writer[other]!]! < currentUntil[w]!; ) {
        if (other !== w && effectiveBy[other]! < currentUntil[w]!) {
          return this.need(this.endOf(writer[other]!), this.respectsRealTime ? unconditional : heuristic);
        }
        other = next[other]!;
      }
    }
    return this.hasTwoPoints ? READY : this.neededToWrite(t);
  }

  /** An unexecuted point that must precede the writes of a transaction: its start, or a read of what it overwrites. */
  private neededToWrite(t: number): number {
    const { observed, current, readsAhead, readsSkipped, state } = this;
    if (this.hasTwoPoints && state[t] !== DONE) return this.need(t, unconditional);
    const { writes, writer, writeStart, writeKey, reader } = observed;
    const { readers, readerStart } = this;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const version = current[writeKey[w]!]!;
      if (readsAhead[version] === 0) continue;
      for (let i = readerStart[version]! + readsSkipped[version]!; i < readerStart[version + 1]!; i++) {
        const other = reader[readers[i]!]!;
        if (state[other] === DONE) {
          if (i === readerStart[version]! + readsSkipped[version]!) readsSkipped[version]!++;
        } else if (other !== t) return this.need(other, version < writes ? [writer[version]!, t] : unconditional);
      }
    }
    return READY;
  }

  private read(t: number, count: number): void {
    const { readsAhead, holder } = this;
    const { readStart, readOf, writeStart, writeKey } = this.observed;
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      readsAhead[readOf[r]!]! -= count;
      if (count < 0) this.readsSkipped[readOf[r]!] = 0;
    }
    if (!this.hasTwoPoints) return;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) holder[writeKey[w]!] = count > 0 ? t : NONE;
  }

  private write(t: number): void {
    const { current, overwrote, holder, next, previous } = this;
    const { writeStart, writeKey } = this.observed;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const k = writeKey[w]!;
      overwrote[w] = current[k]!;
      current[k] = w;
      holder[k] = NONE;
      next[previous[w]!] = next[w]!;
      previous[next[w]!] = previous[w]!;
    }
  }

  private unwrite(t: number): void {
    const { current, overwrote, holder } = this;
    const { writeStart, writeKey } = this.observed;
    for (let w = writeStart[t + 1]! - 1; w >= writeStart[t]!; w--) {
      const k = writeKey[w]!;
      current[k] = overwrote[w]!;
      if (this.hasTwoPoints) holder[k] = t;
      this.link(w);
    }
  }

  /** Reinserts a write at its old position in its list. */
  private link(w: number): void {
    this.next[this.previous[w]!] = w;
    this.previous[this.next[w]!] = w;
  }

  /** Returns the offset of the pair to reverse for `t`. Rotates among them, preferring those that are not waiting. */
  private choiceOf(pairs: Pairs, t: number): number {
    const { state } = this;
    const choices: number[] = [];
    for (let i = 0; i < pairs.length; i += 2) if (pairs[i] === t) choices.push(i);
    if (choices.length === 1) return choices[0]!;
    const isFree = (i: number): boolean =>
      state[pairs[i + 1]!] !== WAITING && state[this.endOf(pairs[i + 1]!)] !== WAITING;
    const free = choices.filter(isFree);
    const subset = free.length > 0 ? free : choices;
    return subset[this.rotation++ % subset.length]!;
  }

  /** Whether every ordering in `pairs` would hold if `t` started now. */
  private wouldHold(pairs: Pairs, t: number): boolean {
    const { state, position } = this;
    this.remainingBudget -= pairs.length;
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
  private backtrack(start: number): number {
    const { waiting, waitReasons, position, state, learned } = this;
    const { length, invoked, returned } = this.observed;
    const pairs: number[] = [];
    let until = NONE;
    for (let i = start; i < waiting.length; i++) {
      const subset = waitReasons[i]!;
      if (subset === heuristic) {
        this.heuristicFailed[waiting[i]! % length] = 1;
        this.remainingBudget -= 10;
        return this.undoTo(this.count);
      }
      for (let j = 0; j < subset.length; j += 2) {
        const [one, other] = [subset[j]!, subset[j + 1]!];
        if (this.respectsRealTime && returned[one] !== NEVER && returned[one]! < invoked[other]!) continue;
        if (pairs.some((each, offset) => offset % 2 === 0 && each === one && pairs[offset + 1] === other)) continue;
        pairs.push(one, other);
        until = Math.max(until, state[one] === DONE ? position[one]! : this.count);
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
    this.remainingBudget -= 10 * (this.count - until) + pairs.length;
    return this.undoTo(until);
  }

  /** Clears the wait stack and undoes every point from position `until` on. */
  private undoTo(until: number): number {
    const { state, waiting } = this;
    const { length } = this.observed;
    if (this.remainingBudget < 0) return GAVE_UP;
    for (const point of waiting) state[point] = PENDING;
    waiting.length = 0;
    this.waitReasons.length = 0;
    if (until < this.count) this.cursor = this.cursorAt[until]!;
    while (this.count > until) {
      const point = this.executed[--this.count]!;
      const t = point % length;
      state[point] = PENDING;
      if (point >= length || !this.hasTwoPoints) this.unwrite(t);
      if (point < length) this.read(t, -1);
    }
    return BACKTRACKED;
  }
}
