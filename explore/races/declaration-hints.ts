/** The notes that name a declaration with which a finding would pass. They never change a verdict. */

import { allowances } from '../../checkers/serial/allowances/allowances.ts';
import type { UsualReplies } from '../../checkers/serial/allowances/hidden-refusals.ts';
import type { Anomaly } from '../../checkers/serial/compare.ts';
import type { Reply } from '../../checkers/serial/outcome.ts';
import type { JobFault } from '../../harness/races/jobs.ts';
import { keyPatternOf } from '../../harness/races/names.ts';
import type { RaceFinding } from '../../harness/races/results.ts';
import { interruptedJobOf } from './jobs/job-checks.ts';
import type { Run } from './trials.ts';

export const hiddenRefusalNote = {
  subject: 'refusal',
  text: "one request had no effect, and its reply looks like a refusal; if it is one, say so with the target's isRefusal",
};

/** Returns the run with a refusal for each reply that has more words such as `error` than usual, or undefined if none has. */
export function withComplaintsRefused(run: Run, usualReplies: readonly UsualReplies[]): Run | undefined {
  const replies = run.replies.map((reply, index): Reply | null => {
    const { asFirst } = usualReplies[index]!;
    const complains = asFirst.every(({ complaints = 0 }) => (reply?.complaints ?? 0) > complaints);
    return reply?.kind === 'ok' && complains ? { ...reply, kind: 'refused' } : reply;
  });
  return replies.some((reply, index) => reply !== run.replies[index]) ? { ...run, replies } : undefined;
}

export function notificationNotes(
  run: Run,
  { nearest, differences }: Anomaly,
  fault: JobFault,
): RaceFinding['details'] {
  const rows = new Set(differences.flatMap((each) => each.rows).map(({ actual, serial }) => actual ?? serial));
  const patterns = [...run.changes, ...nearest.changes].flatMap(({ sent, after }) => {
    if (sent?.protocol !== 'http' || !rows.has(after!)) return [];
    return sent.host + keyPatternOf(String(after!.path).replace(/\?.*/s, ''));
  });
  const declared = [...new Set(patterns)];
  const calls = allowances.notifications.rule(differences, interruptedJobOf(run, nearest, fault), declared);
  if (calls?.rest.length !== 0) return [];
  const list = declared.map((pattern) => `'${pattern}'`).join(', ');
  return [{ subject: 'if harmless', text: `add notifications: [${list}] to the target, but only for a mere message` }];
}
