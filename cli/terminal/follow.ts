/** Shows on stderr how far a run is, while it goes on. */
import { OverwrittenReads } from '../../checkers/linearizable/overwritten-reads.ts';
import type { CountingJournal, Journal } from '../../harness/ports.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { displayText } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { type Progress, ProgressTracker, startProgress } from '../../reports/progress.ts';
import { isWatched } from './terminal.ts';

const lookEveryMs = 100;
/** Runs of the simulator are often over before the live view would be loaded: it is for those that last. */
const liveAfterMs = 500;

export interface Follower {
  /** The journal to give to the run: it passes everything on. */
  readonly journal: Journal;
  /** Takes the live view away. */
  stop(): Promise<void>;
}

export interface FollowOptions {
  /** Shows nothing. */
  readonly quiet?: boolean | undefined;
  /** Told of the first violation, as far as cheap checks see it. */
  readonly onViolation?: (() => void) | undefined;
}

/** Whose ops the cheap check understands: registers that hold nil at first. */
const watched: ReadonlySet<string> = new Set(['register']);

/** Live on a terminal; plain lines where stdout or stderr is no terminal, or CI is set. */
export function follow(journal: CountingJournal, spec: TestSpec, { quiet, onViolation }: FollowOptions): Follower {
  const stream = process.stderr;
  const interactive = isWatched();
  const tracker = new ProgressTracker(spec);
  const beganMs = performance.now();
  let starting: Promise<void> | undefined;
  let progress: Progress | undefined;
  const start = async (): Promise<void> => {
    progress = await startProgress({ stream, spec, interactive });
  };
  const reads = watched.has(spec.workload) ? new OverwrittenReads() : undefined;
  let isFound = false;
  const found = (sentence: string): void => {
    tracker.onViolation(sentence);
    if (isFound) return;
    isFound = true;
    if (!quiet && !interactive) stream.write(`violation: ${displayText(sentence)}\n`);
    onViolation?.();
  };
  if (!interactive && !quiet) starting = start();
  const timer = setInterval(() => {
    if (quiet) return;
    if (starting === undefined && performance.now() - beganMs >= liveAfterMs) starting = start();
    progress?.update(tracker.snapshot());
  }, lookEveryMs);
  return {
    journal: {
      record(op: Op): void {
        journal.record(op);
        tracker.onOp(op);
        const wrong = isFound ? undefined : reads?.onOp(op);
        if (wrong !== undefined) found(wrong);
      },
      log: (node, time, text) => journal.log(node, time, text),
      flush: () => journal.flush(),
      nodeChanged: (change) => tracker.onNode(change),
      invariantBroken: ({ node, breach, name, reason }) => found(`${breach ?? name} on ${node}: ${reason}`),
      digest: () => journal.digest(),
      messagesFromMs: journal.messagesFromMs,
    },
    async stop() {
      clearInterval(timer);
      await starting;
      progress?.stop();
    },
  };
}
