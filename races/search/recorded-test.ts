/** Records a test with two seeds, and derives from that which of its values are generated. */

import { ProgramHung } from '../../harness/diagnostics/failures.ts';
import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import { capitalize, plural, truncate } from '../../history/display.ts';
import { Gaps } from '../model/gaps.ts';
import { describeSource } from '../model/request-source.ts';
import type { Background, Recording, Statement } from '../model/trial.ts';
import { allowances } from '../serial/allowances/allowances.ts';
import { type DataRules, exactRules } from '../serial/generated-values.ts';
import { noteBlindSpots } from './blind-spots.ts';
import { losesOnlyDerived, withUsefulRequests } from './derived-requests.ts';
import { noteLostRoutes, replaysNothing } from './harvested-routes.ts';
import type { TestJob } from './jobs/test-jobs.ts';
import { withCredentials } from './session-credentials.ts';
import { mayBeOfJob, type RecordedTwice, recordedTwice, type TestRequest, testRequestsOf } from './test-requests.ts';
import type { Trials } from './trials.ts';

export interface RecordedTest {
  readonly trials: Trials;
  readonly requests: readonly TestRequest[];
  /** Each job once for every request after which it has worked. Empty until `withJobs`. */
  readonly jobs: readonly TestJob[];
  /** The names of the jobs that have changed nothing. */
  readonly idleJobs: readonly string[];
  /** The periodic ones among them. */
  readonly idleTicks: readonly TestJob[];
  /** See `Recording.idle`. */
  readonly plainPollers: readonly string[];
  /** The well-known queue libraries that the application uses. */
  readonly queues: readonly string[];
  /** One statement for each site that was sent outside a request. */
  readonly strayWork: readonly Statement[];
  readonly backendRoles: Recording['backendRoles'];
  readonly readers: Recording['readers'];
  readonly rules: DataRules;
  readonly background: Background;
  readonly attemptCounters: readonly string[];
  readonly sessionTables: readonly string[];
  /** The tables in which the serial runs of some pair have revealed further background work. Only that pair ignores them. */
  readonly backgroundPlaces: Set<string>;
  /** Whether the requests with each signature behave the same with moved sequences, as far as that is known. */
  readonly toleratesMove: Map<string, boolean>;
  readonly gaps: Gaps;
  /** Whether the test or one of its requests has failed in the first recording, but not in the second. */
  readonly hasFailedOnlyAtFirst: boolean;
  /** A message if so little of the test has worked that the search cannot be valid. */
  readonly problem?: string | undefined;
}

/** The times in seed data precede the test by the preparation and the boot, and in real time by the age of the cache. */
const seedAgeMsMax = 75 * 60_000;

const failureLengthMax = 300;

function explainNoRequests(isCommand: boolean, { directStatements }: Recording): string {
  if (!isCommand) return "sent no request to the application. Take the address of each request from url('app', PATH).";
  const remedy =
    "Tests that call the application in-process, as with Django's test client or supertest(app), need --harvest in place of --test.";
  return directStatements > 0
    ? `sent ${plural(directStatements, 'statement')} to a database itself, but no request to the application. ${remedy}`
    : `sent no request to the application. ${remedy}`;
}

/** Returns the first line, those of a command's output that seem to name what failed, and the hints. */
function abridgeFailure(failure: string, hints: readonly string[]): string {
  const [first, ...output] = failure.split('\n').map((line) => line.trim());
  return truncate(
    [first, ...output.filter((line) => /fail|error|not ok|[✕✖×]/i.test(line)), ...hints].join('; '),
    failureLengthMax,
  );
}

function rulesOf(
  first: Recording,
  second: Recording,
  requests: readonly RecordedTwice[],
  ignored: readonly string[],
): DataRules {
  const last = first.requests.findLast(({ origin }) => !origin?.isAtOwnTime) ?? first.requests.at(-1)!;
  const { startMs, endMs } = last.context;
  const given: DataRules = {
    ...allowances.ignoredData.rule(exactRules, ignored),
    recentMs: [startMs - seedAgeMsMax, endMs],
    idColumns: first.idColumns,
  };
  const learned = allowances.generatedValues.rule(
    given,
    requests.filter(([one, other]) => one.request !== other.request),
    false,
  );
  const ofRequests = requests.flatMap((twice) => twice[0].changes.filter((change) => !mayBeOfJob(change, twice)));
  return {
    ...learned,
    background: allowances.backgroundData.recognize(
      [first.idle?.changes ?? [], second.idle?.changes ?? []],
      ofRequests,
    ),
  };
}

function gapsOf(
  { streams, omitted, uncompared, unreadableLinks, sourceGaps }: Recording,
  requests: readonly TestRequest[],
): Gaps {
  const gaps = new Gaps(sourceGaps)
    .add('stream', streams)
    .add('omitted-data', omitted)
    .add('unreadable-traffic', unreadableLinks);
  for (const { name, exclusion } of requests) {
    if (exclusion !== undefined && exclusion !== 'not-replayed') gaps.add(exclusion, [name]);
  }
  for (const { role, file, isIncidental } of uncompared) {
    if (file === undefined) gaps.add('other-servers', [role]);
    else gaps.add(isIncidental ? 'incidental-files' : 'files', [`${file} on ${role}`]);
  }
  return gaps;
}

