/** Turns the error that ended a scenario into the completion of its last op. */
import { stripVTControlCharacters } from 'node:util';
import type { ErrorReply, ScenarioError } from '../../checkers/properties/scenario-result.ts';
import { locationOf } from '../../harness/diagnostics/error-location.ts';
import type { Completion } from '../../harness/ports.ts';
import { maskSecrets } from '../../harness/secrets.ts';
import { describeReply, type ScenarioRequest } from '../../harness/systems/scenario.ts';
import { truncate } from '../../history/display.ts';
import { describeError } from '../with-timeout.ts';
import { errorStatusOf, isNetworkError, isTestError, isUnexpectedError, StillFailing } from './errors.ts';

export type Outcome = Pick<Completion, 'type' | 'value' | 'error'>;

const messageLengthMax = 500;

/** @param latest The requests that ended just before the error. */
export function outcomeOf(error: unknown, latest: readonly ScenarioRequest[], kind = kindOf(error)): Outcome {
  const hasExpired = error instanceof StillFailing;
  const location = (hasExpired ? locationOf(error.lastError) : undefined) ?? locationOf(error);
  const errorReply = hasExpired ? undefined : errorReplyOf(error, latest);
  const value = {
    ...(location && { location }),
    ...(isNetworkError(error) && { isNetworkError: true }),
    ...(kind && { kind }),
    ...(errorReply && { errorReply: { ...errorReply } }),
  } satisfies ScenarioError;
  return { type: kind === undefined && !value.isNetworkError ? 'fail' : 'info', value, error: messageOf(error) };
}

function kindOf(error: unknown): ScenarioError['kind'] {
  if (error instanceof StillFailing) return isUnexpectedError(error.lastError) ? 'unexpected' : undefined;
  if (isTestError(error)) return 'test';
  if (errorStatusOf(error) !== undefined) return 'reply';
  return isUnexpectedError(error) ? 'unexpected' : undefined;
}

function errorReplyOf(error: unknown, latest: readonly ScenarioRequest[]): ErrorReply | undefined {
  const status = errorStatusOf(error);
  if (status !== undefined) return { text: `a request got ${status}`, isRefusal: status < 500 };
  const failed = latest.filter(({ outcome }) => outcome !== 'ok');
  const request = failed.find(({ outcome }) => outcome !== 'refused') ?? failed[0];
  return request && { text: maskSecrets(describeReply(request)), isRefusal: request.outcome === 'refused' };
}

/** Returns the message in one line, without secrets. */
export function messageOf(error: unknown): string {
  // node:assert appends the compared values to a custom message, after a blank line.
  const message = maskSecrets(stripVTControlCharacters(describeError(error)))
    .replace(/(?<=[^\s:.])\n\n(?=\S)/, ': ')
    .replace(/\s+/g, ' ')
    .trim();
  return truncate(message, messageLengthMax);
}
