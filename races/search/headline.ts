/** States a finding in one sentence. */

import { forms } from '../model/forms.ts';
import type { RaceFinding } from '../model/results.ts';
import { replyTable } from '../serial/outcome.ts';
import type { Suspect } from './comparison.ts';

type Label = Pick<RaceFinding, 'requests' | 'form' | 'jobs'>;

function subjectOfJob({ requests: [name, second], form }: Label, { order, run }: Suspect): string {
  const first = name!.replace(/^cron /, 'cron command ');
  const timing = order.holds.length === 0 ? 'one after the other' : 'at once';
  if (form === 'twice') return `The ${first}, run twice ${timing},`;
  if (form === 'pair') return `The ${first} and ${second}, run ${timing},`;
  if (form === 'pause') return `The ${first}, paused for several hours,`;
  const hasCrashed = run.steps.some(({ kind }) => kind === 'crash');
  return `The ${first}, interrupted by ${hasCrashed ? 'a crash' : 'a lost connection'},`;
}

function subjectOfRequest({ requests: [first, second], form }: Label, { order }: Suspect): string {
  const timing =
    order.holds.length === 0
      ? 'one after the other'
      : `at once${order.copies === 2 ? ' to two copies of the application' : ''}`;
  switch (form) {
    case 'twice':
      return `${first}, sent twice ${timing},`;
    case 'pair':
      return `${first === second ? `Two different calls of ${first}` : `${first} and ${second}`}, sent ${timing},`;
    case 'job':
      return `${first}, delayed so that background work can overtake it,`;
    case 'lost-response':
      return `${first}, after it loses the response of an outside service,`;
    case 'webhook':
      return `${first}, delivered twice ${timing},`;
    case 'late-webhook':
      return `${first}, delivered again after ${second},`;
    default:
      return `${first}, interrupted by a crash and retried,`;
  }
}

function referenceOf({ form, jobs }: Label, { order }: Suspect): string {
  if (form !== 'twice' && form !== 'pair') return jobs ? 'no uninterrupted run' : `no run ${forms[form].contrast}`;
  if (jobs === undefined) return 'no order of the two requests';
  return order.holds.length === 0 ? 'no single run' : 'no order of the two';
}

export function headlineOf(label: Label, suspect: Suspect): string {
  const { kind, differences, run } = suspect;
  const subject = (label.jobs ? subjectOfJob : subjectOfRequest)(label, suspect);
  const serial = referenceOf(label, suspect);
  const s = label.form === 'pair' ? '' : 's';
  const replies = label.requests.length === 2 && !label.jobs ? 'replies' : 'a reply';
  if (run.brokenRules !== undefined && differences.length === 0) return `${subject} break${s} a rule.`;
  if (kind === 'reply' && differences.some(({ table }) => table !== replyTable))
    return `${subject} get${s} the replies of one serial run, but leave${s} the data of another.`;
  if (kind === 'reply' && differences.length > 0)
    return `${subject} get${s} ${replies} that ${serial} gives together with the same data.`;
  if (kind === 'reply') return `${subject} get${s} ${replies} that ${serial} gives.`;
  if (kind === 'error') return `${subject} cause${s} an error that ${serial} causes.`;
  return `${subject} leave${s} data that ${serial} leaves.`;
}
