/**
 * Decides whether experiments start from an application that has already served the whole test once. One that loads its code and
 * its schema lazily otherwise does so in every run. Only the databases are reset, so a further recording must show that the
 * application has remembered nothing that matters.
 */

import { isDeepStrictEqual } from 'node:util';
import { differencesOf } from '../../checkers/serial/differences.ts';
import { overlaps, resourcesOf } from '../../harness/races/access.ts';
import type { GapCode } from '../../harness/races/gaps.ts';
import { mayBeginJob, readsCatalog } from '../../harness/races/jobs.ts';
import type { RecordedRequest, Recording, Statement } from '../../harness/races/trial.ts';
import { descriptorOf } from '../../harness/systems/databases.ts';
import { outlineOf } from './recorded-behaviour.ts';
import type { RecordedTest } from './recorded-test.ts';
import { Replays } from './replays.ts';

/** Every run plays the warm-up back, which costs about 10 ms for each request. */
const requestsMax = 30;

/** Requests that read the database's catalog this often are the sign of lazy loading. Without it, the playback may cost more than it saves. */
const catalogReadsMin = 20;

const gapsOfOtherState: readonly GapCode[] = ['files', 'other-servers', 'omitted-data', 'unreadable-traffic', 'stream'];

function wouldPay({ trials, requests }: RecordedTest): boolean {
  const catalogReads = requests.flatMap(({ statements }) => statements.filter(({ reads }) => reads.some(readsCatalog)));
  return trials.hasCostlyStart && requests.length <= requestsMax && catalogReads.length >= catalogReadsMin;
}

/** Whether the requests alone change data, and only in databases that can undo that. */
function canBeUndone({ trials, requests, jobs, background, directStatements, gaps }: RecordedTest): boolean {
  return (
    trials.source.kind !== 'harvest' &&
    jobs.length + background.sites.length + directStatements === 0 &&
    !gaps.all.some(({ code }) => gapsOfOtherState.includes(code)) &&
    requests.every(
      ({ exclusion, statements }) =>
        exclusion === undefined &&
        statements.every((each) => descriptorOf(each.protocol)?.canUndoChanges && !each.isFromWorker),
    )
  );
}

/**
 * A warm application may omit its reads of the tables that no request writes. Work after a reply falls into its own request or the
 * next, depending on its timing, so its sites are not compared in those two.
 */
function behavesAsCold({ requests: warm }: Recording, { mainRecording, strayWork, rules }: RecordedTest): boolean {
  const { requests: cold } = mainRecording;
  const statementsOf = (requests: readonly RecordedRequest[]): readonly Statement[] =>
    requests.flatMap(({ statements }) => statements);
  const isLate = ({ isAfterReply }: Statement): boolean => isAfterReply;
  const all = statementsOf([...cold, ...warm]);
  const { writes } = resourcesOf(all);
  const lateSites = new Set([...strayWork, ...all.filter(isLate)].map(({ site }) => site));
  const behaviourOf = ({ reply, changes, statements }: RecordedRequest, index: number): unknown => {
    const hasLateWork = statementsOf(cold.slice(Math.max(0, index - 1), index + 1)).some(isLate);
    const sites = statements
      .filter((each) => mayBeginJob(each) && overlaps([...each.reads, ...each.writes], writes))
      .flatMap(({ site }) => (hasLateWork && lateSites.has(site) ? [] : site));
    return [reply.kind, reply.status, changes.map(outlineOf).sort(), sites.sort()];
  };
  return (
    isDeepStrictEqual(warm.map(behaviourOf), cold.map(behaviourOf)) &&
    warm.every((request, index) => differencesOf(request, cold[index]!, rules).length === 0)
  );
}

export async function chooseWarmUp(test: RecordedTest): Promise<void> {
  if (!wouldPay(test) || !canBeUndone(test)) return;
  const replays = new Replays(test.requests);
  await test.trials.tryWarmUp(
    test.requests.map((request) => replays.replayOf(request)),
    (recording) => behavesAsCold(recording, test),
  );
}
