/** The comparisons that only pairs with a job need. */

import type { Reply } from '../../../application/http/http-messages.ts';
import { overlaps } from '../../../application/statements/access.ts';
import { isSqlProtocol } from '../../../harness/systems/databases.ts';
import type { Gaps } from '../../model/gaps.ts';
import { type JobFault, mayBeginJob, takesLock } from '../../model/jobs.ts';
import { allowances } from '../../serial/allowances/allowances.ts';
import type { JobCourse } from '../../serial/allowances/job-runs.ts';
import type { InterruptedJob } from '../../serial/allowances/outside-calls.ts';
import type { Anomaly } from '../../serial/compare.ts';
import { differencesOf } from '../../serial/differences.ts';
import type { DataRules } from '../../serial/generated-values.ts';
import { type Effects, placesOf, type TableDifference } from '../../serial/outcome.ts';
import { allowedDifference } from '../allowed-differences.ts';
import type { Pair } from '../pairs.ts';
import type { TestRequest } from '../test-requests.ts';
import type { Run } from '../trials.ts';

const laterDateReason = 'a job stores another date here if it is repeated on the next day';

interface Terms {
  readonly rules: DataRules;
  readonly gaps: Gaps;
  readonly notifications?: readonly string[] | undefined;
}

export function interruptedJobOf(run: Run, serial: Effects, fault: JobFault): InterruptedJob {
  return { ...run.interruption!, run, serial, wasPaused: fault === 'pause' };
}

/** The first serial run, in which the job ends before the fault, names the difference. */
export function checkInterruptedJob(
  pair: Pair,
  run: Run,
  serial: readonly Run[],
  { rules, gaps, notifications = [] }: Terms,
): Anomaly | undefined {
  const { first, fault } = pair;
  const anomalies = serial.map((nearest): Anomaly => {
    const all = differencesOf(run, nearest, rules);
    const dates = allowances.laterDates.rule(all, run);
    gaps.allow('generated-values', placesOf(dates), allowedDifference(pair, dates), laterDateReason);
    const differences = all.filter((each) => !dates.includes(each));
    const calls = allowances.notifications.rule(differences, interruptedJobOf(run, nearest, fault!), notifications);
    if (calls !== undefined)
      gaps.allow(
        calls.code,
        calls.services.map((name) => `${first.name} (${name})`),
        allowedDifference(
          pair,
          differences.filter(({ table }) => calls.services.includes(table)),
        ),
      );
    return { kind: 'crash', nearest, differences: calls?.rest ?? differences };
  });
  return anomalies.some(({ differences }) => differences.length === 0) ? undefined : anomalies[0];
}

function hasLock({ statements }: TestRequest, differences: readonly TableDifference[]): boolean {
  const [first, ...later] = statements.filter(({ commits }) => commits);
  // A lock in a table is taken first, is released last, and is the same after any number of runs.
  const isLockTable = (table: string): boolean =>
    later.at(-1)?.writes.includes(table) === true && !differences.some((each) => each.table === table);
  if (first?.writes.some(isLockTable)) return true;
  // Any write of a key may take a lock.
  return statements.some(
    ({ site, protocol, commits }) => takesLock(site) || (commits && protocol !== 'http' && !isSqlProtocol(protocol)),
  );
}

/** Compares a scheduled job's runs on two nodes with one run. */
export function checkSecondCopy(pair: Pair, run: Run, once: Run, rules: DataRules, gaps: Gaps): Anomaly | undefined {
  const { first } = pair;
  const differences = differencesOf(run, once, rules);
  if (differences.length === 0) return undefined;
  const mayTakeLock = hasLock(first, differences);
  if (!allowances.runsOnEachNode.rule({ once, twice: run, mayTakeLock }, rules))
    return { kind: 'state', nearest: once, differences };
  gaps.allow(
    'runs-on-each-node',
    differences.map(({ table }) => `${first.name} (${table})`),
    allowedDifference(pair, differences),
  );
  return undefined;
}

function courseOf({ job, statements, changes }: TestRequest, index: number, run: Run): JobCourse {
  const own = run.statements.filter(({ isOfJob, during }) => isOfJob && during === index);
  const sent = own.filter(mayBeginJob);
  const lasting = changes.flatMap(({ table, expires }) => (expires ? [] : table));
  return {
    isPeriodic: job?.isPeriodic === true,
    isPerpetual: job?.isPerpetual === true,
    hasGivenUp: own.some(({ writes }) => writes.length > 0) && !own.some(({ commits }) => commits),
    hasWritten: sent.slice(1).some(({ writes, verb }) => verb !== 'commit' && overlaps(writes, lasting)),
    hasEndedEarly: sent.length < statements.filter(mayBeginJob).length,
  };
}

/** Returns the run with a refusal for the job that has skipped its work, or undefined unless exactly one has. */
export function withSkippedJob({ first, second }: Pair, run: Run): Run | undefined {
  const skipped = [first, second].flatMap((each, index) =>
    each.job && allowances.skippedRuns.rule(courseOf(each, index, run)) ? index : [],
  );
  const refusal: Reply = { kind: 'refused' };
  return skipped.length === 1 && (second.job || first.job!.isPerpetual)
    ? { ...run, replies: run.replies.with(skipped[0]!, refusal) }
    : undefined;
}