/** Whether a request that may write has failed only in the first recording. */
function failsOnlyAtFirst(first: Recording, second: Recording): boolean {
  const passed = new Set(
    second.requests.flatMap(({ position, reply }) => (reply.kind === 'ok' ? String(position) : [])),
  );
  return first.requests.some(
    ({ position, reply }) => position[1] === 0 && reply.kind !== 'ok' && passed.has(String(position)),
  );
}

/**
 * Resolves with a message for the user if the test cannot be used. The code for source lines needs variables such as PYTHONPATH,
 * and an application may work only if it can set those itself. After a sign of that, the test is recorded again without the code.
 * If that does not help, the shifted clocks of the first recording may have passed a deadline, so it is recorded with a small shift.
 */
export async function recordTest(trials: Trials, ignored: readonly string[]): Promise<RecordedTest | string> {
  const fallback = trials.withLateStackTags();
  if (fallback === undefined) return recordWith(trials, ignored);
  try {
    const test = await recordWith(trials, ignored);
    if (isConsistent(test)) return test;
  } catch (error) {
    // The whole command starts again after these.
    if (error instanceof SupervisorNeeded || error instanceof ProgramHung) throw error;
  }
  const test = await recordWith(fallback, ignored);
  const earlier = isConsistent(test) ? undefined : fallback.withSmallClockShift();
  const repeated = earlier && (await recordWith(earlier, ignored));
  return repeated !== undefined && isConsistent(repeated) ? repeated : test;
}

const isConsistent = (test: RecordedTest | string): boolean => typeof test !== 'string' && !test.hasFailedOnlyAtFirst;

async function recordWith(trials: Trials, ignored: readonly string[]): Promise<RecordedTest | string> {
  const isCommand = trials.source.kind === 'command';
  const name = describeSource(trials.source);
  const subject = capitalize(name);
  const report = await trials.record();
  const { recording, failure, brokenRules, isFatal, hints = [] } = report;
  const first = recording && withUsefulRequests(recording);
  const exit = recording && losesOnlyDerived(recording) ? undefined : report.exit;
  const withHints = (text: string | undefined): string => [text, ...hints].join('\n');
  const hasChanges = first?.requests.some(({ changes }) => changes.length > 0);
  const survivesExit = trials.source.kind === 'harvest' && hasChanges;
  const obstacle =
    (survivesExit ? undefined : exit) ?? (hasChanges && !isFatal ? undefined : failure) ?? brokenRules?.reason;
  if (obstacle !== undefined || first === undefined) {
    const isEarly = first?.requests.length === 0;
    const advice = isCommand && isEarly ? '\nThe application is at the address in FTEST_URL.' : '';
    return `${subject} failed without any concurrency or fault${isEarly ? ', before its first request' : ''}: ${withHints(obstacle)}${advice}`;
  }
  const [unsent] = first.sourceGaps?.find(({ code }) => code === 'not-replayed')?.subjects ?? [];
  if (first.idle === undefined && unsent !== undefined)
    return `${subject} has no request that can be sent, starting with ${unsent}.`;
  if (first.idle === undefined) return `${subject} ${explainNoRequests(isCommand, first)}`;
  const { recording: second, failure: laterFailure } = replaysNothing(first.requests)
    ? report
    : await trials.recordAgain(report);
  if (second === undefined || second.requests.length === 0)
    return `${subject} ran once, but failed with another seed: ${withHints(laterFailure)}`;

  const recorded = recordedTwice(first, second);
  const learned = rulesOf(recording!, second, recorded, ignored);
  const requests = testRequestsOf(recorded, learned);
  const rules = { ...learned, keptKeys: allowances.cachedKeys.recognize(recorded.map(([request]) => request)) };
  const gaps = gapsOf(first, requests);
  noteBlindSpots(gaps, rules);
  noteLostRoutes(gaps, trials.source, requests);
  const anyFailure = failure ?? laterFailure ?? exit;
  const problem =
    trials.source.kind === 'har' && anyFailure ? `${subject} failed: ${withHints(anyFailure)}` : undefined;
  if (anyFailure !== undefined && problem === undefined)
    gaps.add('test-failed', [`${name} (${abridgeFailure(anyFailure, hints)})`]);
  const { strayWork } = first.idle;
  const statements = [...strayWork, ...requests.flatMap((request) => request.statements)];
  if (!trials.canTestJobs)
    gaps.add('background-work', [
      ...first.idle.nodes,
      ...strayWork.flatMap(({ from, isFromWorker }) => (isFromWorker ? from : [])),
    ]);
  return {
    trials,
    requests,
    jobs: [],
    idleJobs: [],
    idleTicks: [],
    plainPollers: first.idle.plainPollers ?? [],
    queues: [...new Set(statements.flatMap(({ queue }) => queue?.library ?? []))],
    strayWork,
    backendRoles: first.backendRoles,
    readers: first.readers,
    rules,
    background: first.idle.background,
    attemptCounters: allowances.countedAttempts.recognize(requests),
    sessionTables: allowances.spareSessions.recognize(withCredentials(requests), rules),
    backgroundPlaces: new Set(),
    toleratesMove: new Map(),
    gaps,
    hasFailedOnlyAtFirst: failsOnlyAtFirst(first, second) || (failure !== undefined && laterFailure === undefined),
    problem,
  };
}
