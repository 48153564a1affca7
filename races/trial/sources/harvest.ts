/** Sends the cases of a harvest. Each brings its own data, so an experiment can skip the others. */

import { request as startRequest } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { protocolOfUrl } from '../../../harness/systems/databases.ts';
import { contextHeader } from '../../harvest/adapter-files.ts';
import { ForeignCopy } from '../../harvest/copies/copier.ts';
import { copiers } from '../../harvest/copies/copiers.ts';
import { keyOfContext, readCaseData, readHarvest } from '../../harvest/stored-harvest.ts';
import { caseAt, isWarm, startOfCase, warmUpCases } from '../../model/harvest/case-positions.ts';
import type { DataCopy, HarvestedCase, HarvestedRequest } from '../../model/harvest/harvest.ts';
import { mayApproachLimit, requestsOf } from '../../model/harvest/repetitions.ts';
import { hasWorkerRole } from '../../model/harvest/workers.ts';
import type { RecordedRequest } from '../../model/trial.ts';
import { announceFailure } from '../replay-watch.ts';
import { atOwnTime, hasMovedClock, isImprovement, mayNeedOtherTime, ownTimeOf } from './own-time.ts';
import type { Sender, SenderSetting } from './sender.ts';

/** The time for the background work of the first cases, which must not write into the data of the next. */
const warmUpJobsMs = 1000;

const casesPerNotice = 50;

async function load(data: DataCopy, { nodes, context }: SenderSetting): Promise<void> {
  for (const { node, role = node, superuserUrl: url } of nodes) {
    const protocol = protocolOfUrl(url);
    if (protocol !== undefined && Object.hasOwn(data, role))
      await copiers[protocol].load(url!, data[role]!, context.signal);
  }
}

/** Resolves once the response begins, or the connection fails. The recording has the outcome. */
function send(url: string, { method, path, headers, body, context }: HarvestedRequest): Promise<void> {
  const hasHost = headers.some(([name]) => name.toLowerCase() === 'host');
  const added = [
    ...(hasHost ? [] : [['Host', 'localhost']]),
    ...(Object.keys(context).length === 0 ? [] : [[contextHeader, keyOfContext(context)]]),
    ['Content-Length', String(body.length)],
  ];
  return new Promise((resolve) => {
    const outgoing = startRequest(url, { method, path, headers: [...headers, ...added].flat(), agent: false });
    outgoing.on('error', () => resolve());
    outgoing.on('response', (incoming) => {
      incoming.on('error', () => {}).resume();
      resolve();
    });
    outgoing.end(Buffer.from(body, 'latin1'));
  });
}

/** Returns a clause. A database's message may quote a value, so only its code and the names of its place are used. */
function describeSetUpError(error: unknown): string {
  if (error instanceof ForeignCopy) return error.message;
  const { code, table, column } = error as Partial<Record<'code' | 'table' | 'column', string>>;
  const place = table === undefined ? '' : ` in ${[table, column].filter(Boolean).join('.')}`;
  return `its case could not be set up: error ${code ?? 'without a code'}${place}`;
}

/** The errors of databases, of connections, and of invalid requests have a code, or are plain. */
const isOwnDefect = (error: unknown): boolean =>
  (error instanceof TypeError || error instanceof RangeError || error instanceof SyntaxError) && !('code' in error);

interface CaseSetting extends SenderSetting {
  readonly url: string;
  readonly folder: string;
  readonly harvested: HarvestedCase<string>;
  readonly index: number;
  readonly suiteEndMs: number;
}

/** Resolves with the recorded requests. An experiment has none, and ends the case at its own position. */
async function attemptCase(setting: CaseSetting, isAtOwnTime: boolean): Promise<readonly RecordedRequest[]> {
  const { url, folder, harvested, index, observer } = setting;
  const { data, derivation } = harvested;
  await load(readCaseData(folder, data), setting);
  observer.reset(startOfCase(index));
  const recorded: RecordedRequest[] = [];
  for (const request of requestsOf(harvested)) {
    observer.expect({ ...request, derivation, isAtOwnTime });
    await send(url, request);
    const latest = observer.latest();
    if (latest === undefined) continue;
    recorded.push(latest);
    if (derivation === 'repetition' ? !mayApproachLimit(latest) : derivation && latest.exclusion) break;
  }
  return recorded;
}

