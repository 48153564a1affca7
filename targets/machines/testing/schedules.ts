/** Many random schedules of one protocol, for the tests of each. */
import { once } from '../../../dev/testing/once.ts';

/** A cluster that carries out a random schedule, and says what is wrong afterwards. */
interface Scheduled {
  run(seed: number, steps: number): readonly string[];
  readonly marks: ReadonlyMap<string, number>;
  readonly replies: readonly unknown[];
}

interface Outcome {
  readonly seed: number;
  readonly wrong: readonly string[];
  readonly marks: readonly string[];
  readonly replies: number;
}

const steps = 800;

export const sizes = [1, 2, 3, 4, 5];

/** The outcomes of schedules with these seeds, by the number of nodes. */
export const outcomesWith = (
  seeds: readonly number[],
  create: (nodes: number, seed: number) => Scheduled,
): ((nodes: number) => readonly Outcome[]) =>
  once((nodes: number) =>
    seeds.map((seed) => {
      const cluster = create(nodes, seed);
      const wrong = cluster.run(seed, steps);
      return { seed, wrong, marks: [...cluster.marks.keys()], replies: cluster.replies.length };
    }),
  );

/** Whether any of the first schedules finds something wrong. */
export const isConvicted = (create: () => Scheduled, tries: number): boolean =>
  Array.from({ length: tries }, (_, seed) => seed).some((seed) => create().run(seed, steps).length > 0);
