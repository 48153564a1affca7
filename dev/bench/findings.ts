/** Searches for the combination of nemeses, cluster size, and nemesis interval that detects a bug soonest. */
import type { Results } from '../../harness/results.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import type { Searches } from './median-runs.ts';

/** Seeds are tried in order from 1, so a failing seed is also the number of runs needed. */
export const seedsMax = 200;

/** An invariant or a checker, and the first seed with which it detected the bug. */
export interface Detection {
  readonly name: string;
  readonly seed: number;
}

/** The first seeds with which one combination detects a bug. */
export interface FirstSeeds {
  /** The seed is that of `violation` if there is one, and otherwise that of `invariant`. */
  readonly spec: TestSpec;
  readonly invariant: Detection | null;
  readonly violation: Detection | null;
}

/** The best combination for a bug, and the number of runs that it needs. */
export type BugMeasurement = FirstSeeds & Searches;

/** Returns the name of the first violated invariant. */
export const brokenInvariant = ({ brokenInvariants }: Results): string | undefined => brokenInvariants[0]?.name;

/** Returns the first checker that found a client-visible violation. Invariants and recovery do not count. */
export const visibleViolation = ({ checkers }: Results): string | undefined =>
  Object.keys(checkers).find((name) => name !== 'recovery' && name !== 'invariants' && checkers[name]?.valid === false);

const nemeses = [
  ['partition'],
  ['kill'],
  ['partition', 'kill'],
  ['partition', 'clock'],
  ['partition', 'kill', 'pause', 'clock'],
];

/** Whether all guarantees hold under these faults. Otherwise a violation might not come from the bug. */
const tolerates = ({ guarantees = [] }: NodeSystem, nemesis: readonly string[]): boolean =>
  guarantees.every(
    ({ under }) => under === 'all' || under === 'never' || nemesis.every((fault) => under.includes(fault)),
  );

/** Returns the nemesis combinations to try on a system's bugs. */
export const nemesesFor = (system: NodeSystem): readonly (readonly string[])[] =>
  nemeses.filter((nemesis) => tolerates(system, nemesis));

/** Returns the specs to try on a bug, simplest first. Each runs for 60 simulated seconds. */
export function combinations(system: NodeSystem, bug: string): readonly TestSpec[] {
  const { nemesis: bugNemeses, workload = system.defaultWorkload } = system.bugs.find(({ name }) => name === bug) ?? {};
  return (bugNemeses === undefined ? nemesesFor(system) : [bugNemeses]).flatMap((nemesis) =>
    [3, 5].flatMap((nodes) =>
      // A bug that names its nemeses may need many faults.
      (bugNemeses === undefined ? [1000, 3000] : [200, 1000, 3000]).map((nemesisIntervalMs) => ({
        ...defaultSpec(system.name, workload, 1, nodes),
        nemesis,
        nemesisIntervalMs,
        bug,
      })),
    ),
  );
}

/**
 * Every combination gets this many seeds. After that, the best `promisingMax` continue once that many have a finding.
 */
const seedsMin = 5;
const promisingMax = 2;

/** The sum of both seeds. A missing detection costs as much as the two highest seeds together. */
const cost = ({ invariant, violation }: FirstSeeds): number =>
  (invariant?.seed ?? 2 * seedsMax) + (violation?.seed ?? 2 * seedsMax);

const byCost = (a: FirstSeeds, b: FirstSeeds): number => cost(a) - cost(b);

/** The number of seeds to keep waiting for an invariant violation after clients have seen the bug. */
const seedsForInvariant = 10;

const isComplete = ({ invariant, violation }: FirstSeeds, seed: number): boolean =>
  violation !== null && (invariant !== null || seed > violation.seed + seedsForInvariant);

/**
 * Runs successive seeds with each combination until one has violated both an invariant and a client-visible guarantee.
 * Returns the best combination, or the first in a tie. `run` returns undefined if a run has no verdict.
 */
export async function findBestCombination(
  specs: readonly TestSpec[],
  run: (spec: TestSpec) => Promise<Results | undefined>,
): Promise<FirstSeeds> {
  let findings = specs.map((spec): FirstSeeds => ({ spec, invariant: null, violation: null }));
  for (let seed = 1; seed <= seedsMax && !findings.some((each) => isComplete(each, seed)); seed++) {
    findings = await Promise.all(
      findings.map(async (finding) => withRun(finding, seed, await run({ ...finding.spec, seed }))),
    );
    const promising = findings.filter(({ invariant, violation }) => invariant ?? violation);
    if (seed >= seedsMin && promising.length >= promisingMax) {
      findings = promising.toSorted(byCost).slice(0, promisingMax);
    }
  }
  return findings.toSorted(byCost)[0] as FirstSeeds;
}

function withRun(finding: FirstSeeds, seed: number, results: Results | undefined): FirstSeeds {
  if (results === undefined) return finding;
  const detectionOf = (name: string | undefined): Detection | null => (name === undefined ? null : { name, seed });
  const invariant = finding.invariant ?? detectionOf(brokenInvariant(results));
  const violation = finding.violation ?? detectionOf(visibleViolation(results));
  const spec = { ...finding.spec, seed: violation?.seed ?? invariant?.seed ?? finding.spec.seed };
  return { spec, invariant, violation };
}
