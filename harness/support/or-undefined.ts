/**
 * Returns undefined if `work` throws, for input that may be missing or malformed.
 *
 * @param expected the class of the errors to ignore. By default, all except programming errors are ignored. `any` includes
 *   those, for the user's code and for data whose shape has not been checked.
 */
export function orUndefined<Result>(
  work: () => Result,
  expected?: (new (...args: never) => Error) | 'any',
): Result | undefined {
  try {
    return work();
  } catch (error) {
    if (expected === 'any') return undefined;
    if (expected === undefined ? !isProgrammingError(error) : error instanceof expected) return undefined;
    throw error;
  }
}

/** Node.js also throws a TypeError for invalid input, such as malformed UTF-8, but gives it a code. */
const isProgrammingError = (error: unknown): boolean =>
  error instanceof ReferenceError || (error instanceof TypeError && !('code' in error));