/** The first recording tries a case again at the other time if it has not replayed, and keeps the better attempt. */
async function sendCase(setting: CaseSetting): Promise<readonly RecordedRequest[]> {
  const { harvested, index, suiteEndMs, trial, observer } = setting;
  const attempt = (isAtOwnTime: boolean): Promise<readonly RecordedRequest[]> =>
    isAtOwnTime ? atOwnTime(harvested, setting, () => attemptCase(setting, true)) : attemptCase(setting, false);
  if (trial.casesAtOwnTime !== undefined) return attempt(trial.casesAtOwnTime.includes(index));
  const prefersOwnTime = hasMovedClock(harvested, suiteEndMs);
  const first = await attempt(prefersOwnTime);
  if (ownTimeOf(harvested) === undefined || !mayNeedOtherTime(first)) return first;
  const second = await attempt(!prefersOwnTime);
  const [kept, other] = isImprovement(first, second) ? [second, first] : [first, second];
  observer.withdraw(other);
  return kept;
}

/**
 * A derived case is recorded only if its requests have replayed with the data of their own tests. A variant may have no case of its
 * own, so any request of its route counts.
 */
function isWorthRecording(
  { requests, derivation }: HarvestedCase<string>,
  replayed: readonly RecordedRequest[],
): boolean {
  if (derivation === undefined || derivation === 'limit') return true;
  return requests.every(({ route, test }) =>
    replayed.some(
      (each) =>
        each.origin?.route === route &&
        (each.origin.test === test || derivation === 'variant') &&
        (derivation !== 'repetition' || mayApproachLimit(each)),
    ),
  );
}

export const sendHarvest: Sender<'harvest'> = async ({ folder }, setting) => {
  const { trial, urls, stopped, observer, gaps, scope } = setting;
  const [url = ''] = urls.values();
  const { cases, readers, endedAtMs } = readHarvest(folder);
  const wanted = trial.experiment && caseAt(trial.experiment.position);
  const warmsUp = trial.experiment !== undefined && isWarm(trial.experiment);
  const hasWorkers = hasWorkerRole(setting.test, setting.system);
  observer.offer(readers);
  const replayed: RecordedRequest[] = [];
  let isFirst = true;
  for (const [index, harvested] of cases.entries()) {
    const { requests, derivation } = harvested;
    if (warmsUp && index === warmUpCases) {
      await sleep(warmUpJobsMs);
      scope.checkpoint?.();
    }
    if (index !== (wanted ?? index) && !(warmsUp && index < warmUpCases && derivation === undefined)) continue;
    if (wanted === undefined && index > 0 && index % casesPerNotice === 0)
      scope.announce?.(`recorded ${index} of ${cases.length} cases with seed ${setting.test.spec.seed}`);
    if (wanted === undefined && !isWorthRecording(harvested, replayed)) continue;
    try {
      const recorded = await sendCase({ ...setting, url, folder, harvested, index, suiteEndMs: endedAtMs });
      const [first] = recorded;
      if (trial.watchesIdle && isFirst && first?.origin) announceFailure(first.origin, setting);
      isFirst &&= first === undefined;
      if (derivation === undefined) replayed.push(...recorded.filter(({ exclusion }) => exclusion === undefined));
      if (warmsUp && hasWorkers && index < warmUpCases) await sleep(trial.experiment.background.pollMs + warmUpJobsMs);
    } catch (error) {
      if (stopped.aborted) return undefined;
      if (isOwnDefect(error)) throw error;
      if (index === wanted) return describeSetUpError(error);
      if (derivation === undefined || derivation === 'limit')
        gaps.add('not-replayed', [`${requests[0]!.route} (${describeSetUpError(error)})`]);
    }
  }
  return undefined;
};
