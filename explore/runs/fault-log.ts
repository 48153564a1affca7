import type { Settle } from '../../harness/generators/settling.ts';
import type { TimedFault } from '../../harness/schedule/fault-syntax.ts';
import { type CallHit, isFaultOp } from '../../harness/spec/fault.ts';
import type { Op } from '../../history/op.ts';

/** The ops of the nemesis in one run. */
export interface FaultLog {
  /** The faults, with the nodes that they hit. Each appears at its start and at its completion. */
  readonly injected: TimedFault[];
  /** The system calls at which a thread stalled or got an error. */
  readonly callHits: CallHit[];
  /** The time at which each episode and its check had ended. */
  readonly episodeEndsNs: number[];
  /** The times at which a client invoked the first op after a fault. */
  readonly nextOpsNs: number[];
}

export const emptyFaultLog = (): FaultLog => ({ injected: [], callHits: [], episodeEndsNs: [], nextOpsNs: [] });

export function addToFaultLog({ injected, callHits, episodeEndsNs, nextOpsNs }: FaultLog, op: Op): void {
  if (isFaultOp(op)) {
    injected.push({ at: op.time, fault: op.value });
    if (op.value.f === 'restore-calls') callHits.push(...(op.value.hits ?? []));
  } else if (op.process === 'nemesis' && op.f === 'settle') {
    const { episode } = op.value as unknown as Settle;
    if (episode !== undefined) episodeEndsNs[episode - 1] = op.time;
  } else if (op.type === 'invoke' && (injected.at(-1)?.at ?? -1) > (nextOpsNs.at(-1) ?? -1)) {
    nextOpsNs.push(op.time);
  }
}
