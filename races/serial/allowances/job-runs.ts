/** The differences that follow from running a job later, on each node, or not at all. */

import { msOfTime } from '../../../application/values/times.ts';
import type { Json } from '../../../history/value.ts';
import { type Fact, factsOf } from '../facts.ts';
import type { DataRules } from '../generated-values.ts';
import type { Effects, RowDifference, TableDifference } from '../outcome.ts';

const dayMs = 86_400_000;

const isDate = (value: Json | undefined): value is string => /^\d{4}-\d\d-\d\d$/.test(String(value));

const msOfDate = (date: string): number => msOfTime(`${date}T00:00`, 0);

/** Returns the differences in which a new date has moved by no more than the days that the run has taken. */
export function laterDatesIn(differences: readonly TableDifference[], run: Effects): readonly TableDifference[] {
  const shiftMsMax = Math.ceil((run.context.endMs - run.context.startMs) / dayMs) * dayMs;
  const hasMoved = (actual: Json | undefined, serial: Json | undefined): boolean =>
    isDate(actual) && isDate(serial) && Math.abs(msOfDate(actual) - msOfDate(serial)) <= shiftMsMax;
  const isLater = ({ columns, before, actual, serial }: RowDifference): boolean =>
    columns.length > 0 && columns.every((name) => hasMoved(actual?.[name], serial?.[name]) && !isDate(before?.[name]));
  return differences.filter(({ rows }) => rows.every(isLater));
}

interface ScheduledJob {
  /** Its run on one node, and its runs on two nodes, one after the other. */
  readonly once: Effects;
  readonly twice: Effects;
  readonly mayTakeLock: boolean;
}

const countExistingRows = (facts: readonly Fact[]): number => facts.filter(({ before }) => before !== undefined).length;

function countRepeatedCalls({ changes }: Effects): number {
  const calls = changes.flatMap(({ sent, table, after }) => (sent ? JSON.stringify([table, after]) : []));
  return calls.length - new Set(calls).size;
}

/**
 * Whether a scheduled job's second copy, directly after the first, may have been right to take effect. It may have taken further
 * rows, or rely on a lock that both would meet at their common time.
 */
export function mayRunOnEachNode({ once, twice, mayTakeLock }: ScheduledJob, rules: DataRules): boolean {
  const [ofOne = [], ofBoth = []] = factsOf([once, twice], rules);
  if (mayTakeLock || countExistingRows(ofBoth) > countExistingRows(ofOne)) return true;
  const known = new Set(ofOne.map(({ text }) => text));
  const hasOtherContent = ofBoth.some(({ before, text }) => before === undefined && !known.has(text));
  return hasOtherContent && countRepeatedCalls(twice) <= countRepeatedCalls(once);
}

export interface JobCourse {
  readonly isPeriodic: boolean;
  /** Whether it changes data every few seconds. */
  readonly isPerpetual: boolean;
  /** Whether it has written in this run, but committed nothing. */
  readonly hasGivenUp: boolean;
  /** Whether it has written lasting data after its first statement, which may be its attempt to take a lock. */
  readonly hasWritten: boolean;
  /** Whether it has sent fewer statements than usual. */
  readonly hasEndedEarly: boolean;
}

/** Whether a periodic job has ended without its work, as one does that finds a lock taken, or loses a deadlock. */
export const hasSkippedRun = (job: JobCourse): boolean =>
  (job.isPerpetual && job.hasGivenUp) || (job.isPeriodic && !job.hasWritten && job.hasEndedEarly);

interface QueuedTasks {
  /** The tasks that the requests enqueue. */
  readonly enqueued: readonly string[];
  /** The tasks that were seen to work. */
  readonly working: readonly string[];
  /** The tasks that are delayed, or have changed nothing. */
  readonly unseen: readonly string[];
}

/** Whether tasks show themselves by their effects within a run. Otherwise only the queue shows one that is lost or doubled. */
export const showsAllTasks = ({ enqueued, working, unseen }: QueuedTasks): boolean =>
  working.length > 0 && !enqueued.some((task) => unseen.includes(task));
