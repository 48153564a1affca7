/**
 * An acceptor's accepted proposals: the highest-ballot proposal for each slot, and the journal of all acceptances in
 * disk order, from which the slots can be rebuilt. Slots start at 1 and may have gaps.
 */
import type { PValue } from './messages.ts';

const noPValues: readonly PValue[] = [];

export class Acceptances {
  /** Indexed by `slot - firstSlot`. */
  #slots: (PValue | undefined)[] = [];
  /** The first retained slot. */
  firstSlot = 1;
  #journal: PValue[] = [];
  /** The 1-based position of the first retained journal entry. */
  #journalFirst = 1;

  /** The highest slot with an accepted proposal, or `firstSlot - 1` if there is none. */
  get lastSlot(): number {
    return this.firstSlot + this.#slots.length - 1;
  }

  at(slot: number): PValue | undefined {
    const position = slot - this.firstSlot;
    // Out-of-bounds array reads are slow in JavaScript engines.
    return position >= 0 && position < this.#slots.length ? this.#slots[position] : undefined;
  }

  /** Returns the accepted proposals from `slot` onward, in slot order. */
  from(slot: number): readonly PValue[] {
    if (slot > this.lastSlot) return noPValues;
    return this.#slots.slice(Math.max(0, slot - this.firstSlot)).filter((pvalue) => pvalue !== undefined);
  }

  add(pvalue: PValue): void {
    this.#journal.push(pvalue);
    this.#set(pvalue);
  }

  #set(pvalue: PValue): void {
    const position = pvalue.slot - this.firstSlot;
    if (position < 0) return;
    while (this.#slots.length < position) this.#slots.push(undefined);
    this.#slots[position] = pvalue;
  }

  /** The total number of acceptances, including those recovered from disk. */
  get count(): number {
    return this.#journalFirst + this.#journal.length - 1;
  }

  /** Returns the acceptance at a 1-based journal position, or undefined if it is out of range. */
  accepted(position: number): PValue | undefined {
    const index = position - this.#journalFirst;
    return index >= 0 && index < this.#journal.length ? this.#journal[index] : undefined;
  }

  /**
   * Discards the slots before `slot` and returns the first journal position that is still needed. Only a prefix of the
   * journal is dropped, so obsolete entries after that position remain.
   */
  forgetBefore(slot: number): number {
    if (slot > this.firstSlot) {
      this.#slots.splice(0, slot - this.firstSlot);
      this.firstSlot = slot;
    }
    let obsolete = 0;
    while (obsolete < this.#journal.length && (this.#journal[obsolete] as PValue).slot < slot) obsolete++;
    this.#journal.splice(0, obsolete);
    this.#journalFirst += obsolete;
    return this.#journalFirst;
  }

  /** Replays the journal, skipping slots before `slot`. A slot's last acceptance has its highest ballot. */
  restore(slot: number, journalFirst: number, journal: readonly PValue[]): void {
    this.firstSlot = slot;
    this.#journalFirst = journalFirst;
    for (const pvalue of journal) this.add(pvalue);
  }
}
