/** Finds out by experiment whether a violation needs the data that a power failure has lost, or only its crash. */

import type { UnsyncedWrites } from '../../harness/explanations/unsynced-writes.ts';
import { lostFileSteps, mostRelevantLosses } from '../../harness/recording/lost-file-steps.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import type { TimedFault } from '../../harness/schedule/fault-syntax.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { listFaults, withChangedEntries, withDelayAfter, withDiskModelOf } from '../shrink/schedule-entries.ts';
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

/** Replaces the power failures with kills, from a position of the schedule on. */
function withKillsFrom(spec: TestSpec, first: number): TestSpec {
  const changed = withChangedEntries(spec, ({ position, entry }) =>
    position >= first && 'fault' in entry && isPowerFailure(entry)
      ? { ...entry, fault: { f: 'kill', nodes: nodesOf(entry) } }
      : entry,
  );
  return withDiskModelOf(spec, changed);
}

/** Bisects for the power failure with which the violation appears, and resolves with it as it was injected. */
async function findPowerFailure(spec: TestSpec, failing: SteppedRun, repeat: Repeat): Promise<TimedFault | undefined> {
  const listed = listFaults(spec).filter(({ entry }) => isPowerFailure(entry));
  const decisive = await bisectFaults(listed.length, (index) => repeat(withKillsFrom(spec, listed[index]!.position)));
  if (decisive === undefined) return undefined;
  const { faults } = decisive.passing;
  const has = (f: string, like: TimedFault): boolean =>
    faults.some((each) => each.at === like.at && each.fault.f === f && `${nodesOf(each)}` === `${nodesOf(like)}`);
  const failure = failing.faults.find((each) => isPowerFailure(each) && !has('lose-unfsynced', each));
  // A run that had diverged before its kill says nothing about the power failure.
  if (failure === undefined || !has('kill', failure)) return undefined;
  if (!hasSameFileSteps(decisive.passing, failing, failure.at)) return undefined;
  // A kill also changes the timing of the recovery, so the violation must survive such a change.
  const last = listed[decisive.index]!;
  const control = await repeat(withDelayAfter(withKillsFrom(spec, last.position + 1), last, controlDelayMs));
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
