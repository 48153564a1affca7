/** Derives from two recordings what each request of a test does. */

import { type HttpRequest, identifiesUser } from '../../application/http/http-messages.ts';
import { conflicts, overlaps, resourcesOf, withoutWritesTo } from '../../application/statements/access.ts';
import { isWarm } from '../model/harvest/case-positions.ts';
import type { AwaitedJob } from '../model/jobs.ts';
import { requestNameOf, withoutAction, withoutRowNames } from '../model/names.ts';
import type { RaceJob } from '../model/results.ts';
import type { Background, RecordedRequest, Recording, Statement } from '../model/trial.ts';
import { withReplies } from '../serial/compare.ts';
import { changedPlacesOf } from '../serial/differences.ts';
import { factsOf } from '../serial/facts.ts';
import type { DataRules } from '../serial/generated-values.ts';
import type { Repetition } from '../serial/learning.ts';
import type { Change, Effects } from '../serial/outcome.ts';

export interface TestRequest extends RecordedRequest {
  /** Present if this is a job, which takes part in pairs as a request does. */
  readonly job?: JobFacts;
  /** Its place in the test, from 0. */
  readonly index: number;
  readonly name: string;
  /** Requests with the same signature do the same thing, though perhaps with other rows. */
  readonly signature: string;
  /** Requests with the same code path send the same statements, though these may change other tables and columns. */
  readonly codePath: string;
  /** The credentials that it carries. */
  readonly user: string;
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** The tables in which it changes nothing that is compared, such as the time at which a token was last used. */
  readonly touches: readonly string[];
  /** The tables that it reads and writes without a change. In a race, that can undo another request's write. */
  readonly rewrites: readonly string[];
  readonly isWriting: boolean;
  /** Its changes that do more than renew a time, and their places. */
  readonly changes: readonly Change[];
  readonly places: readonly string[];
  /** Its values that depend on the seed. */
  readonly values: RecordedRequest['values'];
  /** Its replies in both recordings, as rows. */
  readonly replies: Repetition;
}

export interface JobFacts extends AwaitedJob, Pick<RaceJob, 'kind'> {
  readonly trigger: TestRequest;
  /** The queue library that has delivered it. */
  readonly library: string | undefined;
  readonly hasTaskName: boolean;
  /** Whether it starts so often that it does so during any hold of a request. */
  readonly isFrequent: boolean;
  /** Whether its trigger causes another job that begins in the same way. */
  readonly hasTwin: boolean;
}

/** A request in the first recording and in the second. If the second lacks it, both are the same. */
export type RecordedTwice = readonly [RecordedRequest, RecordedRequest];

const namingColumn = /^(?:id|name|user_?name|login|handle|slug|email)$/i;

function rowNamesOf(requests: readonly RecordedTwice[]): ReadonlySet<string> {
  const cells = requests.flatMap(([{ changes }]) => changes).flatMap(({ after = {} }) => Object.entries(after));
  return new Set(cells.flatMap(([column, value]) => (value && namingColumn.test(column) ? String(value) : [])));
}

export const tablesOf = (changes: readonly Change[]): readonly string[] => [
  ...new Set(changes.map(({ table }) => table)),
];

/** A test with concurrent requests may send them in another order in its second run. */
function mayBeSame(one: HttpRequest, other: HttpRequest): boolean {
  const [a = [], b = []] = [one, other].map((request) => withoutAction(requestNameOf(request)).split('/'));
  return a.length === b.length && a[0] === b[0] && a[1] === b[1];
}

/** A request may share code with a job. A poll rarely falls into a short request in both recordings. */
function ownStatementsOf(
  recorded: RecordedRequest,
  again: RecordedRequest,
  background: Background | undefined,
): readonly Statement[] {
  const { sites = [], pollMs = 0 } = background ?? {};
  const isBeforeReply = ({ isAfterReply, isFromWorker }: Statement): boolean => !isAfterReply && !isFromWorker;
  const isShort = pollMs === 0 || 4 * recorded.durationMs < pollMs;
  const repeated = new Set(
    isShort && again !== recorded ? again.statements.filter(isBeforeReply).map(({ site }) => site) : [],
  );
  return recorded.statements.filter(
    (each) => !sites.includes(each.site) || (isBeforeReply(each) && repeated.has(each.site)),
  );
}

