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
import { beforeInProcess, returnsOf } from './time-steps.ts';

const NONE = -1;

/** The states of a moment, which is a point at which a transaction reads or writes. */
const PENDING = 0;
const WAITING = 1;
const DONE = 2;

/** Outcomes of an attempt to execute a moment. They are negative, so that they differ from every moment. */
const EXECUTED = -1;
/** Some moments were undone, and the replay continues from there. */
const BACKTRACKED = -2;
const GAVE_UP = -3;
/** The moment has no unexecuted prerequisite. */
const READY = -4;

/** The longest chain of waiting moments. A longer one means that the order of returns is a poor guess. */
const waitingMax = 2000;

/** The backtracking budget, in pairs examined: an amount per transaction plus a constant. */
const costPerTransaction = 50;
const costFree = 100_000;

/** Greater than every history index. */
const END = 0x7fffffff;

/**
 * Returns an order that satisfies `models` and process order, in nearly linear time. Returns undefined if none was
 * found, although one may exist.
 */
export function replayed(observed: Observed, models: readonly string[]): Int32Array | undefined {
  const isSnapshotEnough = models.every((model) => implies('strong-snapshot-isolation', model));
  return new Replay(observed, isSnapshotEnough, requiredOrder(models) === 'realtime').run();
}

/** Orderings between transactions, as a flat list of (earlier, later) pairs. */
type Pairs = readonly number[];

const always: Pairs = [];
/** Marks a wait that is only a heuristic. */
const likely: Pairs = [];

/** Transaction t reads at moment t. If it writes at a separate moment, that is `length + t`. */
class Replay {
  private readonly observed: Observed;
  private readonly hasTwo: boolean;
  /** Whether to respect real-time order rather than only process order. */
  private readonly keepsTime: boolean;
  /** Each transaction's predecessor in its process. */
  private readonly before: Int32Array;
  /** 1 for each transaction for which the heuristic order led to a cycle. */
  private readonly isUnlikely: Uint8Array;
  private readonly state: Uint8Array;
  /** The executed moments in order. `place` is the inverse, and `during` holds the value of `at` for each position. */
  private readonly done: Int32Array;
  private readonly place: Int32Array;
  private readonly during: Int32Array;
  private count = 0;
  /** The remaining backtracking budget. */
  private left: number;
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
  private readonly after: Int32Array;
  /** For each write, the history index by which it had taken effect. It was not overwritten before `until`. */
  private readonly from: Int32Array;
  private readonly until: Int32Array;
  /**
   * Learned conflicts: sets of orderings between writers of a key that cannot all hold. Indexed by the earlier
   * transaction of each pair.
   */
  private readonly learned = new Map<number, Pairs[]>();
  /** A stack of moments, each waiting for the next. `because` holds the orderings that cause each wait. */
  private readonly waiting: number[] = [];
  private readonly because: Pairs[] = [];
  private readonly byReturn: Int32Array;
  private readonly readers: Int32Array;
  private readonly readerStart: Int32Array;
  private turn = 0;
  /** The current index in `byReturn`. `now` is the history index of that completion. */
  private at = 0;
  private now = 0;

  constructor(observed: Observed, hasTwo: boolean, keepsTime: boolean) {
    const { length, keys, writes, writeKey, writer, reader, readOf, invoked, returned, happened, successions } =
      observed;
    const moments = hasTwo ? 2 * length : length;
    const versions = writes + keys;
    this.observed = observed;
    this.readers = observed.readers;
    this.readerStart = observed.readerStart;
    this.hasTwo = hasTwo;
    this.keepsTime = keepsTime;
    this.before = beforeInProcess(observed);
    this.isUnlikely = uint8Column(length);
    this.state = uint8Column(moments);
    this.done = int32Column(moments);
    this.place = int32Column(moments);
    this.during = int32Column(moments);
    this.left = costFree + costPerTransaction * length;
    this.current = int32Column(keys);
    this.readsAhead = int32Column(versions);
    this.readsSkipped = int32Column(versions);
    this.overwrote = int32Column(writes);
    this.holder = int32Column(keys).fill(NONE);
    this.next = int32Column(versions);
    this.previous = int32Column(versions);
    this.after = int32Column(writes).fill(NONE);
    for (let i = 0; i < successions.length; i += 2) this.after[successions[i + 1]!] = successions[i]!;
    this.from = int32Column(writes);
    this.until = int32Column(writes);
    for (let k = 0; k < keys; k++) {
      this.current[k] = writes + k;
      this.next[writes + k] = this.previous[writes + k] = writes + k;
    }
    for (let w = 0; w < writes; w++) {
      const t = writer[w]!;
      this.from[w] = returned[t] === NEVER ? END : returned[t]!;
      this.until[w] = invoked[t]!;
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
      if (returned[t] !== NEVER && returned[t]! < this.from[version]!) this.from[version] = returned[t]!;
      if (invoked[t]! > this.until[version]!) this.until[version] = invoked[t]!;
    }
    this.byReturn = returnsOf(observed).byReturn;
  }

