/**
 * Chooses the earlier requests of a long test that a pair does not need. An application without checkpoints would serve them
 * again in every run, so that a search would take quadratic time.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import { overlaps } from '../../harness/races/access.ts';
import type { RecordedAnswer } from '../../harness/races/trial.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest } from './recorded-test.ts';
import { Replays } from './replays.ts';
import type { TestRequest } from './test-requests.ts';

/** A run that leaves out requests cannot use the databases' later checkpoints, so it must leave out most. */
const answersMin = { count: 12, share: 0.75 };

const replaysOfTests = new WeakMap<RecordedTest, Replays>();

/** The effects of any other request are unknown, or may reach beyond the databases. */
const onlyChangesData = ({ changes, statements }: TestRequest): boolean =>
  changes.length > 0 &&
  statements.every((each) => each.protocol !== 'http' && !each.isAfterReply && !each.isFromWorker);

/** Jobs, audits, and the test's own statements may use any data. */
const hasOtherReaders = ({ trials, jobs, strayWork, directStatements }: RecordedTest): boolean =>
  trials.hasAudit || jobs.length + strayWork.length + directStatements > 0;

/** Returns the answers that the test gets from the recording, or undefined if all of its requests should be sent. */
export function recordedAnswersFor(test: RecordedTest, pair: Pair): readonly RecordedAnswer[] | undefined {
  const { first, second, setUps, expectsOnce } = pair;
  if (!test.trials.repeatsEarlierRequests || hasOtherReaders(test) || expectsOnce || first.index < answersMin.count)
    return undefined;
  const replays = getOrInsert(replaysOfTests, test, () => new Replays(test.requests));
  const needed = { tables: new Set<string>(), names: new Set<string>(), positions: new Set<string>() };
  const send = (request: TestRequest): void => {
    needed.names.add(request.name);
    for (const table of [...request.reads, ...request.writes]) needed.tables.add(table);
    for (const { sources } of replays.replayOf(request).bindings)
      for (const { position } of sources) needed.positions.add(String(position));
  };
  const ofSetUp = new Set(setUps[0]?.map(({ position }) => String(position)));
  for (const request of [first, second, ...test.requests.filter(({ position }) => ofSetUp.has(String(position)))])
    send(request);

  const answers: RecordedAnswer[] = [];
  for (const request of test.requests.slice(0, first.index).reverse()) {
    const { name, position, writes, response } = request;
    const isNeeded =
      needed.names.has(name) || needed.positions.has(String(position)) || overlaps(writes, [...needed.tables]);
    if (isNeeded || response === undefined || !onlyChangesData(request)) send(request);
    else answers.push({ position, response });
  }
  return answers.length >= Math.max(answersMin.count, answersMin.share * first.index) ? answers : undefined;
}
