/**
 * Time limits for recovery and final reads in real time. They depend on what the run did, because neither TCP backoff
 * nor the size of the data is a fault of the system. The run and the recovery checker share this calculation.
 */
import type { Op } from '../../history/op.ts';
import { faultDescriptors, faultsWhere, inverseOf } from '../../node-contract/fault.ts';

/** The load of a run, at the start of the recovery phase. */
export interface PastLoad {
  /** Nanoseconds since the run began. */
  readonly time: number;
  /** Number of history lines so far. */
  readonly index: number;
  /** Both lines of every nemesis op, in order. */
  readonly faults: readonly (Pick<Op, 'f' | 'time' | 'error'> & Partial<Pick<Op, 'value'>>)[];
}

export interface RecoveryRules {
  /** The target's configured limit. */
  readonly recoveryMs: number;
  readonly opTimeoutMs: number;
  /** Whether nodes may keep TCP connections open through a partition. */
  readonly hasTcpBackoff: boolean;
}

export interface RecoveryLimits {
  /** The longest time that TCP may still wait before it retransmits. */
  readonly backoffMs: number;
  /** Deadline for ordinary probes, including `backoffMs`, and the time for which delayed messages are still in flight. */
  readonly recoveryMs: number;
  /** Deadline for scans and for convergence, which take longer with more data. */
  readonly scanRecoveryMs: number;
  readonly probeTimeoutMs: number;
  /** Timeout of one scan or final read. */
  readonly scanTimeoutMs: number;
}

/** A short op timeout suits the load, but would make a busy system look unavailable afterwards. */
const probeTimeoutMsMin = 5000;
const scanMsPerOp = 1;
const scanTimeoutMsMax = 600_000;

export function recoveryLimits(rules: RecoveryRules, load: PastLoad): RecoveryLimits {
  const backoffMs = rules.hasTcpBackoff ? tcpBackoffMs(load) : 0;
  const recoveryMs = rules.recoveryMs + backoffMs + remainingDelayMs(load);
  const probeTimeoutMs = Math.max(rules.opTimeoutMs, probeTimeoutMsMin);
  const ops = Math.floor(load.index / 2);
  const scanTimeoutMs = Math.max(probeTimeoutMs, Math.min(ops * scanMsPerOp, scanTimeoutMsMax));
  // Twice, because a scan that was sent just before the system recovered may have to time out first.
  const scanRecoveryMs = recoveryMs + 2 * (scanTimeoutMs - probeTimeoutMs);
  return { backoffMs, recoveryMs, scanRecoveryMs, probeTimeoutMs, scanTimeoutMs };
}

/** A shorter delay fits into any time limit. */
const longDelayMsMin = 1000;

/** The end of a delay does not speed up the messages in flight, and later ones cannot overtake them. */
function remainingDelayMs({ faults, time }: PastLoad): number {
  let longestMs = 0;
  let deliveredByMs = 0;
  for (const { f, value, time: lineNs } of faults) {
    if (faultDescriptors.get(f)?.family === 'packet')
      longestMs = Math.max(longestMs, (value as { readonly timeMs?: number } | undefined)?.timeMs ?? 0);
    if (f !== 'restore-packets') continue;
    if (longestMs >= longDelayMsMin) deliveredByMs = Math.max(deliveredByMs, lineNs / 1e6 + longestMs);
    longestMs = 0;
  }
  return Math.max(0, Math.round(deliveredByMs - time / 1e6));
}

/** Linux's TCP_TIMEOUT_INIT and TCP_RTO_MAX. */
const retransmissionMs = { first: 1000, max: 120_000 };

/** Returns the fault that ends `f`, if `f` drops packets. */
function inverseIfDropping(f: string): string | undefined {
  const [dropping] = faultsWhere(({ needs }) => needs.includes('packet-filter')).filter((name) => name === f);
  return dropping && inverseOf(dropping);
}

/**
 * TCP doubles its retransmission timeout after each loss (RFC 6298, section 5.5), so a link that was blocked for some
 * time may stay silent for as long again. A heal resets the timeout only if it lasts until the next retransmission, so
 * partitions with short gaps count as one.
 */
function tcpBackoffMs({ faults, time }: PastLoad): number {
  const pendingInverses = new Set<string>();
  let blockedSinceMs = 0;
  let retransmittedByMs = Number.NEGATIVE_INFINITY;
  faults.forEach(({ f, time: lineNs }, line) => {
    const nowMs = lineNs / 1e6;
    const inverse = inverseIfDropping(f);
    const isCompletion = line % 2 === 1;
    if (inverse !== undefined) {
      if (pendingInverses.size === 0 && nowMs > retransmittedByMs) blockedSinceMs = nowMs;
      pendingInverses.add(inverse);
    } else if (isCompletion && pendingInverses.delete(f)) {
      retransmittedByMs = nowMs + Math.min(nowMs - blockedSinceMs + retransmissionMs.first, retransmissionMs.max);
    }
  });
  return Math.max(0, Math.round(retransmittedByMs - time / 1e6));
}
