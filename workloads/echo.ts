/** Maelstrom's echo, the smallest workload. */
import { echo } from '../checkers/properties/echo.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Generator } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/test-parts.ts';

const echoOp = (text: string) => ({ f: 'echo', value: text });

/** Returns an infinite generator of echoes with distinct texts. */
function echoes(count: number): Generator {
  return {
    op(context) {
      return context.free.length === 0 ? ['pending', this] : [echoOp(`echo ${count}`), echoes(count + 1)];
    },
    update() {
      return this;
    },
  };
}

export const echoWorkload: Workload = {
  name: 'echo',
  summary: 'Sends texts to each node. Checks that they come back unchanged.',
  service: 'echo',
  create({ spec, nodeIds }) {
    return {
      generator: echoes(1),
      probes: [{ f: 'echo', generator: each(() => echoOp('are you there?')) }],
      checkers: [echo({ nodeIds, linkFaultsExcuse: spec.program === undefined })],
    };
  },
};
