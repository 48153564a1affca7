/** How replies that are no success become outcomes: the same for every service. */
import { stringifyExact } from '../exact-json.ts';
import { type Body, describeErrorCode, type ErrorBody } from '../message.ts';
import type { Outcome, ServiceOp } from '../service.ts';

const isErrorBody = (reply: Body): reply is ErrorBody =>
  reply.type === 'error' && Number.isInteger((reply as Partial<ErrorBody>).code);

/** The code of Maelstrom's error reply, or undefined of any other reply. */
export const errorCode = (reply: Body): number | undefined => (isErrorBody(reply) ? reply.code : undefined);

/**
 * The outcome of an op that was answered by anything but success. A definite error is `fail`; an indefinite one is
 * `info`, except of an op that only reads: that changed nothing, whatever happened. A reply that makes no sense is
 * `info`, and says what was expected.
 */
export function failure(op: ServiceOp, reply: Body, readOnly: boolean, expected: string): Outcome {
  const code = errorCode(reply);
  if (code === undefined && reply.type === 'error') {
    // Maelstrom treats it as indefinite. Its Go library leaves out code 0.
    return { type: readOnly ? 'fail' : 'info', value: op.value, error: 'error-without-code' };
  }
  if (code === undefined) {
    const error = `expected ${expected}, got ${shortened(stringifyExact(reply))}`;
    return { type: 'info', value: op.value, error, isNonsense: true };
  }
  const { definite, name } = describeErrorCode(code);
  return { type: definite || readOnly ? 'fail' : 'info', value: op.value, error: name };
}

/** Answers may be of any length. */
const shownMax = 500;

const shortened = (text: string): string => (text.length <= shownMax ? text : `${text.slice(0, shownMax)}…`);
