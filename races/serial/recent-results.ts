/** One run is compared with a few serial runs several times in a row, and then never again. */
const resultsMax = 24;

/** Caches a pure function's latest results by the identity of its arguments, which must not change. */
export function withRecentResults<Args extends readonly object[], Result>(
  compute: (...args: Args) => Result,
): (...args: Args) => Result {
  const recent: { readonly args: Args; readonly result: Result }[] = [];
  return (...args) => {
    const index = recent.findIndex((entry) => entry.args.every((each, i) => each === args[i]));
    const entry = index === -1 ? { args, result: compute(...args) } : recent.splice(index, 1)[0]!;
    if (recent.unshift(entry) > resultsMax) recent.pop();
    return entry.result;
  };
}
