/** Finds out by experiment whether a violation needs the data that a power failure has lost, or only its crash. */

import type { UnsyncedWrites } from '../../harness/explanations/unsynced-writes.ts';
import { lostFileSteps, mostRelevantLosses } from '../../harness/recording/lost-file-steps.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import { type TimedFault, writeTimedFault } from '../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { entriesOf } from '../space/site-schedules.ts';
import { bisectFaults } from './bisection.ts';
import { hasSameFileSteps, type Repeat, type SteppedRun } from './experiments.ts';
import { fileEventOf } from './unusual-file-operations.ts';

/** A successful op, with the time of its reply. */
export interface AcknowledgedOp extends NodeEvent {
  readonly invokedNs: number;
}

const writesMax = 4;
const controlDelayMs = 37;

/** A server may write an op's data this long after its reply. */
const lateWriteNsMax = 50 * nsPerMs;

const isPowerFailure = ({ fault }: TimedFault): boolean => fault.f === 'lose-unfsynced';
const nodesOf = ({ fault }: TimedFault): readonly string[] => ('nodes' in fault ? fault.nodes : []);

const withEntries = (spec: TestSpec, entries: readonly TimedFault[]): TestSpec => ({
  ...spec,
  schedule: { ...spec.schedule!, faults: entries.map((each) => writeTimedFault(each, nodeIdsOf(spec))) },
});

/** Replaces the power failures with kills, from an entry of the schedule on. */
function withKillsFrom(spec: TestSpec, first: number): TestSpec {
  const entries = entriesOf(spec).map(
    (entry, index): TimedFault =>
      index >= first && isPowerFailure(entry) ? { ...entry, fault: { f: 'kill', nodes: nodesOf(entry) } } : entry,
  );
  // The disk model changes the timing, so the run must keep a disk fault.
  const keepsModel = entries.some((each) => each.fault.f === 'restore-disks' || isPowerFailure(each));
  return withEntries(spec, keepsModel ? entries : [{ at: 0, fault: { f: 'restore-disks' } }, ...entries]);
}

/** Delays the entries from an index on, and the final heal. */
function withDelayFrom(spec: TestSpec, first: number): TestSpec {
  const entries = entriesOf(spec).map((entry, index) =>
    index < first ? entry : { ...entry, at: entry.at + controlDelayMs * nsPerMs },
  );
  return withEntries({ ...spec, timeLimitMs: spec.timeLimitMs + controlDelayMs }, entries);
}

/** Bisects for the power failure with which the violation appears, and resolves with it as it was injected. */
async function findPowerFailure(spec: TestSpec, failing: SteppedRun, repeat: Repeat): Promise<TimedFault | undefined> {
  const entries = entriesOf(spec);
  const indexes = entries.flatMap((entry, index) => (isPowerFailure(entry) ? index : []));
  const decisive = await bisectFaults(indexes.length, (index) => repeat(withKillsFrom(spec, indexes[index]!)));
  if (decisive === undefined) return undefined;
  const { faults } = decisive.passing;
  const has = (f: string, like: TimedFault): boolean =>
    faults.some((each) => each.at === like.at && each.fault.f === f && `${nodesOf(each)}` === `${nodesOf(like)}`);
  const failure = failing.faults.find((each) => isPowerFailure(each) && !has('lose-unfsynced', each));
  // A run that had diverged before its kill says nothing about the power failure.
  if (failure === undefined || !has('kill', failure)) return undefined;
  if (!hasSameFileSteps(decisive.passing, failing, failure.at)) return undefined;
  // A kill also changes the timing of the recovery, so the violation must survive such a change.
  const next = indexes[decisive.index]! + 1;
  const control = await repeat(withDelayFrom(withKillsFrom(spec, next), next));
  return control?.hasFailed && hasSameFileSteps(control, failing, failure.at) ? failure : undefined;
}

/** @param evidence The successful ops that the checker has named. */
export async function findUnsyncedWrites(
  spec: TestSpec,
  failing: SteppedRun,
  evidence: readonly AcknowledgedOp[],
  repeat: Repeat,
): Promise<UnsyncedWrites | undefined> {
  const relevance = lostFileSteps(failing.steps);
  const allLost = [...relevance.keys()];
  const failure = allLost.length === 0 ? undefined : await findPowerFailure(spec, failing, repeat);
  if (failure === undefined) return undefined;
  const failures = failing.faults.filter(isPowerFailure);
  const lost = allLost.filter(
    ({ from, sentNs }) => failures.find((each) => each.at >= sentNs && nodesOf(each).includes(from)) === failure,
  );
  if (lost.length === 0) return undefined;
  const isDuring = ({ invokedNs, atNs }: AcknowledgedOp, sentNs: number): boolean =>
    atNs <= failure.at && sentNs >= invokedNs && sentNs <= atNs + lateWriteNsMax;
  const op = evidence.find((each) => lost.some(({ sentNs }) => isDuring(each, sentNs)));
  const shown = op
    ? lost.filter(({ sentNs }) => isDuring(op, sentNs)).slice(0, writesMax)
    : mostRelevantLosses(lost, relevance, writesMax);
  return {
    atNs: failure.at,
    nodes: nodesOf(failure),
    count: lost.length,
    writes: shown.map(fileEventOf),
    acknowledged: op && { node: op.node, atNs: op.atNs, text: op.text },
  };
}
