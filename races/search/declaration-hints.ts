/** The notes that name a declaration with which a finding would pass. They never change a verdict. */

import type { Reply } from '../../application/http/http-messages.ts';
import type { JobFault } from '../model/jobs.ts';
import type { RaceFinding } from '../model/results.ts';
import { allowances } from '../serial/allowances/allowances.ts';
import type { UsualReplies } from '../serial/allowances/hidden-refusals.ts';
import type { Anomaly } from '../serial/compare.ts';
import { differingCallsOf } from './differing-calls.ts';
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

export function notificationNotes(run: Run, anomaly: Anomaly, fault: JobFault): RaceFinding['details'] {
  const job = interruptedJobOf(run, anomaly.nearest, fault);
  const wouldHelp =
    allowances.notifications.rule(anomaly.differences, job, differingCallsOf(run, anomaly)) !== undefined;
  const text = "if repeating or losing such a call does no harm, add it to the target's notifications";
  return wouldHelp ? [{ subject: 'if harmless', text }] : [];
}
