/** Sequential reference implementations of the MapReduce jobs. */
import { isArray, type Value, valueKey } from '../../history/value.ts';
import { countEach } from '../group-by.ts';

export type Pair = readonly [Value, Value];

/** Returns the split of each occurrence of each word, with words in order of first appearance. */
function splitsByWord(splits: readonly (readonly Value[])[]): readonly (readonly [word: Value, splits: number[]])[] {
  const occurrences = new Map<string, [Value, number[]]>();
  for (const [number, words] of splits.entries()) {
    for (const word of words) {
      const id = valueKey(word);
      const existing = occurrences.get(id);
      if (existing === undefined) occurrences.set(id, [word, [number]]);
      else existing[1].push(number);
    }
  }
  return [...occurrences.values()];
}

const functions: Readonly<Record<string, (splits: readonly (readonly Value[])[]) => readonly Pair[]>> = {
  'word-count': (splits) => splitsByWord(splits).map(([word, occurrences]) => [word, occurrences.length]),
  'inverted-index': splitsByWord,
  histogram: (splits) => [...countEach(splitsByWord(splits).map(([, { length }]) => length))],
};

export const functionNames: readonly string[] = Object.keys(functions);

/** Computes a job's unordered output in linear time. Returns undefined for an unknown function or malformed input. */
export function runSequentially(name: string | undefined, splits: Value | undefined): readonly Pair[] | undefined {
  if (name === undefined || !functionNames.includes(name)) return undefined;
  if (!isArray(splits) || !splits.every((split): split is readonly Value[] => isArray(split))) return undefined;
  return functions[name]!(splits);
}