/** Matches the requests of two recordings, and removes the statements of background work from the first. */
export function recordedTwice(first: Recording, second: Recording): readonly RecordedTwice[] {
  const repeats = new Map(second.requests.map((each) => [String(each.position), each]));
  return first.requests.map((recorded) => {
    const repeat = repeats.get(String(recorded.position));
    const again = repeat !== undefined && mayBeSame(recorded.request, repeat.request) ? repeat : recorded;
    return [{ ...recorded, statements: ownStatementsOf(recorded, again, first.idle?.background) }, again];
  });
}

/** Whether a job may have made a request's change at the same time. Triggers and functions hide the tables that they write. */
export function mayBeOfJob({ table }: Change, [recorded, again]: RecordedTwice): boolean {
  const { writes } = resourcesOf(recorded.statements);
  return !overlaps([table], writes) && (writes.length === 0 || !again.changes.some((each) => each.table === table));
}

const replyRowsOf = ({ reply, context }: RecordedRequest): Effects =>
  withReplies({ replies: [reply], changes: [], context });

function effectsOf(
  recorded: RecordedRequest,
  rules: DataRules,
): Pick<TestRequest, 'changes' | 'places' | 'touches' | 'rewrites'> {
  const { reads, writes } = resourcesOf(recorded.statements.filter(({ protocol }) => protocol !== 'http'));
  const background = rules.background.filter(({ table }) => !writes.includes(table));
  const [facts = []] = factsOf([recorded], { ...rules, background });
  const changes = facts.map(({ change }) => change);
  const changed = tablesOf(changes);
  return {
    changes,
    places: changedPlacesOf(facts),
    touches: tablesOf(recorded.changes).filter((table) => !changed.includes(table)),
    // A script may write any key, so the reads say which.
    rewrites: reads.filter((table) => overlaps([table], writes) && !overlaps([table], changed)),
  };
}

/** Many routes of a suite share their writing code, such as that of a middleware or of an older version of the API. */
function codePathOf({ origin, reply, statements }: RecordedRequest, name: string, writes: readonly string[]): string {
  const sitesOf = (some: readonly Statement[]): readonly string[] => [...new Set(some.map(({ site }) => site))].sort();
  if (origin === undefined) return JSON.stringify([name, reply.kind, sitesOf(statements)]);
  const untilLastWrite = statements.slice(0, statements.findLastIndex((each) => each.writes.length > 0) + 1);
  return JSON.stringify([reply.kind, sitesOf(untilLastWrite.filter((each) => conflicts(each, { reads: [], writes })))]);
}

export function testRequestsOf(requests: readonly RecordedTwice[], rules: DataRules): readonly TestRequest[] {
  const rowNames = rowNamesOf(requests);
  return requests.map(([recorded, again], index) => {
    const { request, position, reply } = recorded;
    const searched = recorded.lookups.map(({ value }) => value);
    // Stored names spell out the inferred values, which only `:name` matches.
    const searchedIds = recorded.lookups.flatMap(({ value, isInferred }) => (isInferred ? [] : value));
    // A harvested request must keep its name if only its own test is harvested.
    const ids =
      recorded.origin === undefined ? rowNames : new Set([...rowNamesOf([[recorded, again]]), ...searchedIds]);
    const ownName = requestNameOf(request, again.request, ids);
    const name = recorded.origin === undefined ? ownName : withoutRowNames(ownName, recorded.origin.route, searched);
    const effects = effectsOf(recorded, rules);
    const statements = recorded.statements.map((each) => withoutWritesTo(each, effects.touches));
    const { reads, writes } = resourcesOf([...statements, { reads: [], writes: tablesOf(effects.changes) }]);
    // A lock is not among the changes, but a race or a crash may make it last.
    const writesWithoutChange =
      statements.some((each) => each.protocol === 'redis' && each.commits) ||
      (reply.kind === 'ok' && effects.rewrites.length > 0);
    return {
      ...recorded,
      ...effects,
      index,
      name,
      signature: JSON.stringify([name, reply.kind, reads.toSorted(), writes.toSorted(), effects.places]),
      codePath: codePathOf({ ...recorded, statements }, name, writes),
      user: String(request.headers.filter(([header]) => identifiesUser(header))),
      reads,
      writes,
      isWriting: effects.changes.length > 0 || (position[1] === 0 && writesWithoutChange),
      statements,
      values: Object.fromEntries(
        Object.entries(recorded.values).filter(([path, value]) => again.values[path] !== value),
      ),
      replies: [replyRowsOf(recorded), replyRowsOf(again)],
    };
  });
}

/** A harvested case that ends the server cannot warm it up. */
export const needsColdRuns = (requests: readonly TestRequest[]): boolean =>
  requests.some(({ position, reply }) => !isWarm({ position }) && reply.status === undefined);
