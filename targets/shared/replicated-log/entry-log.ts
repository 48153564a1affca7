/** A node's in-memory log, whose prefix may be replaced by a snapshot. Indexes start at 1. */
import type { Command } from './sessions.ts';

/** An entry, with the term of the leader that created it. A type alias, so that it is assignable to `Json`. */
export type LogEntry = { readonly term: number; readonly command: Command | null };

export class EntryLog<Entry extends LogEntry> {
  #entries: Entry[] = [];
  /** The index of the first retained entry, or of the next entry if the log is empty. */
  firstIndex = 1;
  lastIndex = 0;
  /** The last index that the snapshot covers, or 0 without a snapshot. At least `firstIndex - 1`. */
  snapshotIndex = 0;
  snapshotTerm = 0;
  /** Increases on every truncation or reset. While it is unchanged, the tail of the log only grows. */
  revision = 0;

  get lastTerm(): number {
    return this.termAt(this.lastIndex) as number;
  }

  /**
   * Returns the term at `index`, or undefined if it is out of range. The snapshot's index (initially 0) is in range.
   */
  termAt(index: number): number | undefined {
    if (index === this.snapshotIndex) return this.snapshotTerm;
    return this.entryAt(index)?.term;
  }

  entryAt(index: number): Entry | undefined {
    // Out-of-bounds array reads are slow in JavaScript engines.
    if (index < this.firstIndex || index > this.lastIndex) return undefined;
    return this.#entries[index - this.firstIndex];
  }

  /** Returns up to `count` entries, starting at `index`. */
  entriesFrom(index: number, count: number): readonly Entry[] {
    const start = index - this.firstIndex;
    return this.#entries.slice(start, start + count);
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#entries.push(entry);
      this.lastIndex++;
    }
  }

  /** Removes the entries from `index` onward. */
  truncate(index: number): void {
    this.#entries.length = index - this.firstIndex;
    this.lastIndex = index - 1;
    this.revision++;
  }

  /** Records a snapshot at `index` and discards the entries that it covers, except for the last `tail`. */
  compact(index: number, term: number, tail: number): void {
    this.snapshotIndex = index;
    this.snapshotTerm = term;
    const before = index + 1 - tail;
    if (before <= this.firstIndex) return;
    this.#entries.splice(0, before - this.firstIndex);
    this.firstIndex = before;
  }

  /** Discards all entries, so that the log resumes after a snapshot at `index`. */
  reset(index: number, term: number): void {
    this.#entries = [];
    this.firstIndex = index + 1;
    this.lastIndex = index;
    this.snapshotIndex = index;
    this.snapshotTerm = term;
    this.revision++;
  }

  /**
   * Restores the snapshot position and the entries from disk. Returns false and discards the entries if they do not
   * continue the snapshot, which happens after a crash during snapshot installation.
   */
  restore(snapshotIndex: number, snapshotTerm: number, firstIndex: number, entries: readonly Entry[]): boolean {
    this.reset(snapshotIndex, snapshotTerm);
    const covered = entries[snapshotIndex - firstIndex];
    if (firstIndex !== snapshotIndex + 1 && covered?.term !== snapshotTerm) return false;
    this.firstIndex = firstIndex;
    this.lastIndex = firstIndex - 1;
    this.append(entries);
    return true;
  }

  /** Returns the first index above `floor` that has the same term as the entry at `index`. */
  firstOfTerm(index: number, floor: number): number {
    const term = this.termAt(index);
    while (index - 1 > floor && this.termAt(index - 1) === term) index--;
    return index;
  }

  /** Returns the last index up to `index` whose entry has this term, or undefined if there is none. */
  lastOfTerm(term: number, index: number): number | undefined {
    for (let i = Math.min(index, this.lastIndex); i >= this.firstIndex; i--) {
      const found = this.termAt(i) as number;
      if (found === term) return i;
      if (found < term) return undefined;
    }
    return undefined;
  }
}
