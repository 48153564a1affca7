/**
 * A trial resumes from a checkpoint, so that it need not boot the application and repeat the test's earlier requests. The first
 * checkpoint is before the test. This file lists the later points at which a trial may have one, in the order in which it passes them.
 *
 * A trial resumes from the latest of its points that already has a checkpoint, and makes a new one at its last point.
 */

import type { Position } from '../../application/http/http-messages.ts';
import { isWarm, warmPosition } from './harvest/case-positions.ts';
import type { Experiment, Trial } from './trial.ts';

export interface TrialCheckpoint {
  readonly name: string;
  /** Whether so many trials pass it that it is also made on the way to a later one. */
  readonly isCommon: boolean;
}

/** The number of requests that may write between two common checkpoints of a long test. */
const requestsPerCommonCheckpoint = 50;

/** Names the point just before a request of the test. */
export const beforeRequest = (position: Position): string => String(position);

/** Names the point after an experiment has sent so many of the requests that its second one needs. */
export const afterSetUp = ({ position, setUp }: Experiment, count: number): string =>
  [position, ...setUp.slice(0, count).map((replay) => replay.position)].join(' ');

function earlierPointsOf([unsafe, safe]: Position): readonly TrialCheckpoint[] {
  return Array.from({ length: safe === 0 ? unsafe - 1 : unsafe }, (_, index) => ({
    name: beforeRequest([index + 1, 0]),
    isCommon: (index + 1) % requestsPerCommonCheckpoint === 0,
  }));
}

export function checkpointsOf({ experiment, source }: Trial): readonly TrialCheckpoint[] {
  if (experiment === undefined) return [];
  const { position, setUp, isRare, jobs } = experiment;
  const own = { name: beforeRequest(position), isCommon: false };
  const ofSetUp =
    isRare || jobs ? [] : setUp.map((_, index) => ({ name: afterSetUp(experiment, index + 1), isCommon: false }));
  if (source.kind !== 'harvest') return [...earlierPointsOf(position), own, ...ofSetUp];
  const warm = isWarm(experiment) ? [{ name: beforeRequest(warmPosition), isCommon: true }] : [];
  // A case is quickly loaded, so its own checkpoint pays only if many runs use it.
  return isRare ? warm : [...warm, own, ...ofSetUp];
}
