/** Maelstrom's echo, the smallest workload. */

import { echo } from '../checkers/properties/echo.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { numberedOps } from './numbered-ops.ts';

const echoOp = (text: string) => ({ f: 'echo', value: text });

export const echoWorkload: Workload = {
  name: 'echo',
  summary: 'Sends texts to each node. Checks that they come back unchanged.',
  service: 'echo',
  create({ spec, nodeIds }) {
    return {
      generator: numberedOps(1, (count) => echoOp(`echo ${count}`)),
      probes: [{ f: 'echo', generator: each(() => echoOp('are you there?')) }],
      checkers: [echo({ nodeIds, linkFaultsExcuse: spec.program === undefined })],
    };
  },
};
