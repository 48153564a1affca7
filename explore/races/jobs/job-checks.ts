/** The comparisons that only pairs with a job need. */

import type { Anomaly } from '../../../checkers/serial/compare.ts';
import { differencesOf } from '../../../checkers/serial/differences.ts';
import type { DataRules } from '../../../checkers/serial/generated-values.ts';
import type { Reply, RowDifference, TableDifference } from '../../../checkers/serial/outcome.ts';
import { overlaps } from '../../../harness/races/access.ts';
import type { Gaps } from '../../../harness/races/gaps.ts';
import { mayBeginJob, takesLock } from '../../../harness/races/jobs.ts';
import { isSqlProtocol } from '../../../harness/systems/databases.ts';
import type { Pair } from '../pairs.ts';
import type { TestRequest } from '../test-requests.ts';
import type { Run } from '../trials.ts';
import { isMessageOrPayment, unavoidableCallsIn } from './outside-calls.ts';

/** A job that is repeated on the next day may store that day's date. */
function withoutLaterDates(differences: readonly TableDifference[]): readonly TableDifference[] {
  const isDate = (value: unknown): boolean => /^\d{4}-\d\d-\d\d$/.test(String(value));
  const isLater = ({ columns, before, actual, serial }: RowDifference): boolean =>
    columns.length > 0 &&
    columns.every((column) => isDate(actual?.[column]) && isDate(serial?.[column]) && !isDate(before?.[column]));
  return differences.filter(({ rows }) => !rows.every(isLater));
}

/** The first serial run, in which the job ends before the fault, names the difference. */
export function checkInterruptedJob(
  { first, fault }: Pair,
  run: Run,
  serial: readonly Run[],
  rules: DataRules,
  gaps: Gaps,
): Anomaly | undefined {
  const anomalies = serial.map((nearest): Anomaly => {
    const differences = withoutLaterDates(differencesOf(run, nearest, rules));
    const calls = unavoidableCallsIn(differences, fault!, run.interruption!);
    if (calls !== undefined)
      gaps.add(
        calls.code,
        calls.services.map((name) => `${first.name} (${name})`),
      );
    return { kind: 'crash', nearest, differences: calls?.rest ?? differences };
  });
  return anomalies.some(({ differences }) => differences.length === 0) ? undefined : anomalies[0];
}

/**
 * Compares a scheduled job's runs on two nodes with one run. The second may rightly have taken further rows, so only the same
 * message or payment again is a finding.
 */
export function checkSecondCopy(
  { first }: Pair,
  run: Run,
  once: Run,
  rules: DataRules,
  gaps: Gaps,
): Anomaly | undefined {
  const differences = differencesOf(run, once, rules);
  const copiesOf = (row: RowDifference['actual']): number =>
    run.changes.filter(({ after }) => JSON.stringify(after) === JSON.stringify(row)).length;
  const repeatsCall = differences.some(({ table, rows }) =>
    rows.some(({ actual }) => isMessageOrPayment(table, actual) && copiesOf(actual) > 1),
  );
  const isDoubled = differences.every(
    ({ inserted, rows }) => inserted.actual === 2 * inserted.serial && rows.every(({ before }) => before === null),
  );
  // Any write of a key may take a lock.
  const hasLock = first.statements.some(
    ({ site, protocol, commits }) => takesLock(site) || (commits && protocol !== 'http' && !isSqlProtocol(protocol)),
  );
  const readsData = first.statements.some(({ protocol }) => protocol !== 'http');
  if (repeatsCall && isDoubled && readsData && !hasLock) return { kind: 'state', nearest: once, differences };
  gaps.add(
    'runs-on-each-node',
    differences.map(({ table }) => `${first.name} (${table})`),
  );
  return undefined;
}

/** Whether a periodic job has ended early without its work, as one does that finds a lock taken, or loses a deadlock. */
function hasSkipped({ job, statements, changes }: TestRequest, index: number, run: Run): boolean {
  const own = run.statements.filter(({ isOfJob, during }) => isOfJob && during === index);
  const sent = own.filter(mayBeginJob);
  const hasGivenUp = own.some(({ writes }) => writes.length > 0) && !own.some(({ commits }) => commits);
  if (job?.isPerpetual && hasGivenUp) return true;
  const lasting = changes.flatMap(({ table, expires }) => (expires ? [] : table));
  // The first statement may be the attempt to take the lock.
  const hasWritten = sent.slice(1).some(({ writes, verb }) => verb !== 'commit' && overlaps(writes, lasting));
  return job?.isPeriodic === true && !hasWritten && sent.length < statements.filter(mayBeginJob).length;
}

/** Returns the run with one such job as a refusal, or undefined if it has none. */
export function withSkippedJob({ first, second }: Pair, run: Run): Run | undefined {
  const skipped = [first, second].flatMap((each, index) => (each.job && hasSkipped(each, index, run) ? index : []));
  const refusal: Reply = { kind: 'refused' };
  return skipped.length === 1 && (second.job || first.job!.isPerpetual)
    ? { ...run, replies: run.replies.with(skipped[0]!, refusal) }
    : undefined;
}
