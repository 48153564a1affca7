/**
 * Leaves the bookkeeping of queues out of comparisons, because a job may run more often, or on another worker. For a queue of
 * the application's own design, names are the only evidence.
 */

import type { DataRules } from '../../../checkers/serial/generated-values.ts';
import { overlaps, resourcesOf } from '../../../harness/races/access.ts';
import { queuePlacesOf } from '../../../harness/races/queues.ts';
import type { Pair } from '../pairs.ts';
import type { RecordedTest } from '../recorded-test.ts';
import type { TestRequest } from '../test-requests.ts';
import { polledTablesOf, type TestJob } from './test-jobs.ts';

/** These match a name in snake case. */
const claimColumns = [
  /^(?:\w+_)?(?:attempts?|tries|retries)(?:_(?:count|made|left))?$/,
  /^(?:retry|try|receive|delivery|fail|failure|error)_count$/,
  /^(?:leased?|lock|locked|claim|claimed|heartbeat|worker|fence|fencing)_(?:at|by|until|id|name|owner|token|expires(?:_at)?)$/,
  /^(?:lease|heartbeat|worker|fence|last_error|(?:taken|processed)_by|(?:run|retry|visible|started|next_attempt)_(?:at|after))$/,
];
/** These belong to a claim only in a table that is nothing but a queue. */
const queueColumn = /^(?:owner|token|version|epoch|generation|error|available_at|pid)$/;
const queueTable = /(?:^|[\s_:.])(?:jobs?|queues?|outbox|inbox)$|hook_?events?$/i;
const runTable =
  /(?:job|task|cron|worker|scheduler?)s?_?(?:runs?|executions?|attempts|logs?|locks?|leases?)$|^(?:locks|leases|shedlock)$/i;
const deliveryTable = /(?:hook|request|delivery|access)s?_?(?:logs?|attempts|deliveries|calls|eventtrigger)$/i;

/** The time beyond one poll in which a task counts as starting at once. */
const promptMs = 1000;

const inSnakeCase = (name: string): string => name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toLowerCase();

/** Returns the tables of its own queue that a tick polls. */
export const ownQueuesOf = (job: TestJob): readonly string[] =>
  polledTablesOf(job).filter((table) => queueTable.test(table));

/** Returns the places in which a job records its claims and attempts. A tick does so where it polls, and a task in its first write. */
function claimPlacesOf(job: TestJob, nodes: readonly string[]): readonly string[] {
  const [firstWrite, ...laterWrites] = job.statements.filter(({ commits, queue }) => commits && queue === undefined);
  const tables = [...polledTablesOf(job), ...(laterWrites.length > 0 ? firstWrite!.writes : [])];
  const namesNode = (value: unknown): boolean => nodes.some((node) => String(value).split(/\W/).includes(node));
  const isOfClaim = (table: string, name: string): boolean =>
    claimColumns.some((pattern) => pattern.test(name)) || (queueTable.test(table) && queueColumn.test(name));
  const columns = [...job.changes, ...job.job.trigger.changes]
    .filter(({ table }) => job.writes.includes(table))
    .flatMap(({ table, before, after }) =>
      Object.entries({ ...before, ...after })
        .filter(([name, value]) => namesNode(value) || (tables.includes(table) && isOfClaim(table, inSnakeCase(name))))
        .map(([name]) => `${table}.${name}`),
    );
  return [...columns, ...job.writes.filter((table) => runTable.test(table))];
}

/** A rare job, such as an hourly snapshot, rightly sees that another has not finished yet. */
function outputsOfRareJobs({ jobs }: RecordedTest, { first }: Pair): readonly string[] {
  const { writes } = resourcesOf([first, ...jobs.filter(({ job }) => !job.isDistant)]);
  return jobs.flatMap(({ places }) => places).filter((table) => !overlaps([table], writes));
}

/** Whether the requests' tasks show themselves by their effects within a run. Otherwise only the queue shows one that is lost or doubled. */
function seesAllTasks({ jobs, idleJobs, background }: RecordedTest, { first, second }: Pair): boolean {
  const tasks = jobs.filter(({ job }) => job.library !== undefined);
  const late = tasks.filter(({ job }) => job.dueMs > background.pollMs + promptMs);
  const unseen = [...idleJobs, ...late.map(({ name }) => name)];
  const hasUnseen = ({ statements }: TestRequest): boolean =>
    statements.some(({ queue }) => queue?.task && unseen.includes(`job ${queue.task}`));
  return tasks.length > 0 && ![first, second].some(hasUnseen);
}

/** Returns the rules with which a pair starts, and notes what they leave out. */
export function rulesFor(test: RecordedTest, pair: Pair): DataRules {
  const { rules, jobs, queues, gaps, attemptCounters, trials } = test;
  const { first, second, expectsOnce, fault } = pair;
  const nodes = (trials.test.withTwoCopies ?? trials.test.spec).roles?.flatMap((role) => role.nodes) ?? [];
  const libraries = queues.filter((name) => queuePlacesOf([name]).length > 0);
  if (first.job === undefined && !expectsOnce) {
    if (libraries.length === 0 || !seesAllTasks(test, pair)) return rules;
    gaps.add('queue-data', libraries);
    return { ...rules, ignored: [...rules.ignored, ...queuePlacesOf(libraries, nodes)] };
  }
  const isWebhook = first.job === undefined;
  // A second delivery may be logged, or enqueue a job that then does nothing.
  const ofDeliveries = isWebhook
    ? [...jobs.flatMap(ownQueuesOf), ...first.writes.filter((table) => deliveryTable.test(table))]
    : [];
  const own = [...new Set([...jobs.flatMap((job) => claimPlacesOf(job, nodes)), ...ofDeliveries])];
  const counters = isWebhook ? attemptCounters : [];
  const ofRareJobs = fault === undefined ? [] : outputsOfRareJobs(test, pair);
  gaps.add('queue-data', [...libraries, ...own]);
  gaps.add('counted-attempts', counters).add('other-jobs-data', ofRareJobs);

  // The script decides when these jobs run, so their rows no longer change by themselves.
  const isInPair = ({ signature }: TestJob): boolean =>
    [first, second].some((each) => each.signature.endsWith(signature));
  const controlled = jobs.filter(isInPair).flatMap(({ places }) => places);
  const restless = jobs.filter((each) => each.job.isPerpetual && !isInPair(each)).flatMap(({ places }) => places);
  return {
    ...rules,
    ignored: [...rules.ignored, ...queuePlacesOf(queues, nodes), ...own, ...counters, ...ofRareJobs],
    background: rules.background.filter(({ table }) => !controlled.includes(table) || restless.includes(table)),
  };
}
