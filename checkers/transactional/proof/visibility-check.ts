/** Finds reads of a version that was overwritten by a transaction visible to the reader. */
import { int32Column } from '../../columns.ts';
import type { VisibilityGuarantee } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { NONE, type VersionOrders } from './version-orders.ts';
import { antiDependency, readFrom, type Step, timeStep, type Violation, writeDependency } from './violation.ts';

/**
 * Only stale reads need checking, because no other read's version was overwritten before its transaction. `position`
 * holds each transaction's index in the candidate order, and `before` its predecessor in its process.
 */
export class VisibilityCheck {
  /** The number of reads and writes visited. */
  work = 0;
  private readonly observed: Observed;
  private readonly before: Int32Array;
  private readonly seenBy: Int32Array;
  /** For each visible transaction, the step through which it became visible. */
  private readonly via: (Step | undefined)[] = [];
  private readonly wanted: Int32Array;
  private readonly latest: Int32Array;
  private stamp = 0;

  constructor(observed: Observed, before: Int32Array) {
    this.observed = observed;
    this.before = before;
    this.seenBy = int32Column(observed.length);
    this.wanted = int32Column(observed.keys);
    this.latest = int32Column(observed.keys);
  }

  /** `onViolation` returns whether to check further transactions. */
  findViolations(
    guarantee: VisibilityGuarantee,
    orders: VersionOrders,
    position: Int32Array,
    onViolation: (violation: Violation) => boolean,
  ): void {
    const { reader } = this.observed;
    const { stale } = orders;
    let wantsMore = true;
    const report = (violation: Violation): void => {
      wantsMore = onViolation(violation);
    };
    for (let i = 0; i < stale.length && wantsMore; ) {
      const t = reader[stale[i]!]!;
      const first = i;
      while (i < stale.length && reader[stale[i]!] === t) i++;
      this.checkTransaction(guarantee, orders, position, t, stale.slice(first, i), report);
    }
  }

  private checkTransaction(
    guarantee: VisibilityGuarantee,
    orders: VersionOrders,
    position: Int32Array,
    t: number,
    stale: readonly number[],
    onViolation: (violation: Violation) => void,
  ): void {
    const { observed, before, seenBy, via, wanted, latest } = this;
    const { writer, readKey, readOf, readOp, readStart, writeStart, writeKey, writeOp, writes } = observed;
    const { rank, previous, next } = orders;
    const stamp = ++this.stamp;
    seenBy[t] = stamp;
    // Transactions before the earliest overwriter cannot matter.
    let from = position[t]!;
    for (const r of stale) {
      const overwriter = writer[next[readOf[r]!]!]!;
      from = Math.min(from, position[overwriter]!);
      wanted[readKey[r]!] = stamp;
      latest[readKey[r]!] = NONE;
    }
    const queue: number[] = [];
    let expanded = 0;
    const makeVisible = (other: number, step: Step): void => {
      if (position[other]! < from || seenBy[other] === stamp) return;
      seenBy[other] = stamp;
      via[other] = step;
      this.work += readStart[other + 1]! - readStart[other]! + writeStart[other + 1]! - writeStart[other]!;
      for (let w = writeStart[other]!; w < writeStart[other + 1]!; w++) {
        const k = writeKey[w]!;
        if (wanted[k] === stamp && (latest[k] === NONE || rank[latest[k]!]! < rank[w]!)) latest[k] = w;
      }
      queue.push(other);
    };
    const visitWriterOf = (r: number, to: number): void => {
      const version = readOf[r]!;
      if (version < writes && writer[version] !== to) makeVisible(writer[version]!, readFrom(writer[version]!, to, r));
    };
    const visitPreviousWriter = (w: number, to: number): void => {
      const version = previous[w]!;
      if (version !== NONE) makeVisible(writer[version]!, writeDependency(writer[version]!, to, version, w));
    };
    const expand = (): void => {
      if (guarantee.reach === 'read') return;
      for (; expanded < queue.length; expanded++) {
        const other = queue[expanded]!;
        for (let r = readStart[other]!; r < readStart[other + 1]!; r++) visitWriterOf(r, other);
        if (guarantee.reach === 'through-writes') {
          for (let w = writeStart[other]!; w < writeStart[other + 1]!; w++) visitPreviousWriter(w, other);
        }
        if (guarantee.seesProcess && before[other] !== NONE)
          makeVisible(before[other]!, timeStep(before[other]!, other));
      }
    };
    let nextRead = readStart[t]!;
    let nextWrite = writeStart[t]!;
    const visitMicroOpsUntil = (until: number): void => {
      for (; nextRead < readStart[t + 1]! && readOp[nextRead]! < until; nextRead++) visitWriterOf(nextRead, t);
      for (; nextWrite < writeStart[t + 1]! && writeOp[nextWrite]! < until; nextWrite++) {
        if (guarantee.reach === 'through-writes') visitPreviousWriter(nextWrite, t);
        if (!guarantee.noConflict) continue;
        for (let w = nextWrite, other = previous[w]!; other !== NONE; other = previous[other]!) {
          if (position[writer[other]!]! < from) break;
          makeVisible(writer[other]!, writeDependency(writer[other]!, t, other, w));
        }
      }
      expand();
    };
    if (guarantee.seesProcess) {
      for (let other = before[t]!; other !== NONE && position[other]! >= from; other = before[other]!) {
        makeVisible(other, timeStep(other, t));
      }
    }
    if (!guarantee.isIncremental) visitMicroOpsUntil(Number.POSITIVE_INFINITY);
    for (const r of stale) {
      if (guarantee.isIncremental) visitMicroOpsUntil(readOp[r]!);
      const version = readOf[r]!;
      const later = latest[readKey[r]!]!;
      if (later === NONE || (version < writes && rank[later]! <= rank[version]!)) continue;
      const violation: Step[] = [antiDependency(t, writer[later]!, r, version, later)];
      for (let other = writer[later]!; other !== t; ) {
        const step = via[other]!;
        violation.push(step);
        other = step.to;
      }
      onViolation(violation);
    }
  }
}
