/** Checks that an experiment has not changed what its requests do. */

import { overlaps, resourcesOf } from '../../application/statements/access.ts';
import type { Json } from '../../history/value.ts';
import { mayBeginJob } from '../model/jobs.ts';
import type { Background, Statement } from '../model/trial.ts';
import { isWords } from '../serial/generated-values.ts';
import type { Change } from '../serial/outcome.ts';
import type { TestRequest } from './test-requests.ts';
import type { Run } from './trials.ts';

/**
 * Returns a phrase such as `got 401 instead of 200`, or undefined if the request behaved as recorded. One that has lost its
 * session may be redirected or shown a form instead of being refused, but it then writes nothing.
 */
export function deviationOf({ reply, statements }: TestRequest, index: number, run: Run): string | undefined {
  const writesOf = (all: readonly Statement[]): readonly string[] =>
    resourcesOf(all.filter((each) => !each.isAfterReply && !each.isFromWorker)).writes;
  const [recorded, actual] = [writesOf(statements), writesOf(run.statements.filter(({ during }) => during === index))];
  const { kind, status } = run.replies[index] ?? {};
  if (status !== reply.status) return `got ${status ?? 'no reply'} instead of ${reply.status ?? 'none'}`;
  if (kind !== reply.kind) return kind === 'ok' ? 'succeeded instead of failing' : 'got an error in its reply';
  return recorded.length === 0 || overlaps(recorded, actual) ? undefined : 'no longer wrote';
}

/** Whether the requests of a run have used data with the same sites as the given statements, apart from background work. */
export function sendsSameStatements(statements: readonly Statement[], run: Run, { sites }: Background): boolean {
  const [given, actual] = [statements, run.statements].map((all) => {
    const own = all.filter((each) => mayBeginJob(each) && !each.isAfterReply && !each.isFromWorker);
    return [...new Set(own.map(({ site }) => site))].filter((site) => !sites.includes(site)).sort();
  });
  return JSON.stringify(given) === JSON.stringify(actual);
}

const isState = (value: Json): boolean =>
  value === null || typeof value === 'boolean' || (typeof value === 'string' && isWords(value));

/** Describes a change without the values that could be generated. */
const outlineOf = ({ table, before, after }: Change): string =>
  JSON.stringify([
    table,
    before === undefined,
    after && Object.values(after).map((value) => (isState(value) ? value : 0)),
  ]);

/** Whether two runs have the same statuses and rows, apart from any values that could be derived from an id. */
export function takeSameCourse(runs: readonly [Run, Run], isCompared: (change: Change) => boolean): boolean {
  const [one, other] = runs.map(({ replies, changes }) =>
    JSON.stringify([
      replies.map((reply) => [reply?.kind, reply?.status]),
      changes.filter(isCompared).map(outlineOf).sort(),
    ]),
  );
  return one === other;
}

/**
 * Whether a run that sends a request twice has its recorded status and rows, and no rows of another form. A refusal of the copy must
 * be compared with another run, because the recording does not have one.
 */
export function showsRecordedCourse({ reply, changes }: TestRequest, run: Run): boolean {
  const [recorded, actual] = [changes, run.changes].map((some) => String([...new Set(some.map(outlineOf))].sort()));
  return recorded === actual && run.replies.every((each) => each?.status === reply.status && each?.kind === reply.kind);
}

export const hasSameReplyKinds = (one: Run, other: Run): boolean =>
  one.replies.every((reply, index) => reply?.kind === other.replies[index]?.kind);
