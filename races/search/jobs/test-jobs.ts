/** Describes the units of work that change data as participants of pairs, like requests. */

import { overlaps, resourcesOf } from '../../../application/statements/access.ts';
import { msOfTime, timePattern } from '../../../application/values/times.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { type Activity, mayBeginJob, takesLock } from '../../model/jobs.ts';
import { queuePlacesOf } from '../../model/queues.ts';
import type { Statement } from '../../model/trial.ts';
import { matcherOf } from '../../serial/generated-values.ts';
import type { Change, RunContext } from '../../serial/outcome.ts';
import { type JobFacts, type TestRequest, tablesOf } from '../test-requests.ts';
import { nameOfUnit, taskNameOf, type WorkUnit } from './work-units.ts';

/** A job has the position and the HTTP request of its trigger, but its own name, statements, and changes. */
export interface TestJob extends TestRequest {
  readonly job: JobFacts;
}

export interface WatchedRequest {
  readonly trigger: TestRequest;
  readonly activity: Activity;
  readonly units: readonly WorkUnit[];
  readonly changes: readonly Change[];
}

export interface Surroundings {
  readonly workerRoles: readonly string[];
  readonly pollSites: readonly string[];
  /** The sites that requests send before their replies. */
  readonly requestSites: ReadonlySet<string>;
}

const time = new RegExp(timePattern, 'g');

/** A job that has changed data at this share of the stops of a day is taken to do so in each of its runs. */
const perpetualShareMin = 2 / 3;

/** The length of a watch, and of a lease that begins at its end. */
const watchMsMax = 36 * 3_600_000;

/** A heartbeat only replaces one time with another that is near the clock. */
function isRenewal({ before, after }: Change, { endMs }: RunContext): boolean {
  const [former, current] = [JSON.stringify(before ?? 0), JSON.stringify(after ?? 1)];
  const newTimes = current.match(time)?.filter((each) => !former.includes(each)) ?? [];
  return (
    former.replace(time, '') === current.replace(time, '') &&
    newTimes.every((each) => msOfTime(each, endMs) < endMs + watchMsMax)
  );
}

const ofApplication = (statements: readonly Statement[]): readonly Statement[] =>
  statements.filter(({ queue }) => queue === undefined);

function changesOf(
  { statements, inboxes }: WorkUnit,
  { changes, trigger, activity }: WatchedRequest,
): readonly Change[] {
  const { writes } = resourcesOf(ofApplication(statements));
  const isBookkeeping = matcherOf(queuePlacesOf(activity.queues));
  const all = changes.filter((change) => !isBookkeeping(change.table) && !isRenewal(change, trigger.context));
  const own = all.filter(({ table }) => overlaps([table], [...writes, ...inboxes]));
  // A function hides the tables that it writes, and a scheduler may take effect only through the tasks that it enqueues.
  const isIndirect = statements.some(
    ({ writes, site, queue }) => queue?.task || (writes.some((name) => name.endsWith('()')) && !takesLock(site)),
  );
  return isIndirect && own.length === 0 ? all : own;
}

const signatureOf = ({ role, command, entry, statements, inboxes }: WorkUnit): string =>
  JSON.stringify([
    role,
    command,
    entry,
    [
      ...new Set([
        ...inboxes,
        ...statements.flatMap(({ site, writes, verb }) => (writes.length > 0 && verb !== 'commit' ? site : [])),
      ]),
    ].sort(),
  ]);

const entryFieldsOf = (
  statements: readonly Statement[],
  skip: number,
  { requestSites }: Pick<Surroundings, 'requestSites'>,
) => {
  const { site } = statements[0]!;
  return {
    entry: { site, skip },
    entryCount: statements.filter((each) => each.site === site).length,
    isEntryShared: requestSites.has(site),
  };
};

/** Somewhat less than the longest hold. */
const frequentMsMax = 2300;

function startsFrequently({ node, entry }: WorkUnit, units: readonly WorkUnit[]): boolean {
  const runs = units.filter((each) => each.stop === 0 && each.node === node && each.entry === entry);
  // The first runs may have had work.
  const [earlier, later] = runs.slice(-2);
  return later !== undefined && later.arrivedMs - earlier!.arrivedMs <= frequentMsMax;
}