  run(): Int32Array | undefined {
    const { byReturn, done, observed } = this;
    const { length, returned } = observed;
    while (this.at < byReturn.length) {
      const t = byReturn[this.at]!;
      this.now = returned[t] === NEVER ? END : returned[t]!;
      const outcome = this.execute(this.endOf(t));
      if (outcome === GAVE_UP) return undefined;
      if (outcome === EXECUTED) this.at++;
    }
    // Order each transaction by its write moment, or by its only moment.
    return done
      .subarray(0, this.count)
      .filter((moment) => moment >= length || this.endOf(moment) === moment)
      .map((moment) => moment % length);
  }

  /** Returns a transaction's last moment. */
  private endOf(t: number): number {
    const { length, writeStart } = this.observed;
    return this.hasTwo && writeStart[t] !== writeStart[t + 1] ? length + t : t;
  }

  /** Executes a moment after all of its prerequisites, depth first, with `waiting` as the stack. */
  private execute(goal: number): number {
    const { state, waiting, because } = this;
    const { length, invoked } = this.observed;
    if (state[goal] === DONE) return EXECUTED;
    for (let needed = goal; needed !== GAVE_UP; ) {
      if (needed === READY) {
        because.pop();
        this.complete(waiting.pop()!);
        if (waiting.length === 0) return EXECUTED;
      } else {
        if (state[needed] === WAITING) return this.backtrack(waiting.lastIndexOf(needed));
        if (this.keepsTime && invoked[needed % length]! > this.now) return this.backtrack(0);
        if (waiting.length === waitingMax) break;
        state[needed] = WAITING;
        waiting.push(needed);
        because.push(always);
      }
      const moment = waiting[waiting.length - 1]!;
      needed = moment < length ? this.neededToBegin(moment) : this.neededToWrite(moment - length);
    }
    return GAVE_UP;
  }

  private complete(moment: number): void {
    const { length } = this.observed;
    this.state[moment] = DONE;
    this.place[moment] = this.count;
    this.during[this.count] = this.at;
    this.done[this.count++] = moment;
    if (moment < length) this.read(moment, 1);
    if (moment >= length || !this.hasTwo) this.write(moment % length);
  }

  /** Records why the last waiting moment needs `moment`, and returns `moment`. */
  private need(moment: number, because: Pairs): number {
    this.because[this.because.length - 1] = because;
    return moment;
  }

  private hasEnded(t: number): boolean {
    return this.state[this.endOf(t)] === DONE;
  }

