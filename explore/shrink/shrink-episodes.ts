/**
 * Removes whole episodes, and some of their entries. Dropping the last episodes leaves the others exactly as they were. Any other
 * change gives another run, in which a rare violation needs many seeds to recur.
 */

import { type EpisodeEntry, episodesOf, withEpisodes } from '../../harness/schedule/episodes/episode-syntax.ts';
import { beginsFault, type FaultName, inverses } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Finding } from '../runs/job.ts';
import { listEntries, withChangedEntries, withDiskModelOf } from './schedule-entries.ts';

/** Returns the first of the specs that has the violation with one of this many seeds. Finds nothing once the time is up. */
export type FirstFailure = (specs: readonly TestSpec[], seeds: number) => Promise<Finding | undefined>;

/** A single episode is cheap to run, and is the best result. */
const seedsForLastEpisode = 24;

const sliced = (spec: TestSpec, from: number, to?: number): TestSpec =>
  withDiskModelOf(spec, withEpisodes(spec, episodesOf(spec).slice(from, to)));

/** An episode may need the data that an earlier one has left, or reveal the damage that it has done. */
export async function fewestEpisodes(finding: Finding, firstFailure: FirstFailure): Promise<Finding> {
  const prefix = await shortestPrefix(finding, firstFailure);
  for (let count = 1; count < episodesOf(prefix.spec).length; count *= 2) {
    const found = await firstFailure([sliced(prefix.spec, -count)], Math.ceil(seedsForLastEpisode / count));
    if (found !== undefined) return shortestPrefix(found, firstFailure);
  }
  return prefix;
}

async function shortestPrefix(finding: Finding, firstFailure: FirstFailure): Promise<Finding> {
  let [shortest, passing, failing] = [finding, 0, episodesOf(finding.spec).length];
  while (failing - passing > 1) {
    const count = (passing + failing) >> 1;
    const found = await firstFailure([sliced(finding.spec, 0, count)], 1);
    if (found === undefined) passing = count;
    else [shortest, failing] = [found, count];
  }
  return shortest;
}

const isAction = (entry: EpisodeEntry): boolean => 'burst' in entry || ('fault' in entry && beginsFault(entry.fault.f));

/** Returns the positions of the episodes' bursts and faults. An inverse stays with its fault, because a check would wait in vain. */
export const actionsOf = (spec: TestSpec): readonly number[] =>
  listEntries(spec).flatMap(({ episode, entry, position }) => (episode > 0 && isAction(entry) ? position : []));

/** Keeps only these actions. It also removes the inverses that have nothing left to undo, and the episodes that only end. */
export function withActions(spec: TestSpec, positions: readonly number[]): TestSpec {
  const [timed, active] = [new Set<FaultName>(), new Set<FaultName>()];
  const rest = withChangedEntries(spec, ({ episode, position, entry }) => {
    if (episode > 0 && isAction(entry) && !positions.includes(position)) return undefined;
    if (!('fault' in entry)) return entry;
    const { fault } = entry;
    if (episode === 0 || beginsFault(fault.f)) {
      (episode === 0 ? timed : active).add(fault.f);
      return entry;
    }
    const undone = inverses[fault.f]!.filter((f) => timed.has(f) || active.has(f));
    const undoesAll = 'nodes' in fault ? fault.nodes.includes('all') : !('node' in fault);
    if (undoesAll) for (const f of undone) active.delete(f);
    return undone.length > 0 ? entry : undefined;
  });
  const episodes = episodesOf(rest).filter((entries) => entries.some((entry) => !('end' in entry)));
  // Without any episode, the run would have a steady load.
  return withDiskModelOf(spec, withEpisodes(rest, episodes.length > 0 ? episodes : [[{ at: 0, end: 'end' }]]));
}
