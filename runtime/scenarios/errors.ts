/** Classifies the errors that a scenario throws. */

import { isError } from '../../harness/diagnostics/any-realm.ts';
import type { ScenarioError } from '../../harness/scenarios/scenario-result.ts';
import { sqlErrorCauseOf } from './sql/drivers.ts';

/** A wrong use of the scenario's context. It says nothing about the application. */
export class TestError extends Error {
  override readonly name = 'TestError';
}

/** The check of `eventually` failed until its deadline, so no fault excuses its last error. */
export class StillFailing extends Error {
  override readonly name = 'StillFailing';
  readonly lastError: unknown;

  constructor(message: string, lastError: unknown) {
    super(message);
    this.lastError = lastError;
  }
}

/** The end of a test command that has not passed. */
export class CommandFailed extends Error {
  override readonly name = 'CommandFailed';
  readonly details: ScenarioError;
  /** The last lines that it printed. */
  readonly output: readonly string[];

  constructor(message: string, details: ScenarioError, output: readonly string[]) {
    super(message);
    this.details = details;
    this.output = output;
  }
}

/** The codes of broken connections and timeouts. */
const networkCodes = [
  /^(?:ECONN\w+|EPIPE|ETIMEDOUT|E(?:HOST|NET)(?:UNREACH|DOWN)|ERR_STREAM_PREMATURE_CLOSE)$/,
  // undici, which implements fetch. A connection that is closed within a body may give the last one.
  /^UND_ERR_(?:SOCKET|ABORTED|\w*TIMEOUT|RES_CONTENT_LENGTH_MISMATCH)$/,
  // axios and got
  /^ERR_(?:NETWORK|CANCELED|ABORTED)$/,
  // mysql2
  /^PROTOCOL_(?:CONNECTION_LOST|SEQUENCE_TIMEOUT)$/,
];

/** The messages of libraries whose network errors have no such code. */
const networkMessages = [
  // pg, ioredis, and node-redis
  /^(?:Connection terminated|Connection is closed|Socket closed unexpectedly|Reached the max retries)/,
  // mysql2
  /^Can't (?:add new command when connection is|write) in closed state/,
  // supertest
  /^(?:ECONNREFUSED|ECONNRESET|EPIPE|ETIMEDOUT): /,
  // axios, if the connection breaks within a body
  /^stream has been aborted$/,
];

/** Whether a connection was refused or broken, or a request timed out or was aborted. */
export function isNetworkError(error: unknown): boolean {
  if (!isError(error) || error instanceof StillFailing || error instanceof TestError) return false;
  const { name, code = '', message, cause } = error as NodeJS.ErrnoException;
  // The message of a failed expectation may quote a network error.
  if (name === 'AssertionError') return false;
  const { errors } = error as Partial<AggregateError>;
  if (name === 'AggregateError' || error instanceof AggregateError)
    return Boolean(errors?.length && errors.every(isNetworkError));
  return (
    /^(?:Timeout|Abort)Error$/.test(name) ||
    sqlErrorCauseOf(error) === 'unavailable' ||
    networkCodes.some((pattern) => pattern.test(code)) ||
    networkMessages.some((pattern) => pattern.test(message)) ||
    isNetworkError(cause)
  );
}

/** Returns the status if a client such as axios or got threw the error because of an error reply. */
export function errorStatusOf(error: unknown): number | undefined {
  const { response } = (error ?? {}) as { response?: { status?: unknown; statusCode?: unknown } };
  const status = response?.status ?? response?.statusCode;
  return typeof status === 'number' && status >= 400 ? status : undefined;
}

/** Whether no behaviour of the application could have caused the error. */
export const isTestError = (error: unknown): boolean =>
  isError(error) && (/^(?:Test|Reference|Spec)Error$/.test(error.name) || sqlErrorCauseOf(error) === 'malformed');

/** Whether an error comes from the language, a parser, the operating system, or the database, and not from an expectation. */
export const isUnexpectedError = (error: unknown): boolean =>
  isError(error) &&
  !isNetworkError(error) &&
  (/^(?:Type|Syntax|Range|URI|Parse)Error$/.test(error.name) ||
    'syscall' in error ||
    sqlErrorCauseOf(error) !== undefined);
