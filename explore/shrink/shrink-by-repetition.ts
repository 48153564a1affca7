/**
 * Shrinks a run in real time, where a violation recurs only with some probability. A smaller test replaces the current one
 * if it shows the violation twice in a row, or three times in four runs. The final hit rate comes from fresh runs, because
 * the runs that selected a test overestimate it.
 */

import { deltaDebugging } from '../../checkers/delta-debugging.ts';
import { beginsFault, type FaultName, inverses } from '../../harness/fault.ts';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { readTimedFault, secondsOf } from '../../harness/schedule/fault-syntax.ts';
import { defaultNemesisIntervalMs, nodeIdsOf, type ScheduleSpec, type TestSpec } from '../../harness/spec.ts';
import { nsPerMs, nsPerS } from '../../history/time-units.ts';
import type { Finding } from '../search/job.ts';

/** How often a violation recurred when its test was repeated. */
export interface HitRate {
  readonly hits: number;
  readonly runs: number;
}

export interface Repeater {
  /** Runs a test up to `runs` times, as far as time permits. Each run gives the wanted violation or undefined. */
  repeat(spec: TestSpec, runs: number): Promise<readonly (Finding | undefined)[]>;
  /** Whether there is time for this many more runs. */
  hasTimeFor(runs: number): boolean;
}

export interface RepetitionResult {
  readonly spec: TestSpec;
  /** The latest run of `spec` that had the violation. */
  readonly hit: Finding | undefined;
  readonly hitRate: HitRate;
  /** Whether every smaller test was tried. */
  readonly isSmallest: boolean;
}

/** The number of runs behind a hit rate. */
export const hitRateRuns = 5;

/** @param spec a test with a schedule and no nemeses */
export async function shrinkByRepetition(spec: TestSpec, repeater: Repeater): Promise<RepetitionResult> {
  const accepted: Pick<RepetitionResult, 'spec' | 'hit'>[] = [{ spec, hit: undefined }];
  const tried = new Set<string>();
  let candidates = candidatesOf(spec);
  const next = () => candidates.find(({ name }) => !tried.has(name));
  for (let candidate = next(); candidate && repeater.hasTimeFor(2 + hitRateRuns); candidate = next()) {
    const hit = await reliableHit(candidate.spec, repeater);
    if (hit === undefined) tried.add(candidate.name);
    else {
      accepted.push({ spec: candidate.spec, hit });
      candidates = candidatesOf(candidate.spec);
    }
  }
  const isSmallest = next() === undefined;
  for (;;) {
    const smallest = accepted.pop()!;
    const runs = await repeater.repeat(smallest.spec, hitRateRuns);
    const hits = runs.filter((each) => each !== undefined);
    // A test that was accepted by luck gives way to the previous one.
    if (2 * hits.length >= runs.length || accepted.length === 0 || !repeater.hasTimeFor(hitRateRuns)) {
      const hitRate = { hits: hits.length, runs: runs.length };
      return { spec: smallest.spec, hit: hits.at(-1) ?? smallest.hit, hitRate, isSmallest };
    }
  }
}

async function reliableHit(spec: TestSpec, { repeat }: Repeater): Promise<Finding | undefined> {
  const first = (await repeat(spec, 2)).filter((each) => each !== undefined);
  if (first.length !== 1) return first[1];
  const [third] = await repeat(spec, 1);
  return third && (await repeat(spec, 1))[0];
}

interface Candidate {
  /** A candidate is skipped if one of the same name has failed. */
  readonly name: string;
  readonly spec: TestSpec;
}

interface Entry {
  readonly at: number;
  readonly f: FaultName;
  /** The entry without its time. */
  readonly text: string;
}

/** The load before the first fault and after the last entry. */
const marginNs = 2 * nsPerS;

