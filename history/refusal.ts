/** Classifies errors that are normal rejections instead of system failures. */
import { nameOf, type Value } from './value.ts';

/** Whether the error means that the system does not support the op. */
export const isUnsupported = (error: Value | undefined): boolean => nameOf(error) === 'not-supported';

/** Whether the error means that a precondition failed, as when a cas finds a different value. */
export const isRefusal = (error: Value | undefined): boolean => nameOf(error) === 'precondition-failed';

/**
 * The start of an error that quotes a reply which the protocol calls a success, but which the client does not know as one. If such a
 * read fails, its completion has the value that the reply seems to have.
 */
export const unexpectedReply = 'unexpected reply: ';

export const isUnexpectedReply = (error: unknown): error is string =>
  typeof error === 'string' && error.startsWith(unexpectedReply);

/** The start of an error that quotes a reply which the user has declared to be a refusal. */
export const declaredRefusal = 'refused: ';

export const isDeclaredRefusal = (error: Value | undefined): boolean =>
  typeof error === 'string' && error.startsWith(declaredRefusal);
