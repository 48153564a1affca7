/**
 * An order of all transactions, found by doing them again in the likely order: each as late as it can have taken
 * effect, at its return, unless another one needs it before. What a database did is found so in about linear time,
 * although nobody saw in which order it wrote.
 *
 * A transaction takes effect at one moment, or reads at one and writes at a later one, between which nobody else writes
 * its keys (snapshot isolation). Before it can read, what it read must be what is there; before it can write a key, all
 * must have read what it overwrites. Where this leads in a circle, some write came too early. Which ones cannot all
 * have come before which others is learned, the last of them is taken back with all that came since, and the replay
 * goes on from there.
 */
import { int32Column, uint8Column } from '../columns.ts';
import { implies } from '../consistency-models.ts';
import { wantedOrder } from '../verdict.ts';
import { NEVER, type Observed } from './observed.ts';
import { beforeInProcess, returnsOf } from './time-steps.ts';

const NOBODY = -1;

/** States of a moment. */
const AHEAD = 0;
const WAITING = 1;
const DONE = 2;

/** Outcomes of an attempt to execute a moment. They are negative, so that they differ from every moment. */
const DID = -1;
/** Some moments were undone, and the replay continues from there. */
const TOOK_BACK = -2;
const GAVE_UP = -3;
/** The moment has no unexecuted prerequisite. */
const READY = -4;

/** The longest chain of waiting moments. A longer one means that the order of returns is a poor guess. */
const waitingMax = 2000;

/** What taking back may cost, in pairs looked at: so much for each transaction, and so much besides. */
const costPerTransaction = 50;
const costFree = 100_000;

/** No line is later. */
const END = 0x7fffffff;

/**
 * An order that satisfies these models, and that of each process besides. Undefined where none was found: it may be that
 * there is one. Near linear.
 */
export function replayed(observed: Observed, models: readonly string[]): Int32Array | undefined {
  const isSnapshotEnough = models.every((model) => implies('strong-snapshot-isolation', model));
  return new Replay(observed, isSnapshotEnough, wantedOrder(models) === 'realtime').run();
}

/** Transactions, two and two: the first came before the second. */
type Pairs = readonly number[];

const always: Pairs = [];
/** It need not wait, but is likely to have come later. */
const likely: Pairs = [];

/** Moment t is that of transaction t. Where it writes at a later one than it reads, that is moment `length + t`. */
class Replay {
  private readonly observed: Observed;
  private readonly hasTwo: boolean;
  /** Whether a transaction that returned must come before those invoked later; else only within each process. */
  private readonly keepsTime: boolean;
  /** By transaction, the one before it in its process. */
  private readonly before: Int32Array;
  /** By transaction, whether it came before what is likely to have come first. */
  private readonly isUnlikely: Uint8Array;
  private readonly state: Uint8Array;
  /** Moments in the order in which they were done; where in it each is; and by place, which return it was done for. */
  private readonly done: Int32Array;
  private readonly place: Int32Array;
  private readonly during: Int32Array;
  private count = 0;
  /** What taking back may still cost. */
  private left: number;
  /** By key, the version that is there. */
  private readonly current: Int32Array;
  /** By version, how many reads of it are ahead. */
  private readonly readsAhead: Int32Array;
  /** By version, the length of a prefix of its reads that is known to be executed. */
  private readonly readsSkipped: Int32Array;
  /** By write, the version that it overwrote. */
  private readonly overwrote: Int32Array;
  /** By key, the transaction that has begun and will write it. */
  private readonly holder: Int32Array;
  /** The writes ahead of each key, in the order of their invocations: a list that begins and ends at `writes + key`. */
  private readonly next: Int32Array;
  private readonly previous: Int32Array;
  /** By write, another one that is known to have come before; see Observed.successions. */
  private readonly after: Int32Array;
  /** By write, the line by which it had certainly happened, and the last on which nobody can have overwritten it. */
  private readonly from: Int32Array;
  private readonly until: Int32Array;
  /**
   * What led in a circle: pairs of transactions that write one key, of which not every first one can come before the
   * second. By transaction, those in which it is the first of a pair.
   */
  private readonly learned = new Map<number, Pairs[]>();
  /** Moments that wait, each for the next one; and the pairs because of which that is so. */
  private readonly waiting: number[] = [];
  private readonly because: Pairs[] = [];
  private readonly byReturn: Int32Array;
  private turn = 0;
  /** The return looked at, and its line. */
  private at = 0;
  private now = 0;

