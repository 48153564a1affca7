/** What convicts a bug, and how soon which combination of workload, nemesis, and cluster does. */
import type { Results } from '../../harness/results.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec.ts';
import type { NodeSystem } from '../../protocol/system.ts';
import type { Searches } from './median-runs.ts';

/** Seeds 1, 2, … up to this one are tried: a seed is also the number of seeds that it took. */
export const seedsMax = 200;

/** An invariant or a checker, and the first seed with which it saw the bug. */
export interface Conviction {
  readonly name: string;
  readonly seed: number;
}

/** How soon one combination convicts a bug. */
export interface FirstSeeds {
  /**
   * With the bug; the seed is that of the first violation a client could see, else that of the first broken invariant.
   */
  readonly spec: TestSpec;
  readonly invariant: Conviction | null;
  readonly violation: Conviction | null;
}

/** The combination that convicts a bug soonest, and how many runs it takes. */
export type Finding = FirstSeeds & Searches;

/** The first invariant that broke, by name. */
export const brokenInvariant = ({ brokenInvariants }: Results): string | undefined => brokenInvariants[0]?.name;

/**
 * The checker that found a violation in the answers to clients. A system that only fails to recover is not convicted,
 * and clients do not see what invariants see.
 */
export const visibleViolation = ({ checkers }: Results): string | undefined =>
  Object.keys(checkers).find((name) => name !== 'recovery' && name !== 'invariants' && checkers[name]?.valid === false);

const nemeses = [
  ['partition'],
  ['kill'],
  ['partition', 'kill'],
  ['partition', 'clock'],
  ['partition', 'kill', 'pause', 'clock'],
];

/** Whether the correct system keeps all its promises under them: else a violation would not tell of the bug. */
const isPromisedUnder = ({ promises }: NodeSystem, nemesis: readonly string[]): boolean =>
  promises.every(
    ({ under }) => under === 'all' || under === 'never' || nemesis.every((fault) => under.includes(fault)),
  );

/** What is tried on a system's bugs. */
export const nemesesFor = (system: NodeSystem): readonly (readonly string[])[] =>
  nemeses.filter((nemesis) => isPromisedUnder(system, nemesis));

/** What is tried on each bug, the simplest first: few nodes and frequent faults, for 60 simulated seconds. */
export function combinations(system: NodeSystem, bug: string): readonly TestSpec[] {
  const { nemesis: own, workload = system.defaultWorkload } = system.bugs.find(({ name }) => name === bug) ?? {};
  return (own === undefined ? nemesesFor(system) : [own]).flatMap((nemesis) =>
    [3, 5].flatMap((nodes) =>
      // What takes faults of its own may take many.
      (own === undefined ? [1000, 3000] : [200, 1000, 3000]).map((nemesisIntervalMs) => ({
        ...defaultSpec(system.name, workload, 1, nodes),
        nemesis,
        nemesisIntervalMs,
        bug,
      })),
    ),
  );
}

/** All combinations try at least this many seeds; as soon as enough have found something, the others end. */
const seedsOfAll = 5;
const promisingMax = 2;

/** Seeds of both columns together; one that nothing was found in costs more than any two that something was. */
const cost = ({ invariant, violation }: FirstSeeds): number =>
  (invariant?.seed ?? 2 * seedsMax) + (violation?.seed ?? 2 * seedsMax);

const byCost = (a: FirstSeeds, b: FirstSeeds): number => cost(a) - cost(b);

/** An invariant that has not broken so many seeds after clients saw the bug is taken not to see it. */
const seedsForInvariant = 10;

const complete = ({ invariant, violation }: FirstSeeds, seed: number): boolean =>
  violation !== null && (invariant !== null || seed > violation.seed + seedsForInvariant);

/**
 * Tries seed after seed with each combination until one has both broken an invariant and shown clients a violation.
 * Gives the best combination; of equal ones, the first. `run` gives undefined for a run without a verdict.
 */
export async function convict(
  specs: readonly TestSpec[],
  run: (spec: TestSpec) => Promise<Results | undefined>,
): Promise<FirstSeeds> {
  let findings = specs.map((spec): FirstSeeds => ({ spec, invariant: null, violation: null }));
  for (let seed = 1; seed <= seedsMax && !findings.some((each) => complete(each, seed)); seed++) {
    findings = await Promise.all(
      findings.map(async (finding) => extend(finding, seed, await run({ ...finding.spec, seed }))),
    );
    const promising = findings.filter(({ invariant, violation }) => invariant ?? violation);
    if (seed >= seedsOfAll && promising.length >= promisingMax) {
      findings = promising.toSorted(byCost).slice(0, promisingMax);
    }
  }
  return findings.toSorted(byCost)[0] as FirstSeeds;
}

function extend(finding: FirstSeeds, seed: number, results: Results | undefined): FirstSeeds {
  if (results === undefined) return finding;
  const found = (name: string | undefined): Conviction | null => (name === undefined ? null : { name, seed });
  const invariant = finding.invariant ?? found(brokenInvariant(results));
  const violation = finding.violation ?? found(visibleViolation(results));
  const spec = { ...finding.spec, seed: violation?.seed ?? invariant?.seed ?? finding.spec.seed };
  return { spec, invariant, violation };
}
