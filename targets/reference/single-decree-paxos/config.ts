/** Single-decree Paxos configuration. `correct` follows Lamport's paper, and each bug overrides part of it. */

import type { BugName } from './bugs.ts';

export interface SingleDecreeConfig {
  /** Inclusive bounds on how long a proposer waits for a quorum before it resends a request in the same ballot. */
  readonly repeatMinMs: number;
  readonly repeatMaxMs: number;
  /** Inclusive bounds on how long a preempted proposer waits before it tries a higher ballot. */
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /** The maximum backoff doubles with each preemption, up to this many times. */
  readonly backoffDoublingsMax: number;
  /** The interval at which pending requests are checked for timeouts. */
  readonly lookMs: number;
  /** The number of checks after which a request that cannot have taken effect fails as unavailable. */
  readonly unavailableAfterLooks: number;
  /** The number of checks after which a request is dropped. Its client has timed out by then. */
  readonly forgottenAfterLooks: number;
  readonly bug: BugName | null;
}

export const correct: SingleDecreeConfig = {
  repeatMinMs: 100,
  repeatMaxMs: 200,
  backoffMinMs: 10,
  backoffMaxMs: 60,
  backoffDoublingsMax: 4,
  lookMs: 250,
  unavailableAfterLooks: 4,
  forgottenAfterLooks: 40,
  bug: null,
};
