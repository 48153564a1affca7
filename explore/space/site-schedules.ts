/** Adds faults at I/O sites, and bursts of ops, to the spec of a run. */

import { burstMs } from '../../harness/generators/time.ts';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { type IoSite, type SiteVisit, triggerLeadNs } from '../../harness/recording/io-sites.ts';
import { withoutSharedBoot } from '../../harness/results/boot-plan.ts';
import { episodeFaultsOf } from '../../harness/schedule/episodes/episode-syntax.ts';
import { readTimedFault, type TimedFault, writeInjectedFault } from '../../harness/schedule/fault-syntax.ts';
import type { Fault, FaultName } from '../../harness/spec/fault.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { usesDiskModel } from '../../runtime/disk/node-disk.ts';
import type { Aim } from './site-aims.ts';

/** Pools of ten connections are common. */
const recurrences = 16;
const recurrenceMsMin = 500;

export const burstsOf = (spec: TestSpec): readonly number[] => specOptions(spec).burstAt ?? [];

export const withBursts = (spec: TestSpec, timesMs: readonly number[]): TestSpec =>
  withOptions(spec, { burstAt: [...burstsOf(spec), ...timesMs].map((ms) => ms / 1000).join(',') || undefined });

export const isCold = (spec: TestSpec): boolean => specOptions(spec).coldStart === true;

/** Almost all of the load comes after the last fault, so that the sites before it are those of the start. */
export const startedCold = (spec: TestSpec): TestSpec =>
  withBursts(
    withOptions(
      { ...withoutSharedBoot(spec), rate: 0.01 },
      { coldStart: true, warmUpMs: undefined, formationMs: undefined },
    ),
    [Math.floor(0.95 * spec.timeLimitMs)],
  );

export const canRecur = (spec: TestSpec): boolean =>
  spec.schedule === undefined && spec.timeLimitMs >= recurrences * recurrenceMsMin;

/** Each entry becomes due at a random time in the first half of its burst. */
export function withRecurringFault(
  random: Random,
  spec: TestSpec,
  site: IoSite,
  { lastsMs = 0, isPerReceiver }: Aim,
  [fault, inverse]: readonly [Fault, Fault],
): TestSpec {
  const periodMs = Math.floor(lastFaultNs(spec) / nsPerMs / (recurrences + 1));
  const timesMs = Array.from({ length: recurrences }, (_, i) => (i + 1) * periodMs);
  const entries = timesMs.flatMap((ms) => [
    { at: (ms + random.below(burstMs / 2)) * nsPerMs, fault, ...(!isPerReceiver && { trigger: `io:${site.name}` }) },
    { at: (ms + burstMs + lastsMs) * nsPerMs, fault: inverse },
  ]);
  return withEntries(withBursts(spec, timesMs), entries);
}

/** The last tenth of the load has no faults, so that ops can observe their effects. */
export const lastFaultNs = ({ timeLimitMs }: TestSpec): number => Math.floor(0.9 * timeLimitMs) * nsPerMs;

/** Raises the time limit, if necessary, so that faults may continue until `untilMs`. */
export const withFaultsUntil = (spec: TestSpec, untilMs: number): TestSpec => ({
  ...spec,
  timeLimitMs: untilMs * nsPerMs <= lastFaultNs(spec) ? spec.timeLimitMs : 1000 * Math.ceil(untilMs / 900),
});

export const entriesOf = (spec: TestSpec): readonly TimedFault[] =>
  (spec.schedule?.faults ?? []).map((text) => readTimedFault(text, nodeIdsOf(spec), spec.roles));

/** Includes the faults of episodes, whose times count from their own starts. */
export const allEntriesOf = (spec: TestSpec): readonly TimedFault[] => [...entriesOf(spec), ...episodeFaultsOf(spec)];

export const hasDiskFaults = (spec: TestSpec): boolean =>
  [...spec.nemesis, ...allEntriesOf(spec).map(({ fault }) => fault.f)].some((name) => usesDiskModel(name as FaultName));

export function withFault(
  spec: TestSpec,
  { name }: IoSite,
  { atNs, previousNs }: SiteVisit,
  [fault, inverse]: readonly [Fault, Fault],
  lastsMs = Number.POSITIVE_INFINITY,
): TestSpec {
  const entries = entriesOf(spec);
  // An entry stops waiting for its trigger when the next one is due.
  const earlier = entries.map(({ at }) => at).filter((at) => at <= atNs);
  const added = [
    { at: Math.max(0, atNs - triggerLeadNs, previousNs + 1, ...earlier), fault, trigger: `io:${name}` },
    { at: Math.min(atNs + lastsMs * nsPerMs, lastFaultNs(spec)), fault: inverse },
  ];
  return withEntries(spec, [...entries, ...added]);
}

function withEntries(spec: TestSpec, entries: readonly TimedFault[]): TestSpec {
  const texts = entries.toSorted((a, b) => a.at - b.at).map((each) => writeInjectedFault(each, nodeIdsOf(spec)));
  return withScheduleOf(spec, texts);
}

/** @param faults The entries of a schedule, in the order of their times. */
export const withScheduleOf = (spec: TestSpec, faults: readonly string[]): TestSpec => ({
  ...spec,
  schedule: {
    file: 'schedule.yaml',
    options: [],
    faults,
    ...(spec.schedule?.episodes && { episodes: spec.schedule.episodes }),
  },
});

/** A scenario's checks tolerate shorter delays anyway. */
const longDelayMs = 1000;

/** Whether a packet with a long delay may still be in flight after a scenario's heal, which could fail a correct service. */
export function delaysPastHeal(spec: TestSpec): boolean {
  const entries = spec.isScenario ? entriesOf(spec) : [];
  return entries.some(({ fault }, i) => {
    if (fault.f !== 'delay' || fault.timeMs < longDelayMs) return false;
    const end = entries.slice(i).find((each) => each.fault.f === 'restore-packets');
    return end === undefined || end.at / nsPerMs + fault.timeMs > spec.timeLimitMs;
  });
}
