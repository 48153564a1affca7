/**
 * Delta debugging: removes halves of a list, then quarters, and so on, for as long as the rest still fails a test
 * (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 2002).
 */

/** Lists to test next. Each is the current list without one chunk, and may be empty. */
export interface Candidates<Item> {
  readonly lists: readonly Item[][];
  /** The length of the current list divided by the size of a chunk. */
  readonly chunks: number;
}

/**
 * Yields up to `batchSize` candidates at a time, earlier chunks first. The caller answers with the index of the first one
 * that still fails, or -1, and may stop at any time. Returns a list from which no single item can be removed.
 */
export function* deltaDebugging<Item>(
  items: readonly Item[],
  batchSize = 1,
): Generator<Candidates<Item>, Item[], number> {
  let kept = [...items];
  for (let size = Math.ceil(kept.length / 2); size >= 1; ) {
    const lengthBefore = kept.length;
    for (let from = 0; from < kept.length; ) {
      const length = Math.min(batchSize, Math.ceil((kept.length - from) / size));
      const lists = Array.from({ length }, (_, i) => kept.toSpliced(from + i * size, size));
      const failing = yield { lists, chunks: kept.length / size };
      if (failing >= 0) kept = lists[failing]!;
      from += (failing >= 0 ? failing : length) * size;
    }
    if (size === 1 && kept.length === lengthBefore) break;
    size = Math.max(1, Math.min(size >>> 1, Math.ceil(kept.length / 2)));
  }
  return kept;
}

/** Returns a sublist that still fails, and from which no single item can be removed. The empty list is never tested. */
export function minimize<Item>(items: readonly Item[], stillFails: (rest: readonly Item[]) => boolean): Item[] {
  const search = deltaDebugging(items);
  let step = search.next();
  while (!step.done) step = search.next(step.value.lists.findIndex((rest) => rest.length > 0 && stillFails(rest)));
  return step.value;
}
