/** The total length of the texts that one cache keeps. */
const lengthMax = 2 ** 22;

/** Counts for each entry, so that many short texts are limited too. */
const lengthPerEntry = 64;

/** Caches a pure function of a text. The runs of a search send the same statements again and again. */
export function cachedByText<Result>(compute: (text: string) => Result): (text: string) => Result {
  const results = new Map<string, Result>();
  let length = 0;
  return (text) => {
    const known = results.get(text);
    if (known !== undefined) return known;
    const result = compute(text);
    length += text.length + lengthPerEntry;
    if (length <= lengthMax) results.set(text, result);
    else {
      results.clear();
      length = 0;
    }
    return result;
  };
}
