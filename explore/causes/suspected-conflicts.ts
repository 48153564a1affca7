/** Lists the pairs of statements whose order may have caused a failure. These are guesses, which only choose experiments. */

import {
  areRelated,
  compareRows,
  endOf,
  haveSameSender,
  isCommit,
  isRead,
  isWrite,
  mayConflict,
  ranked,
  type Statements,
  startOf,
  tablesOf,
  touches,
} from '../../application/causes/statements.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { Exclusion, Section } from '../../harness/spec/intervention.ts';

type Step = ApplicationStep;

/** Only the last writes of a long run are examined, each with this many statements on either side of its commit. */
const writesMax = 500;
const neighboursMax = 400;
const intrudersPerWriteMax = 12;
const marginMs = 50;

/** A statement that came between the start of another request's work and the commit of its write. */
interface Intrusion {
  readonly early: Step;
  readonly late: Step;
  /** Absent if the other request had not sent anything yet. */
  readonly start: Step | undefined;
  readonly commit: Step;
  /** The end of the intruder's own write, if each has missed the write of the other. */
  readonly ownEnd: Step | undefined;
  readonly score: number;
}

export interface SuspectedConflict {
  /** Its occurrences, the earliest first. */
  readonly pairs: readonly Pick<Intrusion, 'early' | 'late'>[];
  readonly exclusion: Omit<Exclusion, 'isControl'>;
}

const mayMatter = (a: Step, b: Step): boolean => !isCommit(a) && mayConflict(a, b) && compareRows(a, b) !== 'different';

/** Without requests and transactions, a pool may send the statements of one piece of work on any connections. */
function workOf(step: Step, statements: readonly Step[]): readonly Step[] {
  const isUnknown = ({ request, transaction }: Step): boolean => (request ?? transaction) === undefined;
  return statements.filter(
    (each) =>
      each !== step && (areRelated(each, step) || (isUnknown(step) && isUnknown(each) && each.node === step.node)),
  );
}

function intrusionsInto(late: Step, commit: Step, run: Statements, tables: readonly string[]): readonly Intrusion[] {
  const position = run.all.indexOf(commit);
  const near = run.all.slice(Math.max(0, position - neighboursMax), position + neighboursMax);
  const work = workOf(late, near);
  // Work without a request or a transaction is taken to begin after the previous such write on its connection.
  const previous = work.findLast(
    (each) => each.site === late.site && each.atMs < late.atMs && areRelated(each, late) && !haveSameSender(each, late),
  );
  const own = [...work, late]
    .filter((each) => tablesOf(each).length > 0 && each.atMs > (previous?.atMs ?? -1))
    .sort((a, b) => startOf(a) - startOf(b));
  const laterWrites = near.filter((each) => isWrite(each) && endOf(each) > endOf(commit));
  const isOvertaken = (read: Step): boolean => isRead(read) && laterWrites.some((write) => haveSameSender(write, read));
  const intruders = near.filter(
    (each) =>
      each !== late &&
      !haveSameSender(each, late) &&
      endOf(each) < endOf(commit) &&
      mayMatter(each, late) &&
      (startOf(each) >= startOf(own[0]!) || isOvertaken(each)),
  );
  return intruders.slice(-intrudersPerWriteMax).flatMap((early) => {
    const before = own.filter((each) => each !== early && startOf(each) <= startOf(early));
    const following = workOf(early, near).filter((each) => each.atMs > early.atMs && each !== late);
    const missedBy = (write: Step): readonly Step[] => before.filter((each) => isRead(each) && mayMatter(each, write));
    // The scripts and polls of a queue seem to conflict with everything in it.
    const isPlain = (step: Step): boolean => step.to === early.to || haveSameSender(step, early);
    const writes = [early, ...following].filter((each) => isWrite(each) && isPlain(each) && missedBy(each).length > 0);
    const write = writes.find(({ site }) => site === late.site) ?? writes[0];
    const reads = write === undefined ? [] : missedBy(write);
    const start = reads.findLast(({ site }) => site === early.site) ?? reads.at(-1) ?? before.at(-1);
    if ((start === undefined || (write === undefined && start === commit)) && !isOvertaken(early)) return [];
    const isReadAgain = following.some(
      (each) => haveSameSender(each, early) && isRead(each) && mayMatter(each, late) && each.atMs < (write?.atMs ?? 0),
    );
    const score =
      8 * Number(touches(late, tables)) +
      4 * Number(write !== undefined || early.request === undefined) +
      4 * Number(!areRelated(early, late)) +
      2 * Number(isRead(early)) +
      Number(start?.site === early.site) +
      Number(!isReadAgain) +
      Number(early.text === start?.text || compareRows(early, late) === 'same');
    return { early, late, start, commit, ownEnd: write && (run.commitOf(write) ?? write), score };
  });
}

const sectionOf = (start: Step | undefined, end: Step | undefined, waits: boolean): Section => ({
  start: start?.site,
  end: end?.site,
  waits,
  isInTransaction: start?.transaction !== undefined && start.transaction === end?.transaction,
});

/** @param tables The tables that the failed check is about. Returns the likeliest conflict first. */
export function suspectedConflicts(run: Statements, tables: readonly string[]): readonly SuspectedConflict[] {
  const writes = ranked(run.all.filter(isWrite).reverse(), (each) => Number(touches(each, tables))).slice(0, writesMax);
  const intrusions = writes.flatMap((late) => {
    const commit = run.commitOf(late);
    return commit === undefined ? [] : intrusionsInto(late, commit, run, tables);
  });
  const groups = groupBy(
    ranked(intrusions, ({ score }) => score),
    ({ early, commit }) => `${early.site}\n${commit.site}`,
  );
  return [...groups.values()].map((group) => {
    const { early, start, commit, ownEnd } = group[0]!;
    return {
      pairs: group.toSorted((a, b) => startOf(a.early) - startOf(b.early) || b.score - a.score),
      exclusion: {
        type: 'exclusion',
        sections: [
          sectionOf(start, commit, ownEnd !== undefined || start?.site === early.site),
          sectionOf(early, ownEnd, true),
        ],
        fromMs: Math.min(...group.map((each) => startOf(each.start ?? each.early))),
        limitMs:
          marginMs + 2 * Math.max(...group.map((each) => endOf(each.commit) - startOf(each.start ?? each.early))),
      },
    };
  });
}