function factsOf(
  runs: readonly WorkUnit[],
  { trigger, units, activity }: WatchedRequest,
  surroundings: Surroundings,
): JobFacts {
  const unit = runs[0]!;
  const { role, command, entry, statements, isPeriodic, tasks, stop, arrivedMs, gapMs } = unit;
  const isPopped =
    activity.libraries.includes('Redis') && trigger.statements.some(({ site }) => /^(?:[lr]push|xadd) /i.test(site));
  const isTask = tasks.length > 0 || (!isPeriodic && (surroundings.workerRoles.includes(role) || isPopped));
  const kind = isTask ? 'task' : isPeriodic ? 'tick' : 'follow-up';
  const similar = units.filter((each) => each !== unit && each.role === role && each.entry === entry);
  const idle = similar.findLast((each) => each.arrivedMs > 0 && each.endMs < arrivedMs);
  return {
    name: nameOfUnit(unit),
    role,
    command,
    ...entryFieldsOf(statements, isPeriodic ? 0 : unit.skip, surroundings),
    sites: [...new Set(statements.map(({ site }) => site))],
    lastSite: statements.findLast(mayBeginJob)!.site,
    isPeriodic,
    isPerpetual:
      surroundings.pollSites.includes(entry) &&
      new Set(runs.map((each) => each.stop)).size > Math.max(2, perpetualShareMin * units.at(-1)!.stop),
    isOnePerNode: kind === 'tick',
    gapMs: Math.ceil(gapMs),
    dueMs: Math.max(0, Math.ceil(arrivedMs)),
    isDistant: stop > 0,
    idleMs: isPeriodic && idle ? Math.ceil(idle.arrivedMs) : undefined,
    trigger,
    kind,
    library: tasks[0]?.library,
    isFrequent: surroundings.pollSites.includes(entry) && startsFrequently(unit, units),
    hasTaskName: taskNameOf(unit) !== undefined,
    hasTwin: similar.some((each) => each.stop === stop && each.skip > unit.skip),
  };
}

/** @param runs Units with the same signature, of which the first describes the job. */
function jobOf(runs: readonly WorkUnit[], watched: WatchedRequest, surroundings: Surroundings): TestJob {
  const { statements, startMs, endMs } = runs[0]!;
  const changes = changesOf(runs[0]!, watched);
  const signature = signatureOf(runs[0]!);
  const job = factsOf(runs, watched, surroundings);
  const places = tablesOf(changes);
  const resources = resourcesOf([...ofApplication(statements), { reads: [], writes: places }]);
  const behaviour = { statements, changes, places, touches: [], rewrites: [], reply: { kind: 'ok' } } as const;
  const identity = { job, name: job.name, signature, codePath: signature };
  const isWriting = changes.length > 0;
  return { ...watched.trigger, ...identity, ...behaviour, ...resources, isWriting, durationMs: endMs - startMs };
}

/** Returns the first run of each distinct job after one request. */
export const jobsAfter = (watched: WatchedRequest, surroundings: Surroundings): readonly TestJob[] =>
  [...groupBy(watched.units, signatureOf).values()]
    .map((runs) => jobOf(runs, watched, surroundings))
    .filter(({ isWriting }) => isWriting);

/** Returns the periodic work that has changed nothing after any request. */
export function idleTicksOf(
  all: readonly WatchedRequest[],
  jobs: readonly TestJob[],
  surroundings: Surroundings,
): readonly TestJob[] {
  const working = new Set(jobs.flatMap(({ job }) => job.sites));
  const isIdleTick = ({ isPeriodic, entry, tasks }: WorkUnit): boolean =>
    isPeriodic && !working.has(entry) && tasks.every(({ atMs }) => atMs > 0);
  const ticks = all.flatMap((watched) =>
    [...groupBy(watched.units.filter(isIdleTick), signatureOf).values()].map(([first]) =>
      jobOf([first!], watched, surroundings),
    ),
  );
  return [...groupBy(ticks, ({ signature }) => signature).values()].map(([first]) => first!);
}

export const renamed = (job: TestJob, name: string): TestJob => ({ ...job, name, job: { ...job.job, name } });

/** Returns the tables in which a tick looks for work. */
export function polledTablesOf({ statements, job }: TestJob): readonly string[] {
  const tablesIn = ({ reads, writes }: Statement): readonly string[] =>
    [...writes, ...reads].filter((name) => !name.endsWith('()'));
  return job.kind === 'tick'
    ? (statements
        .filter(mayBeginJob)
        .map(tablesIn)
        .find(({ length }) => length > 0) ?? [])
    : [];
}

/**
 * Returns the part of a tick that follows its claim of some rows, or undefined if it claims none. That part is like a task: two
 * workers run it for different rows, in either order.
 */
export function afterClaim(tick: TestJob): TestJob | undefined {
  const { statements, job } = tick;
  const polled = polledTablesOf(tick);
  const start = statements.findIndex(
    (each) =>
      mayBeginJob(each) &&
      each.reads.length + each.writes.length > 0 &&
      !overlaps([...each.reads, ...each.writes], polled),
  );
  const claims = statements
    .slice(0, Math.max(0, start))
    .some(({ writes, site }) => writes.length > 0 || takesLock(site));
  if (polled.length === 0 || !claims || job.isDistant || job.isPerpetual || job.command !== undefined) return undefined;
  const rest = statements.slice(start);
  const sentByTrigger = job.trigger.statements.filter(
    ({ site, isFromWorker, isAfterReply }) => site === rest[0]!.site && !isFromWorker && !isAfterReply,
  );
  const skip = job.trigger.request.role === job.role ? sentByTrigger.length : 0;
  const entry = entryFieldsOf(rest, skip, { requestSites: new Set([rest[0]!.site]) });
  const signature = `claimed ${tick.signature}`;
  const sites = [...new Set(rest.map(({ site }) => site))];
  return {
    ...tick,
    signature,
    codePath: signature,
    job: { ...job, ...entry, sites, pollSite: job.entry.site, isPeriodic: false, hasTwin: false, idleMs: undefined },
  };
}
