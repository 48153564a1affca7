/** The result of replaying one file: a schedule, or a finding of a search. */

import type { Validity } from '../../checkers/checker.ts';
import type { Violation } from '../../explore/runs/violation.ts';
import type { RaceFinding } from '../../races/model/results.ts';
import type { ClusterExplanation } from '../../reports/cluster/cluster-facts.ts';
import type { ReplayedFailure } from '../../suite/model/results.ts';

/** The result of replaying one schedule file. */
interface ReplayedFinding {
  readonly file: string;
  /** False if the violation recurred. True if it did not, which does not prove that it is fixed. */
  readonly valid: Validity;
  readonly runs: number;
  /** The number of runs that showed the violation. Present only for runs in real time. */
  readonly hits?: number;
  readonly violation: Violation | null;
  /** The headline and the cluster's trace of that violation. Present only for servers. */
  readonly explanation?: ClusterExplanation;
  /** The command that reproduces the violation, or the original run if it did not recur. */
  readonly reproduce: string;
  /** The outcome in words. Present only for a finding of `races` or of a suite. */
  readonly reason?: string;
  /** The finding that its pair of requests has now, if any. */
  readonly race?: RaceFinding;
  /** The run in which a suite's test has failed again, if any. */
  readonly failure?: ReplayedFailure;
}

/** A schedule that cannot be run, for example because one of its options no longer exists. */
interface RefusedFinding {
  readonly file: string;
  readonly valid: 'unknown';
  readonly error: string;
}

export type ReplayedSchedule = ReplayedFinding | RefusedFinding;
