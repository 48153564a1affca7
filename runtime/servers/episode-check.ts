/** The check at the end of an episode. It runs in silence, so that no later write can repair a replica first. */

import { setTimeout as sleep } from 'node:timers/promises';
import { differingDigests } from '../../checkers/properties/convergence.ts';
import type { Settle } from '../../harness/generators/settling.ts';
import type { Execution } from '../../harness/results/execution.ts';
import { plural } from '../../history/display.ts';

const pausesMs = { first: 20, max: 320 };

export interface CheckedSystem {
  readonly hasSettled: (() => Promise<boolean>) | undefined;
  compare(): Promise<Partial<Execution>>;
  isOver(): boolean;
}

export interface EpisodeCheck {
  readonly outcome: Settle['outcome'];
  /** The result of the comparison, if there was one. */
  readonly comparison?: Partial<Execution>;
}

/** A system that does not settle has no violation, because a replica may only be waiting for the next write. */
export async function checkEpisode(system: CheckedSystem, withinMs: number): Promise<EpisodeCheck> {
  const { hasSettled, compare, isOver } = system;
  // Digests need to be comparable only once the system has settled.
  if (hasSettled === undefined) return { outcome: undefined };
  const endMs = performance.now() + withinMs;
  let pauseMs = pausesMs.first;
  while (!(await hasSettled())) {
    if (performance.now() >= endMs || isOver()) return { outcome: 'unsettled' };
    await sleep(pauseMs);
    pauseMs = Math.min(pausesMs.max, 2 * pauseMs);
  }
  const comparison = await compare();
  const hasDiverged = comparison.hasSettledApart || differingDigests(comparison.digests ?? []) !== undefined;
  return { outcome: hasDiverged ? 'diverged' : 'settled', comparison };
}

/** Whether a target with digests and several running replicas has returned fewer than two. */
const hasFailed = ({ digests = [], withoutDigest = {} }: Partial<Execution>): boolean =>
  digests.length < 2 && Object.values(withoutDigest).some((reason) => reason === 'failed' || reason === 'omitted');

/** Returns a warning if some checks could not compare the replicas. */
export function describeFailedChecks(checks: readonly EpisodeCheck[]): readonly string[] {
  const failed = checks.flatMap(({ comparison }) => (comparison && hasFailed(comparison) ? comparison : []));
  if (failed.length === 0) return [];
  const count = `${failed.length} of ${plural(checks.length, 'check')} after an episode compared no replicas.`;
  return [[count, ...(failed[0]!.remarks ?? [])].join(' ')];
}
