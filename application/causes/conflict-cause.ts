/** Explains a confirmed conflict. Each sentence states only what the steps or the experiments show. */

import type { ApplicationStep, Cause } from '../../harness/explanations/application-trace.ts';
import { capitalize, displayList, plural } from '../../history/display.ts';
import { overlaps } from '../statements/access.ts';
import { CauseDraft } from './cause-draft.ts';
import type { Conflict } from './conflict.ts';
import { contextOfPattern, contextWithoutPattern } from './conflict-context.ts';
import { type PatternProof, proofOf } from './patterns.ts';
import { effectOf, endOf, haveSameSender, isRead, isWrite, tablesOf } from './statements.ts';

type Step = ApplicationStep;

/** Names the table or the key that two statements share. */
function subjectOf(early: Step, late: Step): string {
  const table = tablesOf(late).find((each) => overlaps([each], tablesOf(early))) ?? '';
  const [database, keys] = table.split(' ');
  return keys === undefined ? table : keys === '*' ? database! : (effectOf(late)?.key.get('key') ?? keys);
}

/** A script, a function, or a call of another service is only presumed to write. */
function verbOf(step: Step, other: Step): string {
  const { reads = [], writes = [] } = step;
  const writesElsewhere = overlaps(reads, tablesOf(other)) && !overlaps(writes, tablesOf(other));
  if (isRead(step)) return 'reads';
  if ((effectOf(step)?.verb ?? 'select') === 'select') return 'uses';
  return writesElsewhere ? 'reads' : 'writes to';
}

/** Says which of the two statements came first. */
function orderOf({ failing, early, late, rival }: Conflict, draft: CauseDraft): string {
  const one = haveSameSender(early, late) ? 'background work' : draft.senderOf(early);
  const subject = displayList([late, ...(rival ? [rival] : [])].map((each) => subjectOf(early, each)));
  const [pronoun, commit] = [rival ? 'them' : 'it', isWrite(late) && failing.commitOf(late)];
  const action =
    commit && endOf(late) <= endOf(early)
      ? `commits its write to ${pronoun} ${draft.refer(late, rival, commit)}`
      : `${verbOf(late, early)} ${pronoun} ${draft.refer(late, rival)}`;
  return `${one} ${verbOf(early, late)} ${subject} ${draft.refer(early)} before ${draft.senderOf(late)} ${action}`;
}

function describePattern(
  conflict: Conflict,
  proof: PatternProof,
  otherRead: Step | undefined,
  draft: CauseDraft,
): string {
  const { early, late } = conflict;
  const [one, other] = [draft.senderOf(early), draft.senderOf(late)];
  const isJoined = early.reads?.[0] !== late.writes?.[0] && /\bjoin\b/i.test(early.text);
  const subject = `${subjectOf(early, late)}${isJoined ? ' in a join' : ''}`;
  const order = orderOf({ ...conflict, rival: undefined }, draft);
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

function describeWithoutPattern(conflict: Conflict, trigger: Step | undefined, draft: CauseDraft): string {
  const { late } = conflict;
  const order = `Cause: ${orderOf(conflict, draft)}.`;
  const isBeforeCommit =
    trigger && haveSameSender(trigger, late) && [trigger, late].every(isWrite) && late.transaction !== undefined;
  return isBeforeCommit
    ? `${order} ${capitalize(draft.senderOf(late))} sends ${draft.refer(trigger)} to ${trigger.to} before its commit.`
    : order;
}

/** @param names The names of the requests. */
export function causeOfConflict(conflict: Conflict, names?: readonly string[]): Cause {
  const { failing, early, late, change, places } = conflict;
  const proof = proofOf(conflict);
  const { steps, otherRead, trigger } = proof ? contextOfPattern(conflict, proof) : contextWithoutPattern(conflict);
  const commit = isWrite(late) && failing.commitOf(late);
  const draft = new CauseDraft(failing, [early, late, commit, ...steps], {
    names,
    change,
    places,
    column: proof?.column,
  });
  const summary = proof
    ? describePattern(conflict, proof, otherRead, draft)
    : describeWithoutPattern(conflict, trigger, draft);
  const overtaken = commit && endOf(late) <= endOf(early) ? commit : late;
  return draft.finish(
    { isConfirmed: true, ...(proof && { pattern: proof.pattern }), summary, evidence: evidenceOf(conflict, draft) },
    [[early, overtaken]],
  );
}
