/** Repeats a failing run with other seeds, milder faults, and default tuning parameters. */

import type { RunChange, Variations } from '../../harness/explanations/variations.ts';
import { type FaultEntry, writeEpisodeEntry } from '../../harness/schedule/episodes/episode-syntax.ts';
import type { TimedFault } from '../../harness/schedule/fault-syntax.ts';
import { maskedEntry } from '../../harness/secrets/spec-secrets.ts';
import { faultDescriptors } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { TuningParameter } from '../../node-contract/system.ts';
import { type Listed, listFaults, withEntry } from '../shrink/schedule-entries.ts';
import { milderEntries } from '../shrink/simpler-schedule.ts';
import { targetOptionsOf, withoutTargetOptions } from '../space/settings.ts';
import { hasSameCrashes, type Repeat, type RepeatedRun, type SteppedRun } from './experiments.ts';

/** The runs that resemble a failing one. */
export interface Neighbours {
  readonly passing: readonly SteppedRun[];
  /** These differ only in their seeds, because a run with other faults could show another bug with the same symptom. */
  readonly failing: readonly SteppedRun[];
  readonly variations?: Variations;
}

interface Variant {
  readonly change: RunChange;
  readonly spec: TestSpec;
  readonly omittedFault?: TimedFault;
}

/** Changes of one fault or parameter, the smallest first. */
type Alternatives = readonly Variant[];

const otherSeeds = 3;
const changedFaultsMax = 4;
const changedParametersMax = 4;

/** A milder fault, such as a kill that spares a node, still causes the log lines that the original causes in any case. */
function changesOfFault(spec: TestSpec, { position, text, entry }: Listed<FaultEntry>): Alternatives {
  const change = { kind: 'fault', fault: maskedEntry(text) } as const;
  const omitted: Variant = { change, spec: withEntry(spec, position, undefined), omittedFault: entry };
  const milder = milderEntries(entry).at(-1);
  if (milder === undefined) return [omitted];
  const replacement = maskedEntry(writeEpisodeEntry(milder, spec));
  return [{ change: { ...change, replacement }, spec: withEntry(spec, position, milder) }, omitted];
}

const changesOfLastFaults = (spec: TestSpec): readonly Alternatives[] =>
  listFaults(spec)
    .filter(({ entry }) => faultDescriptors.has(entry.fault.f))
    .slice(-changedFaultsMax)
    .map((each) => changesOfFault(spec, each));

function changesOfTuning(spec: TestSpec, parameters: readonly TuningParameter[]): readonly Alternatives[] {
  const changes = parameters.flatMap(({ name, default: initial }): readonly Alternatives[] => {
    const setting = targetOptionsOf(spec).find((each) => each.startsWith(`${name}=`));
    if (setting === undefined || setting === `${name}=${initial}`) return [];
    return [[{ change: { kind: 'tuning', setting }, spec: withoutTargetOptions(spec, [name]) }]];
  });
  return changes.slice(0, changedParametersMax);
}

async function runOtherSeeds(spec: TestSpec, repeat: Repeat): Promise<readonly RepeatedRun[]> {
  const runs: RepeatedRun[] = [];
  for (let offset = 1; offset <= otherSeeds; offset++) {
    const run = await repeat({ ...spec, seed: (spec.seed + offset) % 2 ** 32 });
    if (run !== undefined) runs.push(run);
  }
  return runs;
}

/** Makes at most 15 runs, and none if the schedule has no faults. */
export async function findNeighbours(
  spec: TestSpec,
  original: SteppedRun,
  parameters: readonly TuningParameter[],
  repeat: Repeat,
): Promise<Neighbours> {
  const faultChanges = changesOfLastFaults(spec);
  if (faultChanges.length === 0) return { passing: [], failing: [] };
  const reseeded = await runOtherSeeds(spec, repeat);
  const failing = reseeded.filter(({ hasFailed }) => hasFailed);
  const passing = reseeded.filter((run) => run.hasPassed && hasSameCrashes(run, original));
  const passingChanges: RunChange[] = [];
  for (const alternatives of [...faultChanges, ...changesOfTuning(spec, parameters)]) {
    for (const variant of alternatives) {
      const run = await repeat(variant.spec);
      if (!run?.hasPassed || !hasSameCrashes(run, original, variant.omittedFault)) continue;
      passing.push(run);
      if (failing.length === otherSeeds) passingChanges.push(variant.change);
      break;
    }
  }
  const variations = { seeds: reseeded.length, failingSeeds: failing.length, passingChanges };
  return { passing, failing, ...(reseeded.length > 0 && { variations }) };
}
