/**
 * The pending calls that will eventually return. Each occupies a slot, which is its bit index in every configuration.
 */

import { grownTo } from '../../history/typed-arrays.ts';
import { type Automaton, ILLEGAL } from '../models/automaton.ts';

export interface PendingSnapshot {
  readonly slots: number;
  readonly free: readonly number[];
  readonly op: readonly number[];
  readonly call: readonly number[];
  readonly returnAt: readonly number[];
  readonly moving: readonly number[];
  readonly reading: readonly number[];
}

export class PendingCalls {
  /** The op, call, and return position of each slot. */
  op: number[] = [];
  call: number[] = [];
  private returnAt: number[] = [];
  /**
   * The slots of calls that can change the state, and of read-only calls, which are linearized as early as possible.
   */
  moving: number[] = [];
  reading: number[] = [];
  /** A bitset of the slots that hold total ops. */
  total = new Int32Array(1);

  private automaton!: Automaton;
  private words = 1;
  private slots = 0;
  private free: number[] = [];
  /** Bitsets of slots: per slot, the equal calls that return earlier, and per op, the calls that have it. */
  private earlierEqual = new Int32Array(8);
  private ofOp = new Int32Array(0);

  // A per-state cache of the legal read-only slots. It is invalidated whenever `reading` changes.
  legal = new Int32Array(1 << 5);
  private legalStamps = new Int32Array(1 << 5);
  private epoch = 0;

  begin(automaton: Automaton, words: number, most: number): void {
    const { ops } = automaton;
    this.automaton = automaton;
    this.words = words;
    this.slots = 0;
    this.free.length = 0;
    this.moving.length = 0;
    this.reading.length = 0;
    if (this.ofOp.length < ops * words) this.ofOp = new Int32Array(ops * words * 2);
    else this.ofOp.fill(0, 0, ops * words);
    if (this.earlierEqual.length < most * words) this.earlierEqual = new Int32Array(most * words * 2);
    if (this.total.length < words) this.total = new Int32Array(words);
    else this.total.fill(0);
    this.epoch++;
  }

  /** Allocates a slot for the call. */
  allocate(call: number, op: number, returnAt: number, reads: boolean): number {
    const slot = this.free.pop() ?? this.slots++;
    this.op[slot] = op;
    this.call[slot] = call;
    this.returnAt[slot] = returnAt;
    if (reads) {
      this.reading.push(slot);
      this.epoch++;
    } else this.addMoving(slot);
    return slot;
  }

  release(slot: number, reads: boolean): void {
    this.free.push(slot);
    if (reads) {
      this.epoch++;
      removeFrom(this.reading, slot);
      return;
    }
    const { words, ofOp, earlierEqual, moving } = this;
    const word = slot >>> 5;
    const keep = ~(1 << (slot & 31));
    const at = this.op[slot]! * words + word;
    removeFrom(moving, slot);
    ofOp[at] = ofOp[at]! & keep;
    this.total[word] = this.total[word]! & keep;
    for (const other of moving) earlierEqual[other * words + word] = earlierEqual[other * words + word]! & keep;
  }

  private addMoving(slot: number): void {
    const { words, ofOp, earlierEqual, returnAt } = this;
    const op = this.op[slot]!;
    const word = slot >>> 5;
    const bit = 1 << (slot & 31);
    for (let i = 0; i < words; i++) earlierEqual[slot * words + i] = 0;
    for (const other of this.moving) {
      if (this.op[other] !== op) continue;
      const isFirst = returnAt[other]! < returnAt[slot]!;
      const [early, late] = isFirst ? [other, slot] : [slot, other];
      const at = late * words + (early >>> 5);
      earlierEqual[at] = earlierEqual[at]! | (1 << (early & 31));
    }
    this.moving.push(slot);
    ofOp[op * words + word] = ofOp[op * words + word]! | bit;
    if (this.automaton.total(op)) this.total[word] = this.total[word]! | bit;
  }

  /** Whether, in this configuration, an equal call that returns earlier can be linearized instead of this one. */
  earlierGoesFirst(data: Int32Array, base: number, slot: number, isSettled: boolean): boolean {
    const { words, earlierEqual } = this;
    for (let i = 0; i < words; i++) {
      const open = data[base + words + i]! & earlierEqual[slot * words + i]!;
      if ((isSettled ? open : open & ~data[base + i]!) !== 0) return true;
    }
    return false;
  }

  /** Whether, in this configuration, a call with this op can still take effect. */
  isOpen(data: Int32Array, base: number, op: number): boolean {
    const { words, ofOp } = this;
    for (let i = 0; i < words; i++) if ((data[base + words + i]! & ofOp[op * words + i]!) !== 0) return true;
    return false;
  }

  /** Returns the offset in `legal` of the bitset of read-only slots that are legal in this state. */
  legalAt(state: number): number {
    const { words, reading, op, automaton } = this;
    const from = state * words;
    if (this.legal.length < from + words) this.legal = grownTo(this.legal, from + words);
    if (this.legalStamps.length <= state) this.legalStamps = grownTo(this.legalStamps, state + 1);
    if (this.legalStamps[state] === this.epoch) return from;
    this.legalStamps[state] = this.epoch;
    const { legal } = this;
    for (let i = 0; i < words; i++) legal[from + i] = 0;
    for (let i = 0; i < reading.length; i++) {
      const slot = reading[i]!;
      if (automaton.step(state, op[slot]!) === ILLEGAL) continue;
      const at = from + (slot >>> 5);
      legal[at] = legal[at]! | (1 << (slot & 31));
    }
    return from;
  }

  snapshot(): PendingSnapshot {
    const { slots, free, op, call, returnAt, moving, reading } = this;
    return {
      slots,
      free: free.slice(),
      op: op.slice(0, slots),
      call: call.slice(0, slots),
      returnAt: returnAt.slice(0, slots),
      moving: moving.slice(),
      reading: reading.slice(),
    };
  }

  restore(snapshot: PendingSnapshot): void {
    const { words } = this;
    for (const slot of this.moving) this.ofOp.fill(0, this.op[slot]! * words, (this.op[slot]! + 1) * words);
    this.total.fill(0);
    this.slots = snapshot.slots;
    this.free = snapshot.free.slice();
    this.op = snapshot.op.slice();
    this.call = snapshot.call.slice();
    this.returnAt = snapshot.returnAt.slice();
    this.reading = snapshot.reading.slice();
    this.moving = [];
    for (const slot of snapshot.moving) this.addMoving(slot);
    this.epoch++;
  }
}

function removeFrom(slots: number[], slot: number): void {
  slots[slots.indexOf(slot)] = slots[slots.length - 1]!;
  slots.length--;
}
