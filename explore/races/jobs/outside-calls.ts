/**
 * Recognizes the outside effects that no job can get right. It cannot send a mail and record that in one step, so a fault between
 * the two either repeats the mail or loses it.
 */

import type { Row, RowDifference, TableDifference } from '../../../checkers/serial/outcome.ts';
import type { GapCode } from '../../../harness/races/gaps.ts';
import type { JobFault, JobInterruption } from '../../../harness/races/jobs.ts';

/** These services accept idempotency keys, so a job can repeat a call safely. */
const payment = /stripe|paypal|adyen|braintree|charge|payment|payout|refund|transfer/i;
const message = /mail|smtp|messag|notif|sms|slack/i;
/** The loss of any other call is lost work. */
const announcement = new RegExp(`${message.source}|send|push|publish|hook|event|alert|remind|chat`, 'i');

/** A column that may hold the service's id for a call, which differs for a repetition. */
const referenceColumn = /(?:^|_)(?:s?id|ref|reference|response|url)$|[a-z](?:Id|Sid|Ref|Response|Url)$/;

/** Returns undefined unless the row is a stand-in's. */
function addressOf(table: string, row: Row | null | undefined): string | undefined {
  const columns = String(Object.keys(row ?? {}));
  if (columns === 'to,subject') return 'mail';
  return columns === 'method,path,body' ? `${table} ${row!.path}` : undefined;
}

const isPayment = (address: string): boolean =>
  payment.test(address) && !/hook/i.test(address) && !message.test(address);

export function isMessageOrPayment(table: string, row: Row | null): boolean {
  const address = addressOf(table, row) ?? '';
  return message.test(address) || isPayment(address);
}

function isRepeatable(table: string, { actual, serial, columns }: RowDifference): boolean {
  const address = addressOf(table, actual ?? serial);
  return columns.length === 0 && address !== undefined && !isPayment(address);
}

const holdsReference = ({ columns }: RowDifference): boolean =>
  columns.length > 0 && columns.every((column) => referenceColumn.test(column));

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
  const calls = differences.filter(({ table, rows }) => rows.every((row) => isRepeatable(table, row)));
  const services = calls.map(({ table }) => table);
  const rest = differences.filter((each) => !calls.includes(each) && !each.rows.every(holdsReference));
  const rows = calls.flatMap((each) => each.rows);
  if (rows.length === 1 && rows[0]!.actual === null) {
    const isMarkedFirst = hasCommitted && announcement.test(addressOf(services[0]!, rows[0]!.serial)!);
    return (isMarkedFirst || fault === 'pause') && rest.length === 0
      ? { code: 'lost-call', services, rest }
      : undefined;
  }
  // A paused worker cannot know that its lease has expired since it last checked.
  const repeatsMax = fault === 'pause' ? Infinity : unrecordedCalls;
  const areRepeated = rows.every(({ serial }) => serial === null) && calls.every(({ inserted }) => inserted.serial > 0);
  if (rows.length === 0 || rows.length > repeatsMax || !areRepeated) return undefined;
  return { code: rows.length === 1 ? 'repeated-call' : 'repeated-batch', services, rest };
}
