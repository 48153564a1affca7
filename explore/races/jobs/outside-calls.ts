/**
 * Recognizes the outside effects that no job can get right. It cannot send a mail and record that in one step, so a fault between
 * the two either repeats the mail or loses it.
 */

import type { Row, RowDifference, TableDifference } from '../../../checkers/serial/outcome.ts';
import type { GapCode } from '../../../harness/races/gaps.ts';
import type { JobFault, JobInterruption } from '../../../harness/races/jobs.ts';
import type { TestRequest } from '../test-requests.ts';

/** These services accept idempotency keys, so a job can repeat a call safely. */
const payment = /stripe|paypal|adyen|braintree|charge|payment|payout|refund|transfer|capture/i;
const message = /mail|smtp|messag|notif|sms|slack/i;

/** A column that may hold the service's id for a call, which differs for a repetition. */
const referenceColumn = /(?:^|_)(?:s?id|ref|reference|response|url)$|[a-z](?:Id|Sid|Ref|Response|Url)$/;

/** Returns undefined unless the row is a stand-in's. */
function addressOf(table: string, row: Row | null | undefined): string | undefined {
  const columns = String(Object.keys(row ?? {}));
  if (columns === 'to,subject') return 'mail';
  return columns === 'method,path,body' ? `${table} ${row!.path}` : undefined;
}

/** Whether a job sends messages and records nothing, so that each copy of it sends them all. */
export const onlySendsMessages = ({ changes, statements }: TestRequest): boolean =>
  changes.every(({ table, after }) => message.test(addressOf(table, after) ?? '')) &&
  statements.every(({ protocol, verb }) => protocol === 'http' || verb === 'select') &&
  statements.some(({ protocol }) => protocol !== 'http') &&
  !statements.some(({ site }) => /lock/i.test(site));

const isCall = (table: string, { actual, serial, columns }: RowDifference): boolean =>
  columns.length === 0 && !payment.test(addressOf(table, actual ?? serial) ?? 'payment');

export interface UnavoidableCalls {
  readonly code: GapCode;
  readonly services: readonly string[];
  /** The other differences. */
  readonly rest: readonly TableDifference[];
}

/** Returns undefined if the differences have no such calls. */
export function unavoidableCallsIn(
  differences: readonly TableDifference[],
  fault: JobFault,
  { unrecordedCalls, hasCommitted }: JobInterruption,
): UnavoidableCalls | undefined {
  const calls = differences.filter(({ table, rows }) => rows.every((row) => isCall(table, row)));
  const services = calls.map(({ table }) => table);
  const others = differences.filter((each) => !calls.includes(each));
  const rows = calls.flatMap((each) => each.rows);
  if (rows.length === 1 && rows[0]!.actual === null)
    return (hasCommitted || fault === 'pause') && others.length === 0
      ? { code: 'lost-call', services, rest: [] }
      : undefined;
  // A paused worker cannot know that its lease has expired since it last checked.
  const repeatsMax = fault === 'pause' ? Infinity : unrecordedCalls;
  const areRepeated = rows.every(({ serial }) => serial === null) && calls.every(({ inserted }) => inserted.serial > 0);
  if (rows.length === 0 || rows.length > repeatsMax || !areRepeated) return undefined;
  const holdsReference = ({ columns, actual }: RowDifference): boolean =>
    columns.length > 0 && columns.every((column) => referenceColumn.test(column) && actual?.[column] !== null);
  return { code: 'repeated-call', services, rest: others.filter((each) => !each.rows.every(holdsReference)) };
}
