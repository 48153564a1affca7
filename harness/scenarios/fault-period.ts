import type { Op } from '../../history/op.ts';

/**
 * Follows a history to find the period in which the nemeses inject faults. It begins again at the end of a scenario's
 * `prepare`, and the times of a schedule count from there.
 */
export class FaultPeriod {
  /** Nanoseconds since the run began. */
  startNs = 0;
  /** Undefined while the period lasts. */
  endNs: number | undefined;
  followsPrepare = false;

  static of(ops: Iterable<Op>): FaultPeriod {
    const period = new FaultPeriod();
    for (const op of ops) period.record(op);
    return period;
  }

  /** Returns whether the period begins again with this op. */
  record({ process, f, value, time }: Op): boolean {
    if (process !== 'nemesis' || f !== 'phase') return false;
    if (value === 'prepare') this.followsPrepare = true;
    if (value !== 'faults') this.endNs ??= time;
    if (value !== 'faults' || !this.followsPrepare) return false;
    this.startNs = time;
    this.endNs = undefined;
    return true;
  }
}
