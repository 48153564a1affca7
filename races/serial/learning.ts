/** Learns which values are generated, from runs of the same requests with another seed, clock, and sequences. */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { differencesOf } from './differences.ts';
import { arrayPathsOf, type Leaf, leavesOf } from './facts.ts';
import { type DataRules, type GeneratedValues, isWords } from './generated-values.ts';
import { type Effects, isWithin, placesOf } from './outcome.ts';
import { isNumber, tokensIn, withoutFraction, wordPattern } from './templates.ts';
import { groupsOf } from './times.ts';

/** Two runs of the same requests. */
export type Repetition = readonly [Effects, Effects];

/** The values at one path in the two runs of a repetition. */
type Sample = readonly [readonly Leaf[], readonly Leaf[]];

/** The generated names of fields hide the paths below them, so each level of such names needs another round. */
const roundsMax = 8;

function samplesByPath(repetitions: readonly Repetition[], rules: DataRules): ReadonlyMap<string, readonly Sample[]> {
  const samples = new Map<string, Sample[]>();
  for (const runs of repetitions) {
    const [some, others] = runs.map((run) => groupBy(leavesOf(run, rules), ({ path }) => path));
    for (const [path, leaves] of some!)
      if (others!.has(path)) getOrInsert(samples, path, () => []).push([leaves, others!.get(path)!]);
  }
  return samples;
}

interface Evidence {
  readonly constants: readonly string[];
  /** The parts that one run has in place of others. A run that merely has more has taken another course. */
  readonly varying: readonly string[];
}

function evidenceOf(samples: readonly Sample[], partsOf: (leaf: Leaf) => readonly string[]): Evidence {
  const all = samples.map(([some, others]): Evidence => {
    const [left, right] = [new Set(some.flatMap(partsOf)), new Set(others.flatMap(partsOf))];
    const own = [[...left].filter((part) => !right.has(part)), [...right].filter((part) => !left.has(part))];
    const varies =
      own.every(({ length }) => length > 0) || (some.length === others.length && own.flat().every(isNumber));
    return { constants: [...left].filter((part) => right.has(part)), varying: varies ? own.flat() : [] };
  });
  return { constants: all.flatMap(({ constants }) => constants), varying: all.flatMap(({ varying }) => varying) };
}

function withVaryingTokens(rules: DataRules, repetitions: readonly Repetition[]): DataRules {
  const varyingTokens = new Map(rules.varyingTokens);
  for (const [path, samples] of samplesByPath(repetitions, rules)) {
    const { constants, varying } = evidenceOf(samples, ({ value }) => tokensIn(value));
    const known = varyingTokens.get(path);
    if (known !== undefined || varying.length > 0)
      varyingTokens.set(path, new Set([...(known ?? []), ...constants, ...constants.map(withoutFraction)]));
  }
  return { ...rules, varyingTokens };
}

/** Returns the values whose times vary without following the clock, as a random delay does. */
function withErraticTimes(sample: Sample): readonly Leaf[] {
  if (sample[0].length !== sample[1].length) return [];
  const groups = groupsOf(sample.flat().flatMap(({ template }) => template.offsets));
  const groupsIn = ({ template }: Leaf) => template.offsets.map(([minMs]) => groups.get(minMs));
  const [left, right] = sample.map((leaves) => new Set(leaves.flatMap(groupsIn)));
  return sample.flat().filter((leaf) => groupsIn(leaf).some((group) => !left!.has(group) || !right!.has(group)));
}

const wholeTextOf = ({ template }: Leaf): readonly string[] => [template.text];
const wordsOf = ({ template }: Leaf): readonly string[] => template.text.match(wordPattern) ?? [];

/** Whether the texts have several words, and are the same apart from some that are not names. */
function differsByWord(samples: readonly Sample[]): boolean {
  const varying = new Set(evidenceOf(samples, wordsOf).varying);
  const outlineOf = ({ template }: Leaf): string =>
    template.text.replace(wordPattern, (word) => (varying.has(word) ? '*' : word));
  return (
    samples.flat(2).some((leaf) => wordsOf(leaf).length > 1) &&
    ![...varying].some(isWords) &&
    evidenceOf(samples, (leaf) => [outlineOf(leaf)]).varying.length === 0
  );
}

/** Whether the values differ in so many characters that two are not equal by chance, or by being made at the same time. */
function areIds([first = '', ...others]: readonly string[]): boolean {
  const differing = first.split('').filter((character, index) => others.some((other) => other[index] !== character));
  return differing.length >= (differing.every((character) => /[\d.]/.test(character)) ? 12 : 7);
}

/** A longer integer is more likely a random id than a count. */
const isAmount = (text: string): boolean => isNumber(text) && !/^\d{16,}$/.test(text);

