/** Says what a confirmed run has left behind. It never says that this is harmful. */

import { sentencesOfCause } from '../../application/causes/cause-draft.ts';
import { shownStep } from '../../application/causes/step-details.ts';
import { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import type { Reply } from '../../application/http/http-messages.ts';
import { keyPatternOf } from '../../application/statements/redis-footprint.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { maskCredentials, withCredentialsMasked } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import { forms } from '../model/forms.ts';
import type { LaterFailure, RaceFinding } from '../model/results.ts';
import { replyTable, type TableDifference } from '../serial/outcome.ts';
import type { Suspect } from './comparison.ts';
import { describeTable } from './difference-text.ts';
import { headlineOf } from './headline.ts';
import { maskedTable } from './masked-rows.ts';
import { symptomOf } from './symptom-of.ts';
import type { Run } from './trials.ts';

type Label = Pick<RaceFinding, 'requests' | 'form' | 'jobs' | 'tests'>;
type Description = Omit<RaceFinding, keyof Label | 'requestNumbers' | 'places' | 'alsoWith'>;

const rowsMax = 20;
const testLengthMax = 60;
const errorLengthMax = 200;
const locationLengthMax = 80;

function describeReply({ kind, status }: Reply): string {
  if (status === undefined) return 'no reply';
  return kind === 'ok' || status >= 400
    ? String(status)
    : `${status} with ${kind === 'error' ? 'an error' : 'a refusal'}`;
}

const describeLaterFailure = ({ request, reply, serialReply }: LaterFailure, contrast: string): string =>
  `${request} gets ${describeReply(reply)}; ${contrast}, ${describeReply(serialReply)}`;

function describeReplies(replies: readonly (Reply | null)[], showsLocation: boolean): string {
  const targetOf = ({ location }: Reply): string =>
    showsLocation && location !== undefined ? ` to ${truncate(maskCredentials(location), locationLengthMax)}` : '';
  return replies.flatMap((reply) => (reply === null ? [] : describeReply(reply) + targetOf(reply))).join(' and ');
}

/** The ids in a location differ between any two runs, so they count only if the comparison has found that they do. */
function differsInLocation({ differences, run, nearest }: Suspect): boolean {
  const patternsOf = (replies: readonly (Reply | null)[]): string =>
    String(replies.flatMap((reply) => (reply?.location === undefined ? [] : keyPatternOf(reply.location))).sort());
  const rows = differences.find(({ table }) => table === replyTable)?.rows ?? [];
  return (
    rows.some(({ columns }) => columns.includes('location')) || patternsOf(run.replies) !== patternsOf(nearest.replies)
  );
}

const shownReplies = (replies: readonly (Reply | null)[]): RaceFinding['replies'] =>
  replies.map((reply) => {
    if (reply === null) return null;
    const { kind, complaints: _, ...rest } = reply;
    return { kind, ...(withCredentialsMasked(rest) as typeof rest) };
  });

/** Names the serial run with which the rows are compared, which may leave out a request that has failed. */
function contrastOf({ form, requests, jobs }: Label, { nearest }: Suspect): string {
  if (form === 'webhook' || form === 'late-webhook') return forms[form].contrast;
  const sent = nearest.replies.flatMap((reply, index) => (reply === null ? [] : index));
  if (sent.length === 0) return 'without any request';
  if (form === 'crash' && sent.length === 2) return 'after two complete requests';
  if (sent.length >= requests.length) return forms[form].contrast;
  return `with only ${requests[0] === requests[1] ? `one ${jobs ? 'job' : 'request'}` : requests[sent[0] as number]}`;
}

/** Returns the last error of a database or a log, or else the body of the reply, if a request has failed with a server error. */
function errorsOf({ replies, steps, loggedError }: Run): readonly string[] {
  const reply = replies.find((each) => each?.kind === 'error');
  const failed = steps.findLast(({ result }) => result?.error !== undefined && result.error.kind !== 'skipped');
  if (!reply) return [];
  const body = reply.body === undefined ? [] : [JSON.stringify(withCredentialsMasked(reply.body))];
  const texts =
    failed === undefined
      ? loggedError
        ? [loggedError]
        : body
      : [`${failed.to} answered a statement with ${failed.response}`];
  return texts.map((text) => truncate(maskCredentials(text), errorLengthMax));
}

/** A row may hold a credential that no request or statement has, because the database has generated it. */
function registerCredentialsIn(differences: readonly TableDifference[]): void {
  const finder = new CredentialFinder();
  for (const { table, rows } of differences.filter((each) => each.table !== replyTable))
    for (const row of rows.flatMap(({ before, actual, serial }) => [before, actual, serial]))
      finder.addRow(table, row ?? {});
  registerCredentials(finder.values);
}

/** A terminal cuts off a long word, and the end of a test's name matters most. */
const withBreaks = (test: string): string =>
  test.length > testLengthMax ? test.replace(/::|[.#](?=test\w*$)/g, (separator) => `${separator} `) : test;

export function describeFinding(label: Label, suspect: Suspect): Description {
  const { kind, run, nearest, cause, laterFailure } = suspect;
  const { first, holds, copies } = suspect.order;
  const contrast = contrastOf(label, suspect);
  registerCredentialsIn(suspect.differences);
  const masked = suspect.differences.map(maskedTable);
  const { jobs = [] } = label;
  const requestCount = label.requests.length - jobs.length;
  const showsLocation = differsInLocation(suspect);
  const replies = describeReplies(run.replies.slice(jobs.length), showsLocation);
  const serialReplies = describeReplies(nearest.replies.slice(jobs.length), showsLocation);
  const isComplete = contrast === forms[label.form].contrast;
  const details = [
    ...(laterFailure
      ? [{ subject: 'afterwards', text: describeLaterFailure(laterFailure, forms[label.form].contrast) }]
      : []),
    ...masked.map((each) => ({
      subject: each.table === replyTable ? 'bodies' : each.table,
      text: describeTable(each, contrast),
    })),
    ...(suspect.calls ?? []).map((text) => ({ subject: 'call', text })),
    ...(run.brokenRules ? [{ subject: 'rule', text: run.brokenRules.reason }] : []),
    ...errorsOf(run).map((text) => ({ subject: 'error', text })),
    ...(run.exit ? [{ subject: 'exit', text: run.exit }] : []),
    ...(requestCount === 0
      ? []
      : [
          {
            subject: label.form === 'crash' ? 'retry' : requestCount === 1 ? 'reply' : 'replies',
            text: replies === serialReplies || !isComplete ? replies : `${replies}; ${contrast}, ${serialReplies}`,
          },
        ]),
    ...[...new Set(jobs.flatMap((job) => (job.precedesTrigger ? [] : job.trigger)))].map((text) => ({
      subject: 'runs after',
      text,
    })),
    ...suspect.notes,
    ...(label.tests ?? []).filter(Boolean).map((test) => ({ subject: 'test', text: withBreaks(test) })),
  ];
  return {
    kind,
    order: { first, holds, copies },
    symptom: symptomOf(label.form, label.requests[0]!, suspect),
    ...(laterFailure && { laterFailure }),
    headline: headlineOf(label, suspect),
    details: details.map(({ subject, text }) => ({ subject, text: maskCredentials(text) })),
    explanation: cause === undefined ? [] : sentencesOfCause(cause),
    ...(cause && { cause }),
    differences: masked.map((each) => ({ ...each, rows: each.rows.slice(0, rowsMax) })),
    replies: shownReplies(run.replies),
    serialReplies: shownReplies(nearest.replies),
    steps: run.steps.map(shownStep),
  };
}
