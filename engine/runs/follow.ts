/** Observes a run while it is in progress, for progress events and for `failFast`. */
import { StaleReadDetector } from '../../checkers/linearizable/stale-reads.ts';
import type { Journal } from '../../harness/ports.ts';
import { pauseBetweenRoundsMs } from '../../harness/recovery-phases.ts';
import type { Test } from '../../harness/resolved-test.ts';
import type { Op } from '../../history/op.ts';
import { ProgressTracker } from '../../reports/terminal/progress.ts';
import type { ProgressEvent } from '../progress.ts';

const snapshotEveryMs = 100;

export interface Follower {
  /** The journal to give to the run. It forwards everything to the original one. */
  readonly journal: Journal;
  stop(): void;
}

/**
 * Emits `load` and `runtime` events, and one `violation` event when an invariant or the online register check first
 * fails.
 */
export function follow(journal: Journal, { spec, system }: Test, emit: (event: ProgressEvent) => void): Follower {
  const tracker = new ProgressTracker(spec, pauseBetweenRoundsMs(spec, system));
  const beganMs = performance.now();
  // The online check supports only registers that start as nil.
  const staleReadDetector = spec.workload === 'register' ? new StaleReadDetector() : undefined;
  let hasViolation = false;
  const reportViolation = (reason: string): void => {
    tracker.onViolation(reason);
    if (!hasViolation) emit({ type: 'violation', reason });
    hasViolation = true;
  };
  const timer = setInterval(
    () => emit({ type: 'load', snapshot: tracker.snapshot(performance.now() - beganMs) }),
    snapshotEveryMs,
  );
  return {
    journal: {
      record(op: Op): void {
        journal.record(op);
        tracker.onOp(op);
        const reason = hasViolation ? undefined : staleReadDetector?.onOp(op);
        if (reason !== undefined) reportViolation(reason);
      },
      log: (node, time, text) => journal.log(node, time, text),
      flush: () => journal.flush(),
      announce(words, isPending) {
        const message = words.trimEnd();
        if (isPending !== undefined) tracker.onWait(message, isPending);
        emit({ type: 'runtime', message });
      },
      nodeChanged: (change) => tracker.onNode(change),
      invariantBroken: ({ node, violationTitle, name, reason }) =>
        reportViolation(`${violationTitle ?? name} on ${node}: ${reason}`),
      ...(journal.digest === undefined ? {} : { digest: () => journal.digest!() }),
      messagesFromMs: journal.messagesFromMs,
    },
    stop: () => clearInterval(timer),
  };
}
