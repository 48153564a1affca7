/**
 * Recognizes the outside effects that no job can get right. It cannot send a mail and record that in one step, so a fault between
 * the two either repeats the mail or loses it.
 */

import type { Json } from '../../../history/value.ts';
import type { Change, Effects, RowDifference, TableDifference } from '../outcome.ts';
import { matchesCall } from '../routes.ts';
import { mailServices } from './libraries.ts';

export interface InterruptedJob {
  readonly run: Effects;
  readonly serial: Effects;
  readonly wasPaused: boolean;
  /** The number of calls and mails that it had sent since its last commit. */
  readonly unrecordedCalls: number;
  readonly hasCommitted: boolean;
}

export interface UnavoidableCalls {
  readonly code: 'lost-call' | 'repeated-call' | 'repeated-batch';
  readonly services: readonly string[];
  /** The other differences. */
  readonly rest: readonly TableDifference[];
}

const mailCalls = Object.values(mailServices).flat();

function isNotification({ sent, after }: Change, declared: readonly string[]): boolean {
  if (sent?.protocol !== 'http') return sent?.protocol === 'smtp';
  const call = { host: sent.host, method: String(after?.method), path: String(after?.path) };
  return [...mailCalls, ...declared].some((pattern) => matchesCall(pattern, call));
}

/** Whether a service has answered with this value, such as its id for a message. A small number could be a count instead. */
function isFromResponse(value: Json | undefined, notifications: readonly Change[]): boolean {
  const text = typeof value === 'string' ? value : JSON.stringify(value ?? null);
  if (!/\d/.test(text) || /^\d{1,3}$/.test(text)) return false;
  return notifications.some(({ sent }) => sent?.protocol === 'http' && sent.response.includes(text));
}

/**
 * Returns undefined if the differences have no such calls.
 *
 * @param declared The target's `notifications`.
 */
export function unavoidableCallsIn(
  differences: readonly TableDifference[],
  job: InterruptedJob,
  declared: readonly string[],
): UnavoidableCalls | undefined {
  const notifications = [...job.run.changes, ...job.serial.changes].filter((each) => isNotification(each, declared));
  const sentRows = new Set(notifications.map(({ after }) => after));
  const isSent = ({ columns, actual, serial }: RowDifference): boolean =>
    columns.length === 0 && sentRows.has(actual ?? serial!);
  const holdsResponse = ({ columns, serial, actual, before }: RowDifference): boolean =>
    columns.length > 0 &&
    columns.every(
      (name) =>
        isFromResponse(serial?.[name], notifications) &&
        (isFromResponse(actual?.[name], notifications) || actual?.[name] === (before?.[name] ?? null)),
    );
  const calls = differences.filter(({ rows }) => rows.every(isSent));
  const services = calls.map(({ table }) => table);
  const rest = differences.filter((each) => !calls.includes(each) && !each.rows.every(holdsResponse));
  const rows = calls.flatMap((each) => each.rows);
  if (rows.length === 1 && rows[0]!.actual === null)
    return (job.hasCommitted || job.wasPaused) && rest.length === 0 ? { code: 'lost-call', services, rest } : undefined;
  // A paused worker cannot know that its lease has expired since it last checked.
  const repeatsMax = job.wasPaused ? Infinity : job.unrecordedCalls;
  const areRepeated = rows.every(({ serial }) => serial === null) && calls.every(({ inserted }) => inserted.serial > 0);
  if (rows.length === 0 || rows.length > repeatsMax || !areRepeated) return undefined;
  return { code: rows.length === 1 ? 'repeated-call' : 'repeated-batch', services, rest };
}