  /** An unexecuted moment that must precede the start of a transaction; otherwise READY or GAVE_UP. */
  private neededToBegin(t: number): number {
    const { observed, current, after, from, until, next, holder } = this;
    const { readStart, readKey, readOf, writes, writer, writeStart, writeKey, invoked } = observed;
    const earlier = this.before[t]!;
    if (earlier !== NONE && !this.hasEnded(earlier)) return this.need(this.endOf(earlier), always);
    for (const pairs of this.learned.get(t) ?? []) {
      if (!this.wouldHold(pairs, t)) continue;
      const at = this.choiceOf(pairs, t);
      if (!this.hasEnded(pairs[at + 1]!)) return this.need(this.endOf(pairs[at + 1]!), pairs.toSpliced(at, 2));
    }
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const version = readOf[r]!;
      if (current[readKey[r]!] === version) continue;
      if (version >= writes || this.hasEnded(writer[version]!)) return GAVE_UP;
      return this.need(this.endOf(writer[version]!), always);
    }
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const k = writeKey[w]!;
      const predecessor = after[w] === NONE ? NONE : writer[after[w]!]!;
      if (predecessor !== NONE && !this.hasEnded(predecessor)) return this.need(this.endOf(predecessor), always);
      if (holder[k] !== NONE) return this.need(this.endOf(holder[k]!), [holder[k]!, t]);
      if (this.isUnlikely[t] === 1) continue;
      for (let other = next[writes + k]!; other < writes && invoked[writer[other]!]! < until[w]!; ) {
        if (other !== w && from[other]! < until[w]!) {
          return this.need(this.endOf(writer[other]!), this.keepsTime ? always : likely);
        }
        other = next[other]!;
      }
    }
    return this.hasTwo ? READY : this.neededToWrite(t);
  }

  /** An unexecuted moment that must precede the writes of a transaction: its start, or a read of what it overwrites. */
  private neededToWrite(t: number): number {
    const { observed, current, readsAhead, readsSkipped, state } = this;
    if (this.hasTwo && state[t] !== DONE) return this.need(t, always);
    const { writes, writer, writeStart, writeKey, reader } = observed;
    const { readers, readerStart } = this;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const version = current[writeKey[w]!]!;
      if (readsAhead[version] === 0) continue;
      for (let i = readerStart[version]! + readsSkipped[version]!; i < readerStart[version + 1]!; i++) {
        const other = reader[readers[i]!]!;
        if (state[other] === DONE) {
          if (i === readerStart[version]! + readsSkipped[version]!) readsSkipped[version]!++;
        } else if (other !== t) return this.need(other, version < writes ? [writer[version]!, t] : always);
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
    if (!this.hasTwo) return;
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
      if (this.hasTwo) holder[k] = t;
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
    const some = free.length > 0 ? free : choices;
    return some[this.turn++ % some.length]!;
  }

  /** Whether every ordering in `pairs` would hold if `t` started now. */
  private wouldHold(pairs: Pairs, t: number): boolean {
    const { state, place } = this;
    this.left -= pairs.length;
    for (let i = 0; i < pairs.length; i += 2) {
      const [one, other] = [pairs[i]!, pairs[i + 1]!];
      if (one !== t && state[one] !== DONE) return false;
      if (state[other] === DONE && (one === t || place[other]! < place[one]!)) return false;
    }
    return true;
  }

  /**
   * Resolves a deadlock among the waiting moments from index `start` on. Learns that the orderings behind these waits
   * cannot all hold, and undoes the latest of them.
   */
  private backtrack(start: number): number {
    const { waiting, because, place, state, learned } = this;
    const { length, invoked, returned } = this.observed;
    const pairs: number[] = [];
    let until = NONE;
    for (let i = start; i < waiting.length; i++) {
      const some = because[i]!;
      if (some === likely) {
        this.isUnlikely[waiting[i]! % length] = 1;
        this.left -= 10;
        return this.undoTo(this.count);
      }
      for (let j = 0; j < some.length; j += 2) {
        const [one, other] = [some[j]!, some[j + 1]!];
        if (this.keepsTime && returned[one] !== NEVER && returned[one]! < invoked[other]!) continue;
        if (pairs.some((each, at) => at % 2 === 0 && each === one && pairs[at + 1] === other)) continue;
        pairs.push(one, other);
        until = Math.max(until, state[one] === DONE ? place[one]! : this.count);
      }
    }
    if (until === NONE) return GAVE_UP;
    for (let i = 0; i < pairs.length; i += 2) {
      const one = pairs[i]!;
      if (pairs.findIndex((other, at) => at % 2 === 0 && other === one) < i) continue;
      const known = learned.get(one);
      if (known === undefined) learned.set(one, [pairs]);
      else known.unshift(pairs);
    }
    this.left -= 10 * (this.count - until) + pairs.length;
    return this.undoTo(until);
  }

  /** Clears the wait stack and undoes every moment from position `until` on. */
  private undoTo(until: number): number {
    const { state, waiting } = this;
    const { length } = this.observed;
    if (this.left < 0) return GAVE_UP;
    for (const moment of waiting) state[moment] = PENDING;
    waiting.length = 0;
    this.because.length = 0;
    if (until < this.count) this.at = this.during[until]!;
    while (this.count > until) {
      const moment = this.done[--this.count]!;
      const t = moment % length;
      state[moment] = PENDING;
      if (moment >= length || !this.hasTwo) this.unwrite(t);
      if (moment < length) this.read(t, -1);
    }
    return BACKTRACKED;
  }
}
