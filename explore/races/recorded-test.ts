/** Records a test with two seeds, and derives from that what each request does and which of its values are generated. */

import { factsOf } from '../../checkers/serial/facts.ts';
import type { DataRules } from '../../checkers/serial/generated-values.ts';
import { changedPlacesOf, withLearnedValues } from '../../checkers/serial/learning.ts';
import { resourcesOf, withoutWritesTo } from '../../harness/races/access.ts';
import type { HttpRequest } from '../../harness/races/http-messages.ts';
import { requestNameOf } from '../../harness/races/names.ts';
import type { Background, KeyedChange, RecordedRequest, Recording } from '../../harness/races/trial.ts';
import { commandWorkload } from '../../harness/scenarios/scenario.ts';
import { plural } from '../../history/display.ts';
import type { Trials } from './trials.ts';

export interface TestRequest extends RecordedRequest {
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
  readonly isWriting: boolean;
  /** Its changes that are compared. */
  readonly changes: readonly KeyedChange[];
  /** Its values that depend on the seed. */
  readonly values: RecordedRequest['values'];
}

export interface RecordedTest {
  readonly trials: Trials;
  readonly requests: readonly TestRequest[];
  readonly rules: DataRules;
  readonly background: Background;
  /** The places that change without a request. Serial runs may reveal more of them. */
  readonly backgroundPlaces: Set<string>;
  /** The places that some pairs do not compare, because their numbers vary in serial runs or a restart changes them. */
  readonly unstablePlaces: Set<string>;
  readonly unreadableLinks: readonly string[];
  readonly uncompared: Recording['uncompared'];
}

const credentialHeader = /^(?:authorization|cookie)$|(?:auth|access|session)-token|api-?key|user(?:-id)?$/i;

const namingColumn = /^(?:id|name|user_?name|login|handle|slug|email)$/i;

function rowNamesOf({ requests }: Recording): ReadonlySet<string> {
  const cells = requests.flatMap(({ changes }) => changes).flatMap(({ after = {} }) => Object.entries(after));
  return new Set(cells.flatMap(([column, value]) => (value && namingColumn.test(column) ? String(value) : [])));
}

const tablesOf = (changes: readonly KeyedChange[]): readonly string[] => [
  ...new Set(changes.map(({ table }) => table)),
];

/** A test with concurrent requests may send them in another order in its second run. */
function mayBeSame(one: HttpRequest, other: HttpRequest): boolean {
  const [a, b] = [requestNameOf(one).split('/'), requestNameOf(other).split('/')];
  return a.length === b.length && a[0] === b[0] && a[1] === b[1];
}

function testRequestsOf(first: Recording, second: Recording, rules: DataRules): readonly TestRequest[] {
  const repeats = new Map(second.requests.map((each) => [String(each.position), each]));
  const backgroundSites = new Set(first.idle?.background.sites);
  const rowNames = rowNamesOf(first);
  return first.requests.map((recorded, index) => {
    const { request, position, reply, statements } = recorded;
    const repeat = repeats.get(String(position));
    const again = repeat !== undefined && mayBeSame(request, repeat.request) ? repeat : recorded;
    const name = requestNameOf(request, again.request, rowNames);
    const changes = factsOf(recorded.changes, rules).map(({ change }) => change);
    const changed = tablesOf(changes);
    const touches = tablesOf(recorded.changes).filter((table) => !changed.includes(table));
    const own = statements
      .filter(({ site }) => !backgroundSites.has(site))
      .map((each) => withoutWritesTo(each, touches));
    const { reads, writes } = resourcesOf([...own, { reads: [], writes: changed }]);
    return {
      ...recorded,
      index,
      name,
      signature: JSON.stringify([
        name,
        reply.kind,
        reads.toSorted(),
        writes.toSorted(),
        changedPlacesOf(changes, rules),
      ]),
      codePath: JSON.stringify([name, reply.kind, [...new Set(own.map(({ site }) => site))].sort()]),
      user: String(request.headers.filter(([header]) => credentialHeader.test(header))),
      reads,
      writes,
      touches,
      // A key that expires soon is not among the changes, but a race or a crash may make it last.
      isWriting:
        changes.length > 0 || (position[1] === 0 && own.some((each) => each.protocol === 'redis' && each.commits)),
      changes,
      statements: own,
      values: Object.fromEntries(
        Object.entries(recorded.values).filter(([path, value]) => again.values[path] !== value),
      ),
    };
  });
}

function explainNoRequests(isCommand: boolean, { directStatements }: Recording): string {
  if (!isCommand) return "sent no request to the application. Take the address of each request from url('app', PATH).";
  const remedy =
    "Tests that call the application in-process, as with Django's test client or supertest(app), cannot be raced: send HTTP requests to the address in FTEST_URL.";
  return directStatements > 0
    ? `sent ${plural(directStatements, 'statement')} to a database itself, but no request to the application. ${remedy}`
    : `sent no request to the application. ${remedy}`;
}

/** Resolves with a message for the user if the test cannot be used. */
export async function recordTest(trials: Trials, ignored: readonly string[]): Promise<RecordedTest | string> {
  const { workload } = trials.test.spec;
  const isCommand = workload === commandWorkload;
  const subject = isCommand ? 'The test command' : `The scenario ${workload}`;
  const { recording: first, ...report } = await trials.record();
  const failure = report.exit ?? report.failure ?? report.brokenRules?.reason;
  if (failure !== undefined || first === undefined) {
    const last = first?.requests.at(-1);
    const when = last
      ? `after ${requestNameOf(last.request)} got ${last.reply.status ?? 'no reply'}`
      : 'before its first request';
    const advice = isCommand && first?.requests.length === 0 ? '\nThe application is at the address in FTEST_URL.' : '';
    return `${subject} failed without any concurrency or fault${first ? `, ${when}` : ''}: ${failure}${advice}`;
  }
  if (first.idle === undefined) return `${subject} ${explainNoRequests(isCommand, first)}`;
  const { recording: second, failure: laterFailure } = await trials.recordAgain();
  if (laterFailure !== undefined || second === undefined)
    return `${subject} passed once, but failed with another seed: ${laterFailure}`;

  const { nowMs, idColumns, idle, unreadableLinks, uncompared } = first;
  const given: DataRules = { nowMs, idColumns, ignored, generated: new Map() };
  const backgroundPlaces = changedPlacesOf(idle.changes, given);
  const changesOf = ({ requests }: Recording): readonly KeyedChange[] => requests.flatMap(({ changes }) => changes);
  const rules = withLearnedValues(
    { ...given, ignored: [...ignored, ...backgroundPlaces] },
    [changesOf(first), changesOf(second)],
    false,
  );
  const requests = testRequestsOf(first, second, rules);
  return {
    trials,
    requests,
    rules,
    background: idle.background,
    backgroundPlaces: new Set(backgroundPlaces),
    unstablePlaces: new Set(),
    unreadableLinks,
    uncompared,
  };
}
