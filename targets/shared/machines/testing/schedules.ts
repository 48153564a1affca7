/** Helpers for running many random schedules against one protocol. */
import { once } from '../../../../dev/testing/once.ts';

/** A cluster that can run a random schedule and return the violations. */
interface Scheduled {
  run(seed: number, steps: number): readonly string[];
  readonly coveragePoints: ReadonlyMap<string, number>;
  readonly replies: readonly unknown[];
}

interface Outcome {
  readonly seed: number;
  readonly wrong: readonly string[];
  readonly coveragePoints: readonly string[];
  readonly replies: number;
}

const steps = 800;

export const sizes = [1, 2, 3, 4, 5];

/** Returns a memoized function that runs every seed for a given cluster size. */
export const outcomesWith = (
  seeds: readonly number[],
  create: (nodes: number, seed: number) => Scheduled,
): ((nodes: number) => readonly Outcome[]) =>
  once((nodes: number) =>
    seeds.map((seed) => {
      const cluster = create(nodes, seed);
      const wrong = cluster.run(seed, steps);
      return { seed, wrong, coveragePoints: [...cluster.coveragePoints.keys()], replies: cluster.replies.length };
    }),
  );

/** Whether any of the first `tries` seeds finds a violation. */
export const findsViolation = (create: () => Scheduled, tries: number): boolean =>
  Array.from({ length: tries }, (_, seed) => seed).some((seed) => create().run(seed, steps).length > 0);
