/**
 * The pending calls that will eventually return. Each occupies a slot, which is its bit index in every configuration.
 */

import { grownTo } from '../../history/typed-arrays.ts';
import { type Automaton, ILLEGAL } from '../models/automaton.ts';

export interface PendingSnapshot {
  readonly slotCount: number;
  readonly freeSlots: readonly number[];
  readonly op: readonly number[];
  readonly call: readonly number[];
  readonly returnAt: readonly number[];
  readonly mutating: readonly number[];
  readonly readOnly: readonly number[];
}

export class PendingCalls {
  /** The op, call, and return position of each slot. */
  op: number[] = [];
  call: number[] = [];
  private returnAt: number[] = [];
  /**
   * The slots of calls that can change the state, and of read-only calls, which are linearized as early as possible.
   */
  mutating: number[] = [];
  readOnly: number[] = [];
  /** A bitset of the slots that hold total ops. */
  totalSlots = new Int32Array(1);

  private automaton!: Automaton;
  private words = 1;
  private slotCount = 0;
  private freeSlots: number[] = [];
  /** Bitsets of slots: per slot, the equal calls that return earlier, and per op, the calls that have it. */
  private earlierEqual = new Int32Array(8);
  private slotsOfOp = new Int32Array(0);

  // A per-state cache of the legal read-only slots. It is invalidated whenever `readOnly` changes.
  legal = new Int32Array(1 << 5);
  private legalStamps = new Int32Array(1 << 5);
  private epoch = 0;

  begin(automaton: Automaton, words: number, slotsMax: number): void {
    const { ops } = automaton;
    this.automaton = automaton;
    this.words = words;
    this.slotCount = 0;
    this.freeSlots.length = 0;
    this.mutating.length = 0;
    this.readOnly.length = 0;
    if (this.slotsOfOp.length < ops * words) this.slotsOfOp = new Int32Array(ops * words * 2);
    else this.slotsOfOp.fill(0, 0, ops * words);
    if (this.earlierEqual.length < slotsMax * words) this.earlierEqual = new Int32Array(slotsMax * words * 2);
    if (this.totalSlots.length < words) this.totalSlots = new Int32Array(words);
    else this.totalSlots.fill(0);
    this.epoch++;
  }

  /** Allocates a slot for the call. */
  allocate(call: number, op: number, returnAt: number, isReadOnly: boolean): number {
    const slot = this.freeSlots.pop() ?? this.slotCount++;
    this.op[slot] = op;
    this.call[slot] = call;
    this.returnAt[slot] = returnAt;
    if (isReadOnly) {
      this.readOnly.push(slot);
      this.epoch++;
    } else this.addMutating(slot);
    return slot;
  }

  release(slot: number, isReadOnly: boolean): void {
    this.freeSlots.push(slot);
    if (isReadOnly) {
      this.epoch++;
      removeFrom(this.readOnly, slot);
      return;
    }
    const { words, slotsOfOp, earlierEqual, mutating } = this;
    const word = slot >>> 5;
    const mask = ~(1 << (slot & 31));
    const offset = this.op[slot]! * words + word;
    removeFrom(mutating, slot);
    slotsOfOp[offset] = slotsOfOp[offset]! & mask;
    this.totalSlots[word] = this.totalSlots[word]! & mask;
    for (const other of mutating) earlierEqual[other * words + word] = earlierEqual[other * words + word]! & mask;
  }

  private addMutating(slot: number): void {
    const { words, slotsOfOp, earlierEqual, returnAt } = this;
    const op = this.op[slot]!;
    const word = slot >>> 5;
    const bit = 1 << (slot & 31);
    for (let i = 0; i < words; i++) earlierEqual[slot * words + i] = 0;
    for (const other of this.mutating) {
      if (this.op[other] !== op) continue;
      const isFirst = returnAt[other]! < returnAt[slot]!;
      const [early, late] = isFirst ? [other, slot] : [slot, other];
      const offset = late * words + (early >>> 5);
      earlierEqual[offset] = earlierEqual[offset]! | (1 << (early & 31));
    }
    this.mutating.push(slot);
    slotsOfOp[op * words + word] = slotsOfOp[op * words + word]! | bit;
    if (this.automaton.total(op)) this.totalSlots[word] = this.totalSlots[word]! | bit;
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
    const { words, slotsOfOp } = this;
    for (let i = 0; i < words; i++) if ((data[base + words + i]! & slotsOfOp[op * words + i]!) !== 0) return true;
    return false;
  }

  /** Returns the offset in `legal` of the bitset of read-only slots that are legal in this state. */
  legalOffset(state: number): number {
    const { words, readOnly, op, automaton } = this;
    const legalStart = state * words;
    if (this.legal.length < legalStart + words) this.legal = grownTo(this.legal, legalStart + words);
    if (this.legalStamps.length <= state) this.legalStamps = grownTo(this.legalStamps, state + 1);
    if (this.legalStamps[state] === this.epoch) return legalStart;
    this.legalStamps[state] = this.epoch;
    const { legal } = this;
    for (let i = 0; i < words; i++) legal[legalStart + i] = 0;
    for (let i = 0; i < readOnly.length; i++) {
      const slot = readOnly[i]!;
      if (automaton.step(state, op[slot]!) === ILLEGAL) continue;
      const offset = legalStart + (slot >>> 5);
      legal[offset] = legal[offset]! | (1 << (slot & 31));
    }
    return legalStart;
  }

  snapshot(): PendingSnapshot {
    const { slotCount, freeSlots, op, call, returnAt, mutating, readOnly } = this;
    return {
      slotCount,
      freeSlots: freeSlots.slice(),
      op: op.slice(0, slotCount),
      call: call.slice(0, slotCount),
      returnAt: returnAt.slice(0, slotCount),
      mutating: mutating.slice(),
      readOnly: readOnly.slice(),
    };
  }

  restore(snapshot: PendingSnapshot): void {
    const { words } = this;
    for (const slot of this.mutating) this.slotsOfOp.fill(0, this.op[slot]! * words, (this.op[slot]! + 1) * words);
    this.totalSlots.fill(0);
    this.slotCount = snapshot.slotCount;
    this.freeSlots = snapshot.freeSlots.slice();
    this.op = snapshot.op.slice();
    this.call = snapshot.call.slice();
    this.returnAt = snapshot.returnAt.slice();
    this.readOnly = snapshot.readOnly.slice();
    this.mutating = [];
    for (const slot of snapshot.mutating) this.addMutating(slot);
    this.epoch++;
  }
}

function removeFrom(list: number[], slot: number): void {
  list[list.indexOf(slot)] = list[list.length - 1]!;
  list.length--;
}
