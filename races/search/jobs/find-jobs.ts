/** Finds the jobs of a test, by sending single requests and watching the day after each. */

import { conflicts, resourcesOf } from '../../../application/statements/access.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { jobMsMax, mayBeginJob } from '../../model/jobs.ts';
import { distinctInstallations } from '../../model/queues.ts';
import type { Background } from '../../model/trial.ts';
import { isDerived } from '../derived-requests.ts';
import { mayWriteItself } from '../followers.ts';
import { runInOrder } from '../ordered-tasks.ts';
import type { RecordedTest } from '../recorded-test.ts';
import { needsColdRuns, type TestRequest } from '../test-requests.ts';
import { Untestable } from '../trials.ts';
import { findScheduledMinutes } from './scheduled-minutes.ts';
import { idleTicksOf, jobsAfter, renamed, type TestJob, type WatchedRequest } from './test-jobs.ts';
import { nameOfUnit, unitsOf, type WorkUnit } from './work-units.ts';

const triggersMax = 40;

/** A request that enqueues two tasks does not show which is which, but another request may. */
function withKnownNames(jobs: readonly TestJob[]): readonly TestJob[] {
  const named = groupBy(
    jobs.filter(({ job }) => job.hasTaskName),
    ({ signature }) => signature,
  );
  return jobs.map((each) => {
    const names = new Set(named.get(each.signature)?.map(({ name }) => name));
    return names.size === 1 ? renamed(each, [...names][0]!) : each;
  });
}

/** A fix may change the first statement of a job, as from `SELECT messages` to `UPDATE messages`. */
function withStoredNames(jobs: readonly TestJob[], stored: readonly string[]): readonly TestJob[] {
  const withoutVerb = (name: string): string => name.replace(/^job [A-Z]+ /, 'job ');
  const heirsOf = (name: string): ReadonlySet<string> =>
    new Set(jobs.flatMap((job) => (withoutVerb(job.name) === withoutVerb(name) ? job.name : [])));
  const lost = stored.filter((name) => heirsOf(name).size === 1);
  return jobs.map((job) => renamed(job, lost.find((name) => withoutVerb(name) === withoutVerb(job.name)) ?? job.name));
}

/** Returns the longest time that the units of one stop have taken together. */
function workMsOf(units: readonly WorkUnit[]): number {
  const sums = [...groupBy(units, ({ stop }) => stop).values()].map((some) =>
    some.reduce((sum, { startMs, endMs }) => sum + endMs - startMs, 0),
  );
  return Math.min(jobMsMax, Math.max(0, ...sums));
}

class JobFinder {
  readonly #test: RecordedTest;
  readonly #workerRoles: readonly string[];
  readonly #watched = new Map<TestRequest, WatchedRequest>();
  readonly #storedNames: readonly string[];
  #background: Background;

  constructor(test: RecordedTest, storedNames: readonly string[]) {
    this.#storedNames = storedNames;
    this.#test = test;
    this.#workerRoles = (test.trials.test.workerRoles ?? []).filter((role) => !test.backendRoles.includes(role));
    this.#background = { ...test.background, roles: [...test.background.roles, ...this.#workerRoles] };
  }

