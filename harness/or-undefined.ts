/**
 * Returns undefined if `work` throws, for input that may be missing or malformed.
 *
 * @param expected the class of the errors to ignore. By default, all errors are ignored.
 */
export function orUndefined<Result>(work: () => Result, expected?: new (...args: never) => Error): Result | undefined {
  try {
    return work();
  } catch (error) {
    if (expected === undefined || error instanceof expected) return undefined;
    throw error;
  }
}
