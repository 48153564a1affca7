import type { TestSpec } from '../../../harness/spec/spec.ts';
import type { Random } from '../../../harness/support/random.ts';
import type { PlaceCatalog } from '../../corpus/place-catalog.ts';
import type { SiteCatalog } from '../../corpus/site-catalog.ts';

/** The system on which the episodes of a run take place. */
export interface EpisodeStage {
  readonly spec: TestSpec;
  /** The nodes that may get faults, as a schedule names them. */
  readonly nodes: readonly string[];
  /** Those of them that run the same program, and among which a leader is elected. */
  readonly peers: readonly string[];
  /** A time that outlasts a failover. */
  readonly phaseMs: number;
  /** The usual time in which an op is served. */
  readonly latencyMs: number;
  readonly catalog: SiteCatalog;
  readonly places: PlaceCatalog;
  /** The kinds of op that the workload is known to send. */
  readonly opNames: readonly string[];
  readonly hasLeader: boolean;
  readonly hasDiskModel: boolean;
  readonly hasChecks: boolean;
}

const logSteps = 1000;

/** Returns an integer for which each order of magnitude is equally likely. */
export const logUniform = (random: Random, min: number, max: number): number =>
  Math.round(min * (Math.max(min, max) / min) ** (random.below(logSteps) / logSteps));
