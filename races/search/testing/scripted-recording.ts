/** Records the test of a scripted application, and watches its jobs. */

import type { Position } from '../../../application/http/http-messages.ts';
import { resourcesOf } from '../../../application/statements/access.ts';
import { deviationFromTest } from '../../model/harvest/deviation.ts';
import type { HarvestedRequest } from '../../model/harvest/harvest.ts';
import type { Burst } from '../../model/jobs.ts';
import type { Installation } from '../../model/queues.ts';
import type {
  Experiment,
  RecordedRequest,
  Recording,
  RequestOrigin,
  Statement,
  TrialReport,
} from '../../model/trial.ts';
import { exclusionOf } from '../../trial/exclusion.ts';
import { deletesAllData, truncates } from '../../trial/resets.ts';
import type { ScriptedRequest } from './scripted-application.ts';
import { asWorker, runContext, type ScriptedCluster } from './scripted-cluster.ts';

const hourMs = 3_600_000;

/** The stops of a watched day at which a job runs. */
const stopsBySchedule = { once: [0], hourly: [1], constant: [0, 1, 2, 3] };

const installationsIn = (statements: readonly Statement[]): readonly Installation[] =>
  statements.flatMap(({ queue, writes }) =>
    queue ? { library: queue.library, store: 'redis', prefix: '', queue: writes[0]?.split(' ')[1] } : [],
  );

function originOf(
  { method, path, harvested }: ScriptedRequest,
  status: number | undefined,
  statements: readonly Statement[],
): RequestOrigin | undefined {
  if (harvested === undefined) return undefined;
  const expected: Partial<HarvestedRequest> = harvested;
  const actual = { status, writes: resourcesOf(statements).writes, tasks: [] };
  const deviation = deviationFromTest(expected as HarvestedRequest, actual, false);
  return { test: harvested.test, route: `${method} ${path}`, deviation };
}

function recordRequest(cluster: ScriptedCluster, position: Position, previous?: RecordedRequest): RecordedRequest {
  const scripted = cluster.requestAt(position);
  const { method, path, handle, issues, body, staysOpen = false } = scripted;
  const [previousToken = ''] = Object.values(previous?.values ?? {});
  const request = { role: 'app', port: 80, method, path, headers: [], body: body?.(previousToken) ?? '' };
  cluster.mark();
  const execution = cluster.start(handle);
  const reply = execution.finish();
  const { statements, token } = execution;
  const changes = cluster.database.changes();
  const origin = originOf(scripted, reply.status, statements);
  const isReset = truncates(statements) || deletesAllData(request, statements, changes);
  const exclusion = exclusionOf({ origin, isReset, isOpen: staysOpen });
  return {
    position,
    request,
    origin,
    reply,
    context: runContext,
    values: issues === undefined ? {} : { [issues]: token },
    lookups: [],
    durationMs: 1,
    sequences: {},
    followsReset: previous?.exclusion === 'reset' || origin?.test !== previous?.origin?.test,
    ...(exclusion === undefined ? { statements, changes } : { exclusion, statements: [], changes: [] }),
  };
}

export function record(cluster: ScriptedCluster): Recording {
  const requests: RecordedRequest[] = [];
  const strayWork: Statement[] = [];
  const sites: string[] = [];
  for (const position of cluster.positions) {
    requests.push(recordRequest(cluster, position, requests.at(-1)));
    const { job } = cluster.requestAt(position);
    const statements = cluster.run(job?.handle, asWorker);
    strayWork.push(...statements);
    if (job?.schedule === 'constant') sites.push(...statements.map(({ site }) => site));
  }
  cluster.mark();
  const nodes = cluster.run(cluster.application.onIdle).map(({ from }) => from);
  const background = { sites, pollMs: 0, watchedMs: 1000, roles: [] };
  return {
    requests,
    streams: [],
    idColumns: {},
    directStatements: 0,
    readers: [],
    omitted: [],
    backendRoles: [],
    unreadableLinks: [],
    uncompared: [],
    idle: { changes: cluster.database.changes(), background, nodes, hasDelayedStart: false, strayWork },
    ...cluster.application.recording,
  };
}

function burstAt(stop: number, statements: readonly Statement[]): Burst {
  const startMs = 100 + stop * hourMs;
  return {
    node: 'worker1',
    role: 'worker',
    stop,
    arrivedMs: startMs,
    startMs,
    endMs: startMs + 1,
    connections: [1],
    skip: 0,
    statements,
    hasResults: true,
    fetched: [],
    inboxes: [],
  };
}

export function watch(
  cluster: ScriptedCluster,
  { position, background }: Experiment,
): NonNullable<TrialReport['watched']> {
  const { handle, job } = cluster.requestAt(position);
  cluster.serveBefore(position);
  const statements = cluster.run(handle);
  const tasks = statements.flatMap(({ queue }) =>
    queue?.task ? { name: queue.task, library: queue.library, atMs: 0, stop: 0 } : [],
  );
  cluster.mark();
  const isDropped = job?.minute !== undefined && !background.scheduledMinutes?.includes(job.minute);
  const stops = job === undefined || isDropped ? [] : stopsBySchedule[job.schedule ?? 'once'];
  const bursts = stops.map((stop) => burstAt(stop, cluster.run(job?.handle, { from: 'worker1' })));
  const activity = {
    bursts,
    tasks,
    libraries: tasks.map(({ library }) => library),
    queues: installationsIn(statements),
    roles: bursts.map(({ role }) => role),
    skippedTimers: cluster.application.skippedTimers ?? { late: [], opaque: [], unreached: [] },
    failedCommands: cluster.application.failedCommands ?? {},
  };
  return { activity, changes: cluster.database.changes() };
}

export const survey = (cluster: ScriptedCluster): NonNullable<TrialReport['surveyed']> =>
  cluster.application.requests.flatMap(({ job }) =>
    job?.minute === undefined ? [] : cluster.run(job.handle).map(({ site }) => [site, [job.minute!]] as const),
  );
