/** The explanation in a piece of evidence, under its current name and its deprecated one. */

/** Evidence that has an explanation. */
export interface Explained {
  /**
   * The explanation as a list of sentences. The last one states the contradiction. Built-in checkers always set it, but
   * results that an earlier version stored have only `story`.
   */
  readonly explanation?: readonly string[];
  /** @deprecated Use `explanation`. */
  readonly story: readonly string[];
}

type Fields<Item> = Readonly<Record<keyof Explained, readonly Item[]>>;

/** Returns the fields that hold an explanation. */
export const explainedBy = <Item>(explanation: readonly Item[]): Fields<Item> => ({
  explanation,
  story: explanation,
});

/**
 * Returns the explanation, or an empty list. Stored runs and custom checkers may use either name. `story` comes first,
 * because an older custom checker may replace only that field in built-in evidence.
 */
export const explanationOf = <Item>(evidence: Partial<Fields<Item>>): readonly Item[] =>
  [evidence.story, evidence.explanation].find(Array.isArray) ?? [];
