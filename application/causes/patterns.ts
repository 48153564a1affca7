/** Proves that a conflict follows a well-known pattern. Any doubt means that it has no name. */

import type { ApplicationStep, BugPattern } from '../../harness/explanations/application-trace.ts';
import { overlaps } from '../statements/access.ts';
import type { Conflict } from './conflict.ts';
import { delayBetween, isAliasOf, isShiftedTime } from './result-change.ts';
import { compareRows, effectOf, endOf, haveSameSender, isRead, isWrite, mayConflict } from './statements.ts';

type Step = ApplicationStep;

export interface PatternProof {
  readonly pattern: Exclude<BugPattern, 'writes-without-transaction'>;
  /** The write that the sender of the early statement makes after it. */
  readonly write: Step;
  /** The column that a lost update overwrites, or one by which the check before an insert looks for rows. */
  readonly column?: string | undefined;
}

/** Returns the read by which the sender of the late statement, in turn, missed a write of the other. */
export function missedReadOf(
  { failing, early, late }: Conflict,
  write: Step,
  isSameSender = haveSameSender,
): Step | undefined {
  const visibleMs = endOf(failing.commitOf(write) ?? write);
  const reads = failing
    .before(late)
    .filter((each) => isRead(each) && isSameSender(each, late) && endOf(each) < visibleMs)
    .filter((each) => mayConflict(each, write) && compareRows(each, write) !== 'different');
  return reads.findLast(({ site }) => site === early.site) ?? reads.at(-1);
}

/** Whether the application decides against the write if it reads the current data. */
const isAvoided = ({ swapped, control }: Conflict, { site }: Step): boolean =>
  swapped.countOf(site) < control.countOf(site);

const changesOneRow = ({ result, rows }: Step): boolean => (result?.affectedRows ?? rows?.count) === 1;

function lostUpdateBy(write: Step, conflict: Conflict): PatternProof | undefined {
  const { failing, swapped, control, early, late, change, places } = conflict;
  if (compareRows(write, late) !== 'same' || !failing.commitOf(write) || ![write, late].every(changesOneRow))
    return undefined;
  const [first, last] = endOf(late) < endOf(write) ? [late, write] : [write, late];
  if (last === late && missedReadOf(conflict, write) === undefined) return undefined;
  const counterpartsOf = (step: Step): readonly (Step | undefined)[] =>
    [swapped, control].map((run) => run.counterpartOf(step, failing));
  const delaysMs = [early, write].map(counterpartsOf).map(([a, b]) => (a && b ? delayBetween(a, b) : 0));
  const dependsOnRead = (column: string): boolean => {
    const [one, other] = counterpartsOf(write).map((each) => each && effectOf(each)?.assigned.get(column));
    return (
      one !== undefined && other !== undefined && one !== other && !isShiftedTime(one, other, Math.max(...delaysMs))
    );
  };
  const isLost = (column: string): boolean =>
    effectOf(last)?.assigned.get(column) !== undefined &&
    (early.rows === undefined
      ? compareRows(early, write) === 'same'
      : change!.columns.some((alias) => isAliasOf(alias, column))) &&
    (places.includes(`${write.writes?.[0]}.${column}`) ||
      // That one statement has a stale value says nothing about another that overwrites it.
      (last.site === write.site && dependsOnRead(column)));
  const column = [...(effectOf(first)?.assigned.keys() ?? [])].find(isLost);
  return column === undefined ? undefined : { pattern: 'lost-update', write, column };
}

function checkedColumnOf(read: Step, insert: Step): string | undefined {
  const inserted = new Set(/\(([^)]*)/.exec(insert.text)?.[1]?.match(/\w+/g));
  const condition = read.text.split(/\bwhere\b/i)[1];
  return condition?.match(/\w+/g)?.find((word) => inserted.has(word));
}

function checkedInsertBy(write: Step, conflict: Conflict): PatternProof | undefined {
  const { failing, late } = conflict;
  const areInserts = [write, late].every((each) => effectOf(each)?.verb === 'insert') && mayConflict(write, late);
  const isDuplicate = failing.commitOf(write) !== undefined || write.result?.error?.kind === 'duplicate';
  return areInserts && isDuplicate && isAvoided(conflict, write)
    ? { pattern: 'check-before-insert', write, column: checkedColumnOf(conflict.early, write) }
    : undefined;
}

function writeSkewBy(write: Step, conflict: Conflict): PatternProof | undefined {
  const { failing, early, late } = conflict;
  const writesOf = (step: Step): readonly Step[] =>
    failing.all.filter((each) => isWrite(each) && haveSameSender(each, step));
  const areDisjoint = (a: Step, b: Step): boolean =>
    !overlaps(a.writes ?? [], b.writes ?? []) ||
    compareRows(a, b) === 'different' ||
    [a, b].every((each) => effectOf(each)?.verb === 'insert');
  // Another read of the same table may be about other rows.
  const isMutual = missedReadOf(conflict, write)?.site === early.site;
  if (!isMutual || !failing.commitOf(write) || !isAvoided(conflict, write) || write.site !== late.site)
    return undefined;
  const others = writesOf(late);
  return writesOf(early).every((a) => others.every((b) => areDisjoint(a, b)))
    ? { pattern: 'write-skew', write }
    : undefined;
}

export function proofOf(conflict: Conflict): PatternProof | undefined {
  const { failing, early, late } = conflict;
  if (!isRead(early) || haveSameSender(early, late) || failing.commitOf(late) === undefined) return undefined;
  const writes = failing
    .after(early)
    .filter((each) => isWrite(each) && haveSameSender(each, early) && mayConflict(each, early));
  return [lostUpdateBy, checkedInsertBy, writeSkewBy].flatMap((prove) =>
    writes.flatMap((write) => prove(write, conflict) ?? []),
  )[0];
}