  constructor(observed: Observed, hasTwo: boolean, keepsTime: boolean) {
    const { length, keys, writes, writeKey, writer, reader, readOf, invoked, returned, happened, successions } =
      observed;
    const moments = hasTwo ? 2 * length : length;
    const versions = writes + keys;
    this.observed = observed;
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
    this.holder = int32Column(keys).fill(NOBODY);
    this.next = int32Column(versions);
    this.previous = int32Column(versions);
    this.after = int32Column(writes).fill(NOBODY);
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
      if (outcome === DID) this.at++;
    }
    // Each where it wrote, or at its only moment.
    return done
      .subarray(0, this.count)
      .filter((moment) => moment >= length || this.endOf(moment) === moment)
      .map((moment) => moment % length);
  }

  /** The last moment of a transaction. */
  private endOf(t: number): number {
    const { length, writeStart } = this.observed;
    return this.hasTwo && writeStart[t] !== writeStart[t + 1] ? length + t : t;
  }

  /** Executes a moment after all of its prerequisites, depth first, with `waiting` as the stack. */
  private execute(goal: number): number {
    const { state, waiting, because } = this;
    const { length, invoked } = this.observed;
    if (state[goal] === DONE) return DID;
    for (let needed = goal; needed !== GAVE_UP; ) {
      if (needed === READY) {
        because.pop();
        this.complete(waiting.pop()!);
        if (waiting.length === 0) return DID;
      } else {
        if (state[needed] === WAITING) return this.takeBack(waiting.lastIndexOf(needed));
        if (this.keepsTime && invoked[needed % length]! > this.now) return this.takeBack(0);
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
    if (earlier !== NOBODY && !this.hasEnded(earlier)) return this.need(this.endOf(earlier), always);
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
      const predecessor = after[w] === NOBODY ? NOBODY : writer[after[w]!]!;
      if (predecessor !== NOBODY && !this.hasEnded(predecessor)) return this.need(this.endOf(predecessor), always);
      if (holder[k] !== NOBODY) return this.need(this.endOf(holder[k]!), [holder[k]!, t]);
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
    const { writes, writer, writeStart, writeKey, reader, readers, readerStart } = observed;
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
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) holder[writeKey[w]!] = count > 0 ? t : NOBODY;
  }

  private write(t: number): void {
    const { current, overwrote, holder, next, previous } = this;
    const { writeStart, writeKey } = this.observed;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const k = writeKey[w]!;
      overwrote[w] = current[k]!;
      current[k] = w;
      holder[k] = NOBODY;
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

  /** Puts a write back to where it was in its list. */
  private link(w: number): void {
    this.next[this.previous[w]!] = w;
    this.previous[this.next[w]!] = w;
  }

  /** Where the pair is whose second one is to come before `t`: one that does not wait, and another one each time. */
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

  /** Whether each first one would come before the second, if `t` began now. */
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
   * Those that wait, from one on, can come in no order as long as the pairs hold because of which they wait. So the last
   * of these is taken back.
   */
  private takeBack(start: number): number {
    const { waiting, because, place, state, learned } = this;
    const { length, invoked, returned } = this.observed;
    const pairs: number[] = [];
    let until = NOBODY;
    for (let i = start; i < waiting.length; i++) {
      const some = because[i]!;
      if (some === likely) {
        this.isUnlikely[waiting[i]! % length] = 1;
        this.left -= 10;
        return this.goBackTo(this.count);
      }
      for (let j = 0; j < some.length; j += 2) {
        const [one, other] = [some[j]!, some[j + 1]!];
        if (this.keepsTime && returned[one] !== NEVER && returned[one]! < invoked[other]!) continue;
        if (pairs.some((each, at) => at % 2 === 0 && each === one && pairs[at + 1] === other)) continue;
        pairs.push(one, other);
        until = Math.max(until, state[one] === DONE ? place[one]! : this.count);
      }
    }
    if (until === NOBODY) return GAVE_UP;
    for (let i = 0; i < pairs.length; i += 2) {
      const one = pairs[i]!;
      if (pairs.findIndex((other, at) => at % 2 === 0 && other === one) < i) continue;
      const known = learned.get(one);
      if (known === undefined) learned.set(one, [pairs]);
      else known.unshift(pairs);
    }
    this.left -= 10 * (this.count - until) + pairs.length;
    return this.goBackTo(until);
  }

  /** Nobody waits any more, and what was done from a place on is ahead again. */
  private goBackTo(until: number): number {
    const { state, waiting } = this;
    const { length } = this.observed;
    if (this.left < 0) return GAVE_UP;
    for (const moment of waiting) state[moment] = AHEAD;
    waiting.length = 0;
    this.because.length = 0;
    if (until < this.count) this.at = this.during[until]!;
    while (this.count > until) {
      const moment = this.done[--this.count]!;
      const t = moment % length;
      state[moment] = AHEAD;
      if (moment >= length || !this.hasTwo) this.unwrite(t);
      if (moment < length) this.read(t, -1);
    }
    return TOOK_BACK;
  }
}
