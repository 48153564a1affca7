/** Learns from runs which values are generated, and which places change by themselves. */

import { getOrInsert } from '../group-by.ts';
import { updatedColumns } from './differences.ts';
import { factsOf } from './facts.ts';
import { type DataRules, isWords } from './generated-values.ts';
import type { Change } from './outcome.ts';

function valuesByPath(changes: readonly Change[], rules: DataRules): ReadonlyMap<string, ReadonlySet<string>> {
  const values = new Map<string, Set<string>>();
  factsOf(changes, rules, (path, text) => getOrInsert(values, path, () => new Set()).add(text));
  return values;
}

const isSmallNumber = (text: string): boolean => /^-?\d{1,11}(?:\.\d+)?$/.test(text);

/**
 * Adds the paths whose values differ between two runs of the same requests. A boolean, a null, or a word never counts as
 * generated: runs that differ in one have taken different courses.
 *
 * @param learnsNumbers False if the runs are so long that a count may differ because of timing.
 */
export function withLearnedValues(
  rules: DataRules,
  [some, others]: readonly [readonly Change[], readonly Change[]],
  learnsNumbers: boolean,
): DataRules {
  const generated = new Map(rules.generated);
  const otherValues = valuesByPath(others, rules);
  for (const [path, left] of valuesByPath(some, rules)) {
    const right = otherValues.get(path) ?? left;
    const common = [...left].filter((text) => right.has(text));
    if (common.length === left.size && common.length === right.size) continue;
    const differing = [...left, ...right].filter((text) => !left.has(text) || !right.has(text));
    const areNumbers = differing.every(isSmallNumber);
    const isOneSided = common.length === left.size || common.length === right.size;
    if (areNumbers ? !learnsNumbers : isOneSided || differing.every(isWords)) continue;
    // A number may be the same in both runs by chance.
    generated.set(path, new Set(common.filter((text) => !areNumbers || !isSmallNumber(text))));
  }
  const learned = { ...rules, generated };
  // Generated names of fields hide the paths below them.
  return generated.size === rules.generated.size ? learned : withLearnedValues(learned, [some, others], learnsNumbers);
}

/** Returns the columns that the changes update, and the tables in which they insert or delete. */
export function changedPlacesOf(changes: readonly Change[], rules: DataRules): readonly string[] {
  const places = factsOf(changes, rules).flatMap((fact) => {
    const columns = updatedColumns(fact);
    return columns.length === 0 ? fact.change.table : columns.map((column) => `${fact.change.table}.${column}`);
  });
  return [...new Set(places)].sort();
}