function generatedValuesOf(
  samples: readonly Sample[],
  known: GeneratedValues | undefined,
  learnsNumbers: boolean,
): GeneratedValues | undefined {
  const erratic = learnsNumbers ? samples.flatMap(withErraticTimes) : [];
  const texts = evidenceOf(samples, wholeTextOf).varying.filter((text) => learnsNumbers || !isAmount(text));
  if (known === undefined && erratic.length === 0 && texts.every(isWords)) return undefined;

  const isByWord = erratic.length === 0 && known?.isByWord !== false && (texts.length === 0 || differsByWord(samples));
  const evidence = evidenceOf(samples, isByWord ? wordsOf : wholeTextOf);
  const varying = new Set(isByWord ? evidence.varying : [...texts, ...erratic.flatMap(wholeTextOf)]);
  // A random text may consist of digits by chance.
  const hasNumbers = known?.hasNumbers || erratic.length > 0 || 2 * [...varying].filter(isAmount).length > varying.size;
  const lengths = new Set([...(known?.lengths ?? []), ...[...varying].map(({ length }) => length)]);
  // A random number may be the same in both runs by chance.
  const isConstant = (text: string): boolean => !varying.has(text) && (isByWord || !hasNumbers || !isNumber(text));
  const constants = new Set([...(known?.constants ?? []), ...evidence.constants].filter(isConstant));
  return { constants, lengths, hasNumbers, isByWord, areIds: !hasNumbers && (known?.areIds || areIds([...varying])) };
}

function withGeneratedValues(rules: DataRules, repetitions: readonly Repetition[], learnsNumbers: boolean): DataRules {
  const generated = new Map(rules.generated);
  for (const [path, samples] of samplesByPath(repetitions, rules)) {
    const values = generatedValuesOf(samples, generated.get(path), learnsNumbers);
    if (values !== undefined) generated.set(path, values);
  }
  return { ...rules, generated };
}

/** Returns rules under which the arrays of the runs have no order. */
export const withoutOrder = (rules: DataRules, runs: readonly Effects[]): DataRules => ({
  ...rules,
  unordered: new Set([...rules.unordered, ...runs.flatMap((run) => arrayPathsOf(run, rules))]),
});

/** Returns the paths of the arrays whose items are not the same, one by one, in both runs. */
function differingArraysOf(runs: Repetition, rules: DataRules): readonly string[] {
  const paths = new Set(runs.flatMap((run) => arrayPathsOf(run, rules)));
  const leaves = paths.size === 0 ? [] : runs.map((run) => leavesOf(run, rules));
  return [...paths].filter((array) => {
    const [one, other] = leaves.map((all) => all.flatMap(({ path, value }) => (isWithin(path, array) ? value : [])));
    return JSON.stringify(one) !== JSON.stringify(other);
  });
}

/**
 * Adds only the arrays whose order is needed to explain a difference. Fewer differences alone are not evidence, because an
 * update that reorders an array would no longer count at all.
 */
function withVaryingOrders(rules: DataRules, runs: Repetition): DataRules {
  const unordered = new Set([...rules.unordered, ...differingArraysOf(runs, rules)]);
  if (unordered.size === rules.unordered.size) return rules;
  const countDifferences = (paths: ReadonlySet<string>): number =>
    placesOf(differencesOf(...runs, { ...rules, unordered: paths })).length;
  const fewest = countDifferences(unordered);
  if (fewest >= countDifferences(rules.unordered)) return rules;
  for (const path of [...unordered].filter((each) => !rules.unordered.has(each))) {
    unordered.delete(path);
    if (countDifferences(unordered) > fewest) unordered.add(path);
  }
  return { ...rules, unordered };
}

/**
 * Adds the values and the orders that vary. A boolean, a null, or a name never counts as generated: runs that differ in one
 * have taken different courses.
 *
 * @param learnsNumbers False if the runs are so long that a count may differ because of timing.
 */
export function withLearnedValues(
  given: DataRules,
  repetitions: readonly Repetition[],
  learnsNumbers: boolean,
): DataRules {
  const countNames = ({ varyingTokens, generated }: DataRules): number =>
    [...varyingTokens.keys(), ...generated.keys()].filter((path) => path.endsWith('{}')).length;
  let rules = given;
  for (let round = 0; round < roundsMax; round++) {
    const known = countNames(rules);
    rules = withVaryingTokens(rules, repetitions);
    if (countNames(rules) === known) rules = withGeneratedValues(rules, repetitions, learnsNumbers);
    if (countNames(rules) === known) break;
  }
  return repetitions.reduce(withVaryingOrders, rules);
}
