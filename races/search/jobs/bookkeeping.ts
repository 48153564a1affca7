/** Leaves the bookkeeping of queues out of comparisons, because a job may run more often, or on another worker. */

import { overlaps, resourcesOf } from '../../../application/statements/access.ts';
import { describeInstallation, queuePlacesOf } from '../../model/queues.ts';
import { allowances } from '../../serial/allowances/allowances.ts';
import type { DataRules } from '../../serial/generated-values.ts';
import { allowedWrite } from '../allowed-differences.ts';
import type { Pair } from '../pairs.ts';
import type { RecordedTest } from '../recorded-test.ts';
import type { TestJob } from './test-jobs.ts';

/** The time beyond one poll in which a task counts as starting at once. */
const promptMs = 1000;

function workerNamesOf({ changes, writes, job }: TestJob, nodes: readonly string[]): readonly string[] {
  const own = [...changes, ...job.trigger.changes].filter(({ table }) => writes.includes(table));
  return allowances.workerNames.rule(own, nodes);
}

function leaseCountersOf({ jobs, strayWork }: RecordedTest): readonly string[] {
  const background = [...strayWork, ...jobs.flatMap(({ statements }) => statements)];
  return jobs.flatMap(({ statements, changes }) => {
    const own = statements.filter(({ queue }) => queue === undefined);
    return allowances.leaseCounters.rule({ statements: own, changes }, background);
  });
}

function outputsOfRareJobs({ jobs }: RecordedTest, { first }: Pair): readonly string[] {
  const { writes } = resourcesOf([first, ...jobs.filter(({ job }) => !job.isDistant)]);
  return allowances.otherJobsData.rule(jobs, (table) => overlaps([table], writes));
}

function seesAllTasks({ jobs, idleJobs, background }: RecordedTest, { first, second }: Pair): boolean {
  const tasks = jobs.filter(({ job }) => job.library !== undefined);
  const late = tasks.filter(({ job }) => job.dueMs > background.pollMs + promptMs);
  const statements = [...first.statements, ...second.statements];
  return allowances.queueData.rule({
    enqueued: statements.flatMap(({ queue }) => (queue?.task ? `job ${queue.task}` : [])),
    working: tasks.map(({ name }) => name),
    unseen: [...idleJobs, ...late.map(({ name }) => name)],
  });
}

/** Returns the rules with which a pair starts, and notes what they leave out. */
export function rulesFor(test: RecordedTest, pair: Pair): DataRules {
  const { rules, jobs, background, gaps, attemptCounters, trials } = test;
  const { first, second, expectsOnce, fault } = pair;
  const nodes = (trials.test.withTwoCopies ?? trials.test.spec).roles?.flatMap((role) => role.nodes) ?? [];
  const { queues = [] } = background;
  const libraries = queues.map(describeInstallation);
  const ofQueues = queuePlacesOf(queues, nodes);
  const changes = [first, second, ...jobs].flatMap((each) => each.changes);
  if (first.job === undefined && !expectsOnce) {
    if (libraries.length === 0 || !seesAllTasks(test, pair)) return rules;
    gaps.allow('queue-data', libraries, allowedWrite(pair, changes, ofQueues));
    return { ...rules, ignored: [...rules.ignored, ...ofQueues] };
  }
  const isWebhook = first.job === undefined;
  const ofLeases = fault === undefined ? [] : leaseCountersOf(test);
  const own = [...new Set([...jobs.flatMap((job) => workerNamesOf(job, nodes)), ...ofLeases])];
  const counters = isWebhook ? allowances.countedDeliveries.rule(attemptCounters, test.requests) : [];
  const ofRareJobs = fault === undefined ? [] : outputsOfRareJobs(test, pair);
  gaps.allow('queue-data', [...libraries, ...own], allowedWrite(pair, changes, [...ofQueues, ...own]));
  gaps.allow('counted-attempts', counters, allowedWrite(pair, changes, counters));
  gaps.allow('other-jobs-data', ofRareJobs, allowedWrite(pair, changes, ofRareJobs));

  // The script decides when these jobs run, so their rows no longer change by themselves.
  const isInPair = ({ signature }: TestJob): boolean =>
    [first, second].some((each) => each.signature.endsWith(signature));
  const controlled = jobs.filter(isInPair).flatMap(({ places }) => places);
  const restless = jobs.filter((each) => each.job.isPerpetual && !isInPair(each)).flatMap(({ places }) => places);
  return {
    ...rules,
    ignored: [...rules.ignored, ...ofQueues, ...own, ...counters, ...ofRareJobs],
    background: rules.background.filter(({ table }) => !controlled.includes(table) || restless.includes(table)),
  };
}
