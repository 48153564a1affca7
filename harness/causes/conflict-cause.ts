/** Explains a confirmed conflict. Each sentence states only what the steps or the experiments show. */

import { displayList, plural } from '../../history/display.ts';
import { overlaps } from '../races/access.ts';
import type { ApplicationStep, Cause } from './application-trace.ts';
import { CauseDraft } from './cause-draft.ts';
import type { Conflict } from './conflict.ts';
import { missedReadOf, type PatternProof, proofOf } from './patterns.ts';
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

/** Names the table or the key that two statements share. */
function subjectOf(early: Step, late: Step): string {
  const table = tablesOf(late).find((each) => overlaps([each], tablesOf(early))) ?? '';
  const [database, keys] = table.split(' ');
  return keys === undefined ? table : keys === '*' ? database! : (effectOf(late)?.key.get('key') ?? keys);
}

/** A script, a function, or a call of another service is only presumed to write. */
const verbOf = (step: Step): string =>
  isRead(step) ? 'reads' : (effectOf(step)?.verb ?? 'select') === 'select' ? 'uses' : 'writes to';

function summaryOf(
  conflict: Conflict,
  proof: PatternProof | undefined,
  otherRead: Step | undefined,
  draft: CauseDraft,
): string {
  const { failing, early, late } = conflict;
  const one = haveSameSender(early, late) ? 'background work' : draft.senderOf(early);
  const [other, subject, commit] = [
    draft.senderOf(late),
    subjectOf(early, late),
    isWrite(late) && failing.commitOf(late),
  ];
  const action =
    commit && endOf(late) <= endOf(early)
      ? `commits its write to it ${draft.refer(late, commit)}`
      : `${verbOf(late)} it ${draft.refer(late)}`;
  const order = `${one} ${verbOf(early)} ${subject} ${draft.refer(early)} before ${other} ${action}`;
  if (proof === undefined) return `Cause: ${order}.`;
  const { pattern, write, column } = proof;
  const both = displayList([one, other].sort());
  const isSymmetric = otherRead?.site === early.site;
  const start = isSymmetric
    ? `${both} both read ${subject} ${draft.refer(early, otherRead)} before either commits its write`
    : order;
  const [first, last] = endOf(late) < endOf(write) ? [late, write] : [write, late];
  return {
    'lost-update': `Lost update: ${start}. Then ${draft.refer(last)} overwrites the ${column} that ${draft.refer(first)} has set.`,
    'check-before-insert': `Check before an insert: ${start}. Both send an insert ${draft.refer(write, late)}.`,
    'write-skew': `Write skew: ${start}. They then change different rows ${draft.refer(write, late)}.`,
  }[pattern];
}

function evidenceOf({ failing, swapped, early, late, change }: Conflict, draft: CauseDraft): string {
  const final = (isWrite(late) && failing.commitOf(late)) || late;
  const result = change !== undefined && isRead(early) ? `it returns ${change.text}, and ` : '';
  const others = swapped.all.filter(({ isDelayed }) => isDelayed).length - 1;
  const extent = others > 0 ? ` The experiment delayed ${plural(others, 'more such statement')} too.` : '';
  return `Confirmed: in a run with ${draft.refer(early)} after ${draft.refer(final)}, ${result}the failure disappears.${extent}`;
}

/** @param names The names of the requests. */
export function causeOfConflict(conflict: Conflict, names?: readonly string[]): Cause {
  const { failing, early, late, change } = conflict;
  const proof = proofOf(conflict);
  const consequences = consequencesOf(conflict);
  const write = proof?.write ?? consequences[0];
  const missed = write && missedReadOf(conflict, write, proof ? haveSameSender : areRelated);
  const commit = isWrite(late) && failing.commitOf(late);
  // If the two share nothing else, the other's last call of another server shows what has started the work or made it stale.
  const trigger = failing
    .before(early)
    .findLast((each) => areRelated(each, late) && each.to !== late.to && tablesOf(each).length > 0);
  const otherWrite = write && failing.all.find((each) => each.site === write.site && haveSameSender(each, late));
  const firstHalf = failing.before(early).findLast((each) => isWrite(each) && haveSameSender(each, early));
  const ownCommit = write && failing.commitOf(write);
  const context = [
    (proof || missed?.site === early.site) && missed,
    !proof && !missed && trigger,
    !isRead(early) && firstHalf,
    !proof && otherWrite,
    !proof &&
      write &&
      failing
        .after(late)
        .find((each) => haveSameSender(each, late) && each.to !== late.to && isWrite(each) && mayConflict(each, write)),
    ownCommit && endOf(ownCommit) < endOf(late) && ownCommit,
    ...(proof ? [] : consequences),
    failing.steps.find(
      (each) =>
        each.kind === 'log' &&
        /error|exception|NotExist/i.test(each.text) &&
        each.frames &&
        each.node === early.node &&
        each.atMs >= early.atMs &&
        each.request === early.request,
    ),
  ];
  const draft = new CauseDraft(failing, [early, late, commit, write, ...context], {
    names,
    change,
    column: proof?.column,
  });
  return draft.finish(
    {
      isConfirmed: true,
      ...(proof && { pattern: proof.pattern }),
      summary: summaryOf(conflict, proof, missed, draft),
      evidence: evidenceOf(conflict, draft),
    },
    [[early, commit && endOf(late) <= endOf(early) ? commit : late]],
  );
}