  /** The first watch shows which data rare work uses. It is the only one for an application without jobs. */
  async watchAll(width: number): Promise<void> {
    const { requests, gaps, strayWork, queues } = this.#test;
    const usable = requests.filter((each) => each.exclusion === undefined && !isDerived(each) && mayWriteItself(each));
    const last = usable.findLast(({ isWriting }) => isWriting) ?? usable.at(-1);
    if (last === undefined) return;
    await this.#watchFirst(last, strayWork.length > 0 ? this.#background.watchedMs : 0);
    const { bursts = [] } = this.#watched.get(last)?.activity ?? {};
    const newRoles = bursts.flatMap(({ role, stop }) =>
      stop > 0 && !this.#background.roles.includes(role) ? role : [],
    );
    this.#background = { ...this.#background, roles: [...new Set([...this.#background.roles, ...newRoles])] };
    const isComplete = bursts.length === 0 || (strayWork.length > 0 && newRoles.length === 0);

    const work = resourcesOf([...strayWork, ...bursts.flatMap(({ statements }) => statements)].filter(mayBeginJob));
    const hasWork = work.reads.length + work.writes.length > 0;
    const ofRequests = requests.flatMap(({ statements }) => statements.filter(({ isAfterReply }) => isAfterReply));
    const explained = new Set([...this.#background.sites, ...ofRequests.map(({ site }) => site)]);
    const hasOneOffWork =
      queues.length === 0 && strayWork.some((each) => mayBeginJob(each) && !explained.has(each.site));
    const isLikely = (request: TestRequest): boolean =>
      conflicts(request, work) ||
      request.statements.some((each) => each.queue || (each.isAfterReply && mayBeginJob(each)));
    const distinct = [...groupBy(usable, ({ signature }) => signature).values()];
    const candidates = [
      ...new Set([...distinct.map((similar) => similar[0]!), ...distinct.map((similar) => similar.at(-1)!)]),
    ];
    const hasConsumers = hasWork || strayWork.length > 0;
    const triggers = [
      ...new Set([
        ...(isComplete ? [] : [last]),
        ...(hasConsumers ? candidates.filter(isLikely) : []),
        ...(hasOneOffWork ? candidates : []),
      ]),
    ].filter((each) => each !== last || !isComplete);
    gaps.add(
      'unwatched-requests',
      triggers.slice(triggersMax).map(({ name }) => name),
    );
    await runInOrder(
      triggers
        .slice(0, triggersMax)
        .map((subject) => ({ subject, writes: [], run: () => this.#watch(subject, this.#background.watchedMs) })),
      width,
    );
  }

  conclude(): RecordedTest {
    const { requests } = this.#test;
    const all = [...this.#watched.values()].sort((a, b) => a.trigger.index - b.trigger.index);
    const beforeReplies = requests
      .flatMap(({ statements }) => statements)
      .filter((each) => !each.isAfterReply && !each.isFromWorker);
    const surroundings = {
      workerRoles: this.#workerRoles,
      pollSites: this.#background.sites,
      requestSites: new Set(beforeReplies.map(({ site }) => site)),
    };
    const jobs = withStoredNames(
      withKnownNames(all.flatMap((watched) => jobsAfter(watched, surroundings))),
      this.#storedNames,
    );
    const units = all.flatMap((watched) => watched.units);
    const heard = [
      ...this.#test.background.roles,
      ...all.flatMap(({ activity }) => activity.roles),
      ...resourcesOf(requests).reads,
      ...resourcesOf(requests).writes,
    ];
    this.#test.gaps.add(
      'silent-workers',
      this.#workerRoles.filter((role) => !heard.includes(role)),
    );
    const frequent = new Set(units.flatMap(({ entry, stop, command }) => (stop === 0 || command ? entry : [])));
    return {
      ...this.#test,
      jobs,
      idleTicks: withStoredNames(
        idleTicksOf(all, jobs, surroundings),
        this.#storedNames.filter((name) => !jobs.some((job) => job.name === name)),
      ),
      idleJobs: this.#idleJobsOf(all, jobs),
      queues: [...new Set([...this.#test.queues, ...all.flatMap(({ activity }) => activity.libraries)])],
      background: {
        ...this.#background,
        queues: distinctInstallations(
          [this.#background, ...all.map(({ activity }) => activity)].flatMap(({ queues = [] }) => queues),
        ),
        gapMs: Math.max(0, ...jobs.map(({ job }) => job.gapMs)),
        workMs: Math.ceil(Math.max(0, ...all.map(({ units }) => workMsOf(units)))),
        hasDistantJobs: units.some(({ entry }) => !frequent.has(entry)),
      },
    };
  }

  /** Returns the names of the tasks, pollers, and commands that have changed nothing. */
  #idleJobsOf(all: readonly WatchedRequest[], jobs: readonly TestJob[]): readonly string[] {
    const sites = new Set(jobs.flatMap(({ job }) => job.sites));
    const units = all.flatMap((watched) => watched.units);
    const mayHaveWorked = new Set(
      units.flatMap(({ entry, tasks }) => (sites.has(entry) ? tasks : [])).map(({ name }) => name),
    );
    const enqueued = [
      ...all.flatMap(({ activity }) => activity.tasks.map(({ name }) => name)),
      ...this.#test.requests.flatMap(({ statements }) => statements.flatMap(({ queue }) => queue?.task ?? [])),
    ];
    const names = [
      ...units.filter(({ entry, isPeriodic }) => isPeriodic && !sites.has(entry)).map(nameOfUnit),
      ...enqueued.filter((name) => !mayHaveWorked.has(name)).map((name) => `job ${name}`),
      ...Object.keys(this.#test.trials.test.cron ?? {}).map((name) => `cron ${name}`),
    ];
    return [...new Set(names)].filter((name) => !jobs.some((job) => job.name === name));
  }

  /** Repeats the watch with further stops if it has missed scheduled work. The replay of a task's finding needs none. */
  async #watchFirst(trigger: TestRequest, watchMs: number): Promise<void> {
    await this.#watch(trigger, watchMs);
    const watched = this.#watched.get(trigger);
    if (watched === undefined) return;
    const isTask = (stored: string): boolean => watched.activity.tasks.some(({ name }) => stored === `job ${name}`);
    if (this.#storedNames.length > 0 && this.#storedNames.every(isTask)) return;
    const scheduledMinutes = await findScheduledMinutes(this.#test, watched);
    if (scheduledMinutes.length === 0) return;
    this.#background = { ...this.#background, scheduledMinutes };
    await this.#watch(trigger, watchMs);
  }

  async #watch(trigger: TestRequest, watchMs: number): Promise<void> {
    const { trials, requests, gaps } = this.#test;
    const background = this.#background;
    try {
      const { position, name } = trigger;
      const script = { type: 'watch', watchMs } as const;
      const watched = await trials.watch({ position, name, script, background, isCold: needsColdRuns(requests) });
      const failures = Object.entries(watched.activity.failedCommands);
      gaps.add(
        'cron-failed',
        failures.map(([name, failure]) => `${name} (${failure})`),
      );
      const { late = [], unreached = [] } = watched.activity.skippedTimers ?? {};
      gaps.add('skipped-timers', late).add('distant-timers', unreached);
      this.#watched.set(trigger, { ...watched, trigger, units: unitsOf(watched.activity, background) });
    } catch (error) {
      if (!(error instanceof Untestable)) throw error;
      gaps.add('unwatched-requests', [`${trigger.name} (${error.message})`]);
    }
  }
}

/** @param storedNames The names in a finding that is being replayed. */
export async function withJobs(
  test: RecordedTest,
  width: number,
  storedNames: readonly string[],
): Promise<RecordedTest> {
  const finder = new JobFinder(test, storedNames);
  await finder.watchAll(width);
  return finder.conclude();
}
