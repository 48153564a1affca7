/** Turns the error that ended a scenario into the completion of its last op. */

import { stripVTControlCharacters } from 'node:util';
import { locationOf } from '../../harness/diagnostics/error-location.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import { describeReply, type ScenarioRequest } from '../../harness/scenarios/scenario.ts';
import type { FailedRequest, ScenarioError } from '../../harness/scenarios/scenario-result.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import { describeError } from '../with-timeout.ts';
import {
  CommandFailed,
  errorStatusOf,
  isNetworkError,
  isTestError,
  isUnexpectedError,
  StillFailing,
} from './errors.ts';
import type { RequestWatch } from './request-watch.ts';

export type Outcome = Pick<Completion, 'type' | 'value' | 'error'>;

const messageLengthMax = 500;

/** The state of a scenario when it threw. */
export interface Circumstances {
  readonly watch: RequestWatch;
  readonly isPreparing: boolean;
  /** The time at which it called `eventually`, unless it has injected a fault since. */
  readonly healedNs: number | undefined;
}

export function outcomeOf(error: unknown, { watch, isPreparing, healedNs }: Circumstances): Outcome {
  if (error instanceof CommandFailed) {
    const { kind, lastFailure, unwatchedConnection } = error.details;
    const isCertain = kind === 'command' && (lastFailure ?? unwatchedConnection) === undefined;
    return { type: isCertain ? 'fail' : 'info', value: error.details as Outcome['value'], error: messageOf(error) };
  }
  const hasExpired = error instanceof StillFailing;
  const kind = isPreparing ? 'prepare' : kindOf(error, watch.requests);
  const location = (hasExpired ? locationOf(error.lastError) : undefined) ?? locationOf(error);
  const last = hasExpired ? undefined : lastFailureOf(error, watch);
  const earlier = watch.requests.findLast(
    (each) => isBroken(each) && each.startNs < (healedNs ?? Number.POSITIVE_INFINITY),
  );
  const value = {
    ...(location && { location }),
    ...(isNetworkError(error) && { isNetworkError: true }),
    ...(kind && { kind }),
    ...(last && { lastFailure: failureOf(last) }),
    ...(earlier && kind && { earlierFailure: failureOf(earlier) }),
    ...(healedNs !== undefined && kind && { isAfterHeal: true }),
  } satisfies ScenarioError;
  return { type: kind === undefined && !value.isNetworkError ? 'fail' : 'info', value, error: messageOf(error) };
}

function kindOf(thrown: unknown, requests: readonly ScenarioRequest[]): ScenarioError['kind'] {
  const error = thrown instanceof StillFailing ? thrown.lastError : thrown;
  const status = errorStatusOf(error);
  if (isTestError(error)) return 'test';
  // If nothing has succeeded, the test may simply have a wrong path or lack a log-in.
  const hasSuccess = requests.some(({ kind, outcome }) => kind === 'http' && outcome === 'ok');
  if (status !== undefined && status < 500 && !hasSuccess) return 'unexpected';
  if (status !== undefined) return thrown instanceof StillFailing ? undefined : 'reply';
  return isUnexpectedError(error) ? 'unexpected' : undefined;
}

const isBroken = ({ outcome, endNs }: ScenarioRequest): boolean =>
  endNs !== undefined && (outcome === 'error' || outcome === 'no-reply');

function lastFailureOf(error: unknown, { requests, latest }: RequestWatch): ScenarioRequest | undefined {
  const status = errorStatusOf(error);
  if (status !== undefined) return requests.findLast((each) => each.status === status);
  // fetch does not report a request that was aborted while it was connecting.
  if (isNetworkError(error)) return latest.find(isBroken) ?? requests.findLast(({ endNs }) => endNs === undefined);
  return latest.find(isBroken) ?? latest.find(({ outcome }) => outcome === 'refused');
}

const failureOf = (request: ScenarioRequest): FailedRequest => ({
  text: maskSecrets(describeReply(request)),
  isRefusal: request.outcome === 'refused',
  startNs: request.startNs,
});

/** Returns the message in one line, without secrets. */
export function messageOf(error: unknown): string {
  // node:assert appends the compared values to a custom message, after a blank line.
  const message = maskSecrets(stripVTControlCharacters(describeError(error)))
    .replace(/(?<=[^\s:.])\n\n(?=\S)/, ': ')
    .replace(/\s+/g, ' ')
    .trim();
  return truncate(message, messageLengthMax);
}
