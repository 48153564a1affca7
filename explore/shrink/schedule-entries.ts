/** Presents the timed faults of a schedule and the entries of its episodes as one list, which shrinking and experiments edit. */

import {
  type EpisodeEntry,
  type FaultEntry,
  readEpisodeEntry,
  writeEpisodeEntry,
} from '../../harness/schedule/episodes/episode-syntax.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { entriesOf, hasDiskFaults } from '../space/site-schedules.ts';

export interface Listed<Entry = EpisodeEntry> {
  /** Its index in the whole list, which begins with the timed faults. */
  readonly position: number;
  /** The number of its episode, from 1. It is 0 for a timed fault. Times are comparable only within one episode. */
  readonly episode: number;
  readonly text: string;
  readonly entry: Entry;
}

export function listEntries(spec: TestSpec): readonly Listed[] {
  const { faults = [], episodes = [] } = spec.schedule ?? {};
  const timed = entriesOf(spec);
  return [faults, ...episodes]
    .flatMap((texts, episode) => texts.map((text) => ({ episode, text })))
    .map((each, position) => ({ ...each, position, entry: timed[position] ?? readEpisodeEntry(each.text, spec) }));
}

export const listFaults = (spec: TestSpec): readonly Listed<FaultEntry>[] =>
  listEntries(spec).filter((each): each is Listed<FaultEntry> => 'fault' in each.entry);

/** Replaces each entry with the result of `change`, or removes it if that is undefined. Episodes may become empty. */
export function withChangedEntries(spec: TestSpec, change: (listed: Listed) => EpisodeEntry | undefined): TestSpec {
  const schedule = spec.schedule!;
  const faults: string[] = [];
  const episodes = schedule.episodes?.map((): string[] => []);
  for (const listed of listEntries(spec)) {
    const entry = change(listed);
    const texts = episodes?.[listed.episode - 1] ?? faults;
    if (entry !== undefined) texts.push(entry === listed.entry ? listed.text : writeEpisodeEntry(entry, spec));
  }
  return { ...spec, schedule: { ...schedule, faults, ...(episodes && { episodes }) } };
}

export const withEntry = (spec: TestSpec, position: number, entry: EpisodeEntry | undefined): TestSpec =>
  withChangedEntries(spec, (each) => (each.position === position ? entry : each.entry));

/** Delays the entries that follow one in its episode, or among the timed faults, and the final heal. */
export function withDelayAfter(spec: TestSpec, { position, episode }: Listed, delayMs: number): TestSpec {
  return withChangedEntries({ ...spec, timeLimitMs: spec.timeLimitMs + delayMs }, (each) =>
    each.episode === episode && each.position > position
      ? { ...each.entry, at: each.entry.at + delayMs * nsPerMs }
      : each.entry,
  );
}

/** The disk model changes the timing and the I/O sites, so a spec that has lost its last disk fault gets a harmless one. */
export function withDiskModelOf(original: TestSpec, changed: TestSpec): TestSpec {
  if (!hasDiskFaults(original) || hasDiskFaults(changed)) return changed;
  const schedule = changed.schedule!;
  return { ...changed, schedule: { ...schedule, faults: ['at 0 s restore-disks', ...schedule.faults] } };
}
