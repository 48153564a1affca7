/** Returns undefined if `work` throws, for input that may be missing or malformed. */
export function orUndefined<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
