/** Chooses the steps that a reader needs besides the two statements of a conflict. */

import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { Conflict } from './conflict.ts';
import { missedReadOf, type PatternProof } from './patterns.ts';
import {
  areRelated,
  effectOf,
  endOf,
  hasFailed,
  haveSameSender,
  isRead,
  isWrite,
  mayConflict,
  ranked,
  tablesOf,
} from './statements.ts';

type Step = ApplicationStep;

export interface ConflictContext {
  /** The most important first. */
  readonly steps: readonly (Step | undefined | false)[];
  /** The read by which the sender of the late statement has missed a write in turn. */
  readonly otherRead: Step | undefined;
  /** That sender's last call of another server before the early statement, which may have started a job. */
  readonly trigger: Step | undefined;
}

const consequencesMax = 2;

/** Returns the writes that follow from the early statement, those about the failed check first. */
function consequencesOf({ failing, early, late, places }: Conflict): readonly Step[] {
  const isInPlace = (table: string): boolean =>
    places.some((place) => place === table || place.startsWith(`${table}.`));
  const setsPlace = (write: Step): boolean =>
    [...(effectOf(write)?.assigned.keys() ?? [])].some((column) => places.includes(`${write.writes?.[0]}.${column}`));
  const scoreOf = (write: Step): number =>
    8 * Number(hasFailed(write)) +
    4 * Number(setsPlace(write)) +
    2 * Number(write.writes?.some(isInPlace)) +
    Number(mayConflict(write, late));
  const later = failing.after(early).filter((each) => areRelated(each, early) && !haveSameSender(each, late));
  // A connection or a worker goes on to other work, which starts with the same statement.
  const next = later.findIndex((each) => !haveSameSender(each, early) && each.site === early.site);
  const writes = later.slice(0, next < 0 ? undefined : next).filter((each) => isWrite(each) && each !== late);
  const distinct = writes.filter(
    (write) => write === writes.find(({ site }) => site === write.site) || hasFailed(write),
  );
  return ranked(distinct, scoreOf)
    .filter((write, i) => scoreOf(write) > 1 || (i === 0 && (haveSameSender(write, early) || write.to === early.to)))
    .slice(0, consequencesMax);
}

const tracebackAfter = ({ failing, early }: Conflict): Step | undefined =>
  failing.steps
    .slice(failing.steps.indexOf(early))
    .filter(({ kind, node, request }) => kind === 'log' && node === early.node && request === early.request)
    .find(({ text, frames }) => frames !== undefined && /error|exception|NotExist/i.test(text));

/** Returns the commit of a write if the late statement came after it, or waited for it. */
function earlierCommitOf({ failing, late }: Conflict, write: Step | undefined): Step | undefined {
  const commit = write && failing.commitOf(write);
  return commit && endOf(commit) < endOf(late) ? commit : undefined;
}

export function contextOfPattern(conflict: Conflict, { write }: PatternProof): ConflictContext {
  const otherRead = missedReadOf(conflict, write);
  return {
    steps: [write, otherRead, earlierCommitOf(conflict, write), tracebackAfter(conflict)],
    otherRead,
    trigger: undefined,
  };
}

export function contextWithoutPattern(conflict: Conflict): ConflictContext {
  const { failing, early, late, rival } = conflict;
  const [write, ...laterWrites] = consequencesOf(conflict);
  const otherRead = write && missedReadOf(conflict, write, areRelated);
  const isCallOfOther = (step: Step): boolean =>
    areRelated(step, late) && step.to !== late.to && tablesOf(step).length > 0;
  const trigger = otherRead ? undefined : failing.before(early).findLast(isCallOfOther);
  const firstHalf =
    !isRead(early) && failing.before(early).findLast((each) => isWrite(each) && haveSameSender(each, early));
  const sameWrite = write && failing.all.find((each) => each.site === write.site && haveSameSender(each, late));
  const invalidation =
    write && failing.after(late).find((each) => isCallOfOther(each) && isWrite(each) && mayConflict(each, write));
  const sameRead = otherRead?.site === early.site && otherRead;
  return {
    steps: [
      write,
      rival,
      sameRead,
      trigger,
      firstHalf,
      sameWrite,
      invalidation,
      earlierCommitOf(conflict, write),
      tracebackAfter(conflict),
      ...laterWrites,
    ],
    otherRead,
    trigger,
  };
}