/** Returns smaller tests, those that save the most first. */
export function candidatesOf(spec: TestSpec): readonly Candidate[] {
  const entries = entriesOf(spec);
  const faults = entries.filter(({ f }) => beginsFault(f));
  const all = faults.length === 0 ? [] : [{ name: 'no faults', spec: withFaults(spec, entries, []) }];
  const [halves = [], ...finer] = withoutChunks(faults).map((lists) =>
    lists.map((kept, i) => ({
      name: `${faults.length} faults without part ${i} of ${lists.length}`,
      spec: withFaults(spec, entries, kept),
    })),
  );
  const onExt4 = specOptions(spec).diskModel
    ? [{ name: 'ext4', spec: withOptions(spec, { diskModel: undefined }) }]
    : [];
  if (spec.schedule?.ops !== undefined || spec.schedule?.addedOps !== undefined) {
    return [onExt4, all, halves, ...finer].flat();
  }
  const shorter =
    faults.length === 0
      ? withLimit(spec, Math.max(marginNs, (spec.timeLimitMs * nsPerMs) / 2))
      : trimmed(spec, entries);
  // Some workloads need an even number of clients on each node.
  const concurrency = Math.max(1, Math.floor(spec.concurrency / (4 * spec.nodes))) * 2 * spec.nodes;
  return [
    ...onExt4,
    ...all,
    ...halves,
    ...(shorter.timeLimitMs <= 0.8 * spec.timeLimitMs ? [{ name: 'less time', spec: shorter }] : []),
    ...(concurrency < spec.concurrency ? [{ name: 'fewer clients', spec: { ...spec, concurrency } }] : []),
    ...finer.flat(),
  ];
}

/** Returns the candidates of delta debugging if none succeeds, grouped by the size of a chunk. Later faults go first. */
function withoutChunks(faults: readonly Entry[]): readonly (readonly Entry[][])[] {
  if (faults.length < 2) return [];
  const groups: (readonly Entry[][])[] = [];
  const search = deltaDebugging(faults.toReversed(), faults.length);
  for (let step = search.next(); !step.done; step = search.next(-1)) groups.push(step.value.lists);
  return groups;
}

const entriesOf = (spec: TestSpec): readonly Entry[] =>
  (spec.schedule?.faults ?? [])
    .map((text) => {
      const { at, fault } = readTimedFault(text, nodeIdsOf(spec), spec.roles);
      return { at, f: fault.f, text: text.replace(/^\s*(?:at\s+)?[+\d.]+\s*(?:ms|s|min)\b,?\s*/, '') };
    })
    .sort((a, b) => a.at - b.at);

/** Keeps some faults and their inverses, and drops the time that the others took. */
function withFaults(spec: TestSpec, entries: readonly Entry[], faults: readonly Entry[]): TestSpec {
  const keepsTimes = faults.length === 0 || spec.schedule?.ops !== undefined || spec.schedule?.addedOps !== undefined;
  const kept: Entry[] = [];
  let active: readonly FaultName[] = [];
  let [savedNs, previous] = [0, 0];
  for (const entry of entries) {
    const ended = active.filter((f) => inverses[entry.f]?.includes(f));
    if (faults.includes(entry) || ended.length > 0) {
      kept.push({ ...entry, at: entry.at - savedNs });
      // Nodes that return one by one need further entries.
      const isPartial = /^(?:start|resume) (?!all$)/.test(entry.text);
      if (!isPartial) active = active.filter((f) => !ended.includes(f));
      if (Object.values(inverses).flat().includes(entry.f)) active = [...active, entry.f];
    } else if (active.length === 0 && !keepsTimes) savedNs += entry.at - previous;
    previous = entry.at;
  }
  // Without its neighbours, a fault that was part of a burst may have moved to the very start.
  const delayNs = keepsTimes ? 0 : Math.min(savedNs, Math.max(0, marginNs / 2 - kept[0]!.at));
  return withEntries(withLimit(spec, spec.timeLimitMs * nsPerMs - savedNs + delayNs), kept, delayNs);
}

/** Drops the time before the first fault and after the last entry. */
function trimmed(spec: TestSpec, entries: readonly Entry[]): TestSpec {
  const shiftNs = Math.min(0, marginNs - entries[0]!.at);
  const endNs = Math.min(spec.timeLimitMs * nsPerMs, entries.at(-1)!.at + marginNs);
  return withEntries(withLimit(spec, endNs + shiftNs), entries, shiftNs);
}

function withLimit(spec: TestSpec, ns: number): TestSpec {
  const timeLimitMs = Math.min(spec.timeLimitMs, Math.ceil(ns / nsPerS) * 1000);
  return { ...spec, timeLimitMs, nemesisIntervalMs: defaultNemesisIntervalMs(timeLimitMs) };
}

function withEntries(spec: TestSpec, entries: readonly Entry[], shiftNs: number): TestSpec {
  const faults = entries.map(({ at, text }) => `at ${secondsOf(at + shiftNs)} s ${text}`);
  return { ...spec, schedule: { ...(spec.schedule as ScheduleSpec), faults } };
}
