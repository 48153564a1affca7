/** Presents the timed faults of a schedule and the entries of its episodes as one list, which shrinking and experiments edit. */

import {
  type EpisodeEntry,
  episodesOf,
  type FaultEntry,
  readEpisodeEntry,
  withEpisodes,
  writeEpisodeEntry,
} from '../../harness/schedule/episodes/episode-syntax.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { hasDiskFaults } from '../space/site-schedules.ts';

export interface Listed<Entry = EpisodeEntry> {
  /** Its index in the whole list, which begins with the timed faults. */
  readonly position: number;
  /** The number of its episode, from 1. It is 0 for a timed fault. Times are comparable only within one episode. */
  readonly episode: number;
  readonly text: string;
  readonly entry: Entry;
}

type Placed = Omit<Listed, 'entry'>;

export function placedTextsOf({ schedule }: TestSpec): readonly Placed[] {
  const { faults = [], episodes = [] } = schedule ?? {};
  return [faults, ...episodes]
    .flatMap((texts, episode) => texts.map((text) => ({ episode, text })))
    .map((each, position) => ({ ...each, position }));
}

export const parsed = (placed: Placed, spec: TestSpec): Listed => ({
  ...placed,
  entry: readEpisodeEntry(placed.text, spec),
});

export const listEntries = (spec: TestSpec): readonly Listed[] => placedTextsOf(spec).map((each) => parsed(each, spec));

export const listFaults = (spec: TestSpec): readonly Listed<FaultEntry>[] =>
  listEntries(spec).filter((each): each is Listed<FaultEntry> => 'fault' in each.entry);

function withChangedTexts(spec: TestSpec, change: (placed: Placed) => string | undefined): TestSpec {
  const schedule = spec.schedule!;
  const faults: string[] = [];
  const episodes = schedule.episodes?.map((): string[] => []);
  for (const placed of placedTextsOf(spec)) {
    const text = change(placed);
    if (text !== undefined) (episodes?.[placed.episode - 1] ?? faults).push(text);
  }
  return { ...spec, schedule: { ...schedule, faults, ...(episodes && { episodes }) } };
}

/** Replaces each entry with the result of `change`, or removes it if that is undefined. Episodes may become empty. */
export const withChangedEntries = (spec: TestSpec, change: (listed: Listed) => EpisodeEntry | undefined): TestSpec =>
  withChangedTexts(spec, (placed) => {
    const listed = parsed(placed, spec);
    const entry = change(listed);
    return entry === listed.entry ? listed.text : entry && writeEpisodeEntry(entry, spec);
  });

export const withEntry = (spec: TestSpec, position: number, entry: EpisodeEntry | undefined): TestSpec =>
  withChangedTexts(spec, (each) => (each.position === position ? entry && writeEpisodeEntry(entry, spec) : each.text));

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
  const fault = { f: 'restore-disks' } as const;
  const episodes = episodesOf(changed);
  const last = episodes.at(-1);
  if (last === undefined) {
    const faults = [writeEpisodeEntry({ at: 0, fault }, changed), ...changed.schedule!.faults];
    return { ...changed, schedule: { ...changed.schedule!, faults } };
  }
  // Any fault stops the clock of an episode for a moment, so this one follows all others.
  const index = last.filter((entry) => !('end' in entry)).length;
  return withEpisodes(changed, episodes.with(-1, last.toSpliced(index, 0, { at: last.at(-1)?.at ?? 0, fault })));
}

/** Returns the spec without that harmless fault, if it needs the disk model for no other. */
export function withoutDiskModel(spec: TestSpec): readonly TestSpec[] {
  const rest = withChangedEntries(spec, ({ entry }) =>
    'fault' in entry && entry.fault.f === 'restore-disks' ? undefined : entry,
  );
  return hasDiskFaults(spec) && !hasDiskFaults(rest) ? [rest] : [];
}
