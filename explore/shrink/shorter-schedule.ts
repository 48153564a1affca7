/** Shrinks a schedule with explicit ops by dropping its end, its beginning, or its idle periods. */
import { secondsOf } from '../../harness/schedule/fault-syntax.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';

/** The timestamp at the start of every fault, op, and step. */
const timestampPattern = /^(?:at )?(\d+(?:\.\d+)?) ?s /;

/** The time that nodes get to elect a leader before the first remaining entry. */
const warmUpNs = 1e9;

/** Long enough for the ops of programs to finish, unless they wait for a timeout. */
const gapMaxNs = 0.25e9;

const timeOf = (text: string): number => Math.round(Number(timestampPattern.exec(text)?.[1]) * 1e9);

const withTime = (text: string, ns: number): string => text.replace(timestampPattern, `at ${secondsOf(ns)} s `);

/**
 * Returns shorter candidates. Dropping the end leaves the run unchanged up to the cut. Dropping the beginning gives a
 * different run, but a much cheaper one.
 */
export function shorterSchedules(spec: TestSpec): readonly TestSpec[] {
  const { schedule } = spec;
  if (schedule?.ops === undefined) return [];
  const { faults, ops, steps } = schedule;
  const times = [...faults, ...ops].map(timeOf).sort((a, b) => a - b);
  const timesAt = (shares: readonly number[]): readonly number[] => [
    ...new Set(shares.flatMap((share) => times[Math.floor(share * times.length)] ?? [])),
  ];
  const part = (kept: (texts: readonly string[]) => readonly string[]): TestSpec => ({
    ...spec,
    schedule: { ...schedule, faults: kept(faults), ops: kept(ops), ...(steps && { steps: kept(steps) }) },
  });
  const until = (ns: number): TestSpec => part((texts) => texts.filter((text) => timeOf(text) < ns));
  const from = (ns: number): TestSpec =>
    part((texts) =>
      texts.filter((text) => timeOf(text) >= ns).map((text) => withTime(text, timeOf(text) - ns + warmUpNs)),
    );
  // Steps refer to messages that earlier steps produced, so their beginning cannot be dropped.
  const beginnings = steps === undefined ? timesAt([3 / 4, 1 / 2, 1 / 4, 0]).filter((ns) => ns >= 2 * warmUpNs) : [];
  return [...withoutIdlePeriods(spec), ...timesAt([1 / 2, 3 / 4, 7 / 8]).map(until), ...beginnings.map(from)];
}

/**
 * Returns the candidate in which no op waits long for the previous one, if it differs. Idle programs still run their timers, so
 * it makes all later attempts cheaper. A schedule with faults has none, because its gaps are usually timeouts that must expire.
 */
function withoutIdlePeriods(spec: TestSpec): readonly TestSpec[] {
  const { schedule, simulator } = spec;
  if (simulator === undefined || schedule?.ops === undefined || schedule.faults.length > 0) return [];
  const times = [...new Set(schedule.ops.map(timeOf))].sort((a, b) => a - b);
  const earlierTimes = new Map<number, number>();
  let removedNs = 0;
  for (const [index, ns] of times.entries()) {
    removedNs += Math.max(0, ns - (times[index - 1] ?? ns) - gapMaxNs);
    earlierTimes.set(ns, ns - removedNs);
  }
  if (removedNs === 0) return [];
  const ops = schedule.ops.map((text) => withTime(text, earlierTimes.get(timeOf(text)) as number));
  return [{ ...spec, schedule: { ...schedule, ops } }];
}
