/**
 * Decides whether experiments start from an application that has already served the whole test once. One that loads its code and
 * its schema lazily otherwise does so in every run. Only the databases are reset, so a further recording must show that the
 * application has remembered nothing that matters.
 */

import { isDeepStrictEqual } from 'node:util';
import { overlaps, resourcesOf } from '../../harness/races/access.ts';
import type { GapCode } from '../../harness/races/gaps.ts';
import { mayBeginJob, readsCatalog } from '../../harness/races/jobs.ts';
import type { RecordedRequest, Recording, Statement } from '../../harness/races/trial.ts';
import { outlineOf } from './recorded-behaviour.ts';
import type { RecordedTest } from './recorded-test.ts';
import { Replays } from './replays.ts';

/** Every run plays the warm-up back, which costs about 10 ms for each request. */
const requestsMax = 30;

/** Requests that read the database's catalog this often are the sign of lazy loading. Other applications gain less than the playback costs. */
const catalogReadsMin = 20;

const gapsOfOtherState: readonly GapCode[] = ['files', 'other-servers', 'omitted-data', 'unreadable-traffic', 'stream'];

function wouldPay({ trials, requests }: RecordedTest): boolean {
  const catalogReads = requests.flatMap(({ statements }) => statements.filter(({ reads }) => reads.some(readsCatalog)));
  return trials.hasCostlyStart && requests.length <= requestsMax && catalogReads.length >= catalogReadsMin;
}

/** Whether the requests alone change data, and only in PostgreSQL. */
function canBeUndone({ trials, requests, jobs, background, directStatements, gaps }: RecordedTest): boolean {
  return (
    trials.source.kind !== 'harvest' &&
    jobs.length + background.sites.length + directStatements === 0 &&
    !gaps.all.some(({ code }) => gapsOfOtherState.includes(code)) &&
    requests.every(
      ({ exclusion, statements }) =>
        exclusion === undefined && statements.every((each) => each.protocol === 'postgres' && !each.isFromWorker),
    )
  );
}

/**
 * A warm application may omit its reads of the tables that no request writes. The statements of work after a reply are not compared,
 * because they fall into the next request or not, depending on their timing.
 */
function behavesAsCold(
  { requests: warm }: Recording,
  { mainRecording: { requests: cold }, strayWork }: RecordedTest,
): boolean {
  const all = [...cold, ...warm].flatMap(({ statements }) => statements);
  const { writes } = resourcesOf(all);
  const laterSites = new Set([...strayWork, ...all.filter(({ isAfterReply }) => isAfterReply)].map(({ site }) => site));
  const isCompared = (each: Statement): boolean =>
    mayBeginJob(each) && !laterSites.has(each.site) && overlaps([...each.reads, ...each.writes], writes);
  const behaviourOf = ({ reply, changes, statements }: RecordedRequest): unknown => [
    reply.kind,
    reply.status,
    changes.map(outlineOf).sort(),
    statements
      .filter(isCompared)
      .map(({ site }) => site)
      .sort(),
  ];
  return isDeepStrictEqual(warm.map(behaviourOf), cold.map(behaviourOf));
}

export async function chooseWarmUp(test: RecordedTest): Promise<void> {
  if (!wouldPay(test) || !canBeUndone(test)) return;
  const replays = new Replays(test.requests);
  await test.trials.tryWarmUp(
    test.requests.map((request) => replays.replayOf(request)),
    (recording) => behavesAsCold(recording, test),
  );
}
