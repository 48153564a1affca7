/** Three-phase commit configuration. `correct` holds the defaults, and each bug overrides some of them. */

import type { BugName } from './bugs.ts';

/**
 * The protocol assumes that a site which does not respond in time has failed. In the simulator, a message takes up to
 * 30 ms and a sync up to 60 ms. A message may wait for both the sync in progress and its own, so a round trip takes at
 * most 300 ms, including the sender's syncs.
 */
export interface ThreePhaseConfig {
  /** The interval at which a node checks its open transactions. The `...Ticks` fields count these intervals. */
  readonly tickMs: number;
  /** How long a coordinator waits for a response before it presumes that the site has failed. */
  readonly answerTicks: number;
  /**
   * How long a site waits for the coordinator before it takes over. Must exceed `answerTicks` plus one message delay.
   */
  readonly silenceTicks: number;
  /** Replaces `silenceTicks` after a takeover, because the new coordinator needs two rounds of responses. */
  readonly terminationTicks: number;
  /** The interval at which a recovering site asks for the decision. */
  readonly inquireTicks: number;
  /** The minimum number of log records between checkpoints. It rises to the number of remembered decisions. */
  readonly checkpointRecords: number;
  /** The number of decisions to remember. More are kept if another site may still ask for them. */
  readonly decidedMax: number;
  /** The maximum number of decisions that are forgotten in one batch. */
  readonly forgetAtOnce: number;
  readonly bug: BugName | null;
}

export const correct: ThreePhaseConfig = {
  tickMs: 50,
  answerTicks: 8,
  silenceTicks: 16,
  terminationTicks: 26,
  inquireTicks: 6,
  checkpointRecords: 1000,
  decidedMax: 100_000,
  forgetAtOnce: 1000,
  bug: null,
};
