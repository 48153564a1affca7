/** Watches what an application does by itself after its test. */

import { setTimeout as sleep } from 'node:timers/promises';
import { overlaps } from '../../application/statements/access.ts';
import { groupBy } from '../../checkers/group-by.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { mayBeginJob } from '../model/jobs.ts';
import { matchesKnown } from '../model/known-programs.ts';
import type { Recording, Statement } from '../model/trial.ts';
import type { Change } from '../serial/outcome.ts';
import type { DataWatch } from './data/data-watch.ts';
import type { TrialSetting } from './setting.ts';
import type { StatementWatch } from './statement-watch.ts';

/** The watch covers jobs that run once a minute. It ends sooner in real time, and if the application is busy. */
const idle = { simulatedMs: 65_000, msMin: 6000, statementsMax: 1000, stepMs: 500 };

/** Frequent writes may be those of a long job, which gets this much to finish. */
const backlog = { writesMin: 3, periodsMax: 9, statementsMax: 3000 };

/** Ordinary runs do not wait for slower polls. */
export const pollMsMax = 5500;

interface Visit {
  readonly statement: Statement;
  readonly atMs: number;
}

interface Period {
  readonly bySite: ReadonlyMap<string, readonly Visit[]>;
  readonly changes: readonly Change[];
}

async function watchPeriod(watch: StatementWatch, data: DataWatch, durationMs: number): Promise<Period> {
  await data.mark();
  const visits: Visit[] = [];
  watch.listener = { delivered: ({ statement }) => visits.push({ statement, atMs: performance.now() }) };
  await sleep(durationMs);
  return { bySite: groupBy(visits, ({ statement }) => statement.site), changes: await data.changes() };
}

function mayHaveBacklog({ bySite, changes }: Period): boolean {
  const tables = changes.map(({ table }) => table);
  const isWork = ({ statement: { queue, writes } }: Visit): boolean => queue === undefined && overlaps(writes, tables);
  return [...bySite.values()].some((visits) => visits.length >= backlog.writesMin && isWork(visits[0]!));
}

/** Returns a period after the frequent writes have ended, or the given one if they go on. */
async function afterBacklog(
  first: Period,
  watch: StatementWatch,
  data: DataWatch,
  durationMs: number,
): Promise<Period> {
  if (!mayHaveBacklog(first)) return first;
  for (let periods = 0; periods < backlog.periodsMax && watch.statements.length < backlog.statementsMax; periods++) {
    // The last few writes may fall into this period.
    if (!mayHaveBacklog(await watchPeriod(watch, data, durationMs))) return watchPeriod(watch, data, durationMs);
  }
  return first;
}

function pollMsOf({ bySite }: Period): number {
  const gapsMs = [...bySite.values()].flatMap((each) => each.slice(1).map(({ atMs }, i) => atMs - each[i]!.atMs));
  return Math.ceil(gapsMs.reduce((longest, ms) => (ms <= pollMsMax ? Math.max(longest, ms) : longest), 0));
}

/** Returns the nodes of `Recording.idle.plainPollers`. */
function plainPollersIn(visits: readonly Visit[], watchedMs: number, scope: TrialSetting['scope']): readonly string[] {
  const polls = [...groupBy(visits, ({ statement: { from, site } }) => `${from} ${site}`).values()];
  const nodes = polls.flatMap((each) => (each.length * pollMsMax >= watchedMs ? each[0]!.statement.from : []));
  const isPlain = (node: string): boolean =>
    !matchesKnown('strictSchedulerFile', scope.programsOf?.(node).loadedFiles() ?? []);
  return [...new Set(nodes)].filter(isPlain);
}

/**
 * The first of two equal periods lets the work of the last requests finish.
 *
 * @param hasWorked Whether the test has shown any background work.
 */
export async function watchIdle(
  { test, scope, queues }: TrialSetting,
  watch: StatementWatch,
  data: DataWatch,
  hasWorked: boolean,
): Promise<Omit<NonNullable<Recording['idle']>, 'strayWork'>> {
  const { virtualTime } = capabilitiesOf(test.spec.runtime);
  const limitMs = virtualTime ? idle.simulatedMs : idle.msMin;
  const { statements } = watch;
  const endedMs = performance.now();
  const lateWrites = new Set<string>();
  watch.listener = {
    delivered({ statement: { site, writes } }) {
      if (writes.length > 0 && performance.now() - endedMs > pollMsMax) lateWrites.add(site);
    },
  };
  let watchedMs = 0;
  for (; watchedMs < (statements.length < idle.statementsMax ? limitMs : idle.msMin); watchedMs += idle.stepMs)
    await sleep(idle.stepMs);
  // An application that has shown no work at all has none that is frequent enough to disturb a comparison.
  const second = await watchPeriod(watch, data, hasWorked || statements.length > 0 || !virtualTime ? watchedMs : 0);
  const period = virtualTime ? await afterBacklog(second, watch, data, watchedMs) : second;
  const visits = [...period.bySite.values()].flat();
  return {
    background: {
      sites: [...period.bySite.keys()],
      pollMs: pollMsOf(period),
      watchedMs,
      roles: [...new Set(statements.map(({ from }) => watch.roleOf(from)))],
      queues: queues.installations,
      workSites: [...period.bySite].flatMap(([site, [first]]) => (mayBeginJob(first!.statement) ? site : [])),
    },
    plainPollers: plainPollersIn(visits, watchedMs, scope).map((node) => watch.roleOf(node)),
    changes: period.changes,
    nodes: [
      ...new Set(
        visits.flatMap(({ statement: { from, reads, writes } }) => (reads.length + writes.length > 0 ? from : [])),
      ),
    ],
    hasDelayedStart: [...lateWrites].some((site) => !second.bySite.has(site)),
  };
}
