/** Converts plain acknowledgements and unsuccessful replies into outcomes, for all services. */
import { stringifyExact } from '../exact-json.ts';
import { type Body, describeErrorCode, type ErrorBody } from '../message.ts';
import type { Outcome, ServiceOp } from '../service.ts';

const isErrorBody = (reply: Body): reply is ErrorBody =>
  reply.type === 'error' && Number.isInteger((reply as Partial<ErrorBody>).code);

/** Returns the code of an error reply, or undefined for any other reply. */
export const errorCode = (reply: Body): number | undefined => (isErrorBody(reply) ? reply.code : undefined);

/**
 * Returns the outcome for a reply that is not a success. A definite error is `fail`. An indefinite error is `info`, or
 * `fail` if the op is read-only. A malformed reply is `info`, with an error that says what was expected.
 */
export function failure(op: ServiceOp, reply: Body, readOnly: boolean, expected: string): Outcome {
  const code = errorCode(reply);
  if (code === undefined && reply.type === 'error') {
    // Maelstrom treats this as indefinite, and its Go library omits code 0.
    return { type: readOnly ? 'fail' : 'info', value: op.value, error: 'error-without-code' };
  }
  if (code === undefined) {
    const error = `expected ${expected}, got ${shortened(stringifyExact(reply))}`;
    return { type: 'info', value: op.value, error, isNonsense: true };
  }
  const { definite, name } = describeErrorCode(code);
  return { type: definite || readOnly ? 'fail' : 'info', value: op.value, error: name };
}

/** Returns the outcome of an op whose successful reply has the given type and no result. */
export const acknowledgement = (op: ServiceOp, reply: Body, type: string, readOnly = false): Outcome =>
  reply.type === type ? { type: 'ok', value: op.value } : failure(op, reply, readOnly, `${type} or an error`);

/** The maximum length of a quoted reply. */
const quotedLengthMax = 500;

const shortened = (text: string): string =>
  text.length <= quotedLengthMax ? text : `${text.slice(0, quotedLengthMax)}…`;
