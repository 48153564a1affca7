/** Predicts, before a run starts, why requested faults may not be injected. */

import { nodeIdsOf, type RuntimeName, type TestSpec } from './spec.ts';
import type { Nemesis } from './test-parts.ts';

/** The time to inject and verify one fault on an idle machine. */
const faultMs: Readonly<Record<RuntimeName, number>> = {
  sim: 0,
  process: 20,
  docker: 250,
  namespace: 100,
  external: 250,
};

/** Returns one clause for each obstacle. */
export function faultObstacles(spec: TestSpec, nemeses: readonly Nemesis[]): readonly string[] {
  const { runtime, timeLimitMs } = spec;
  const withTooFewNodes = nemeses.filter((nemesis) => !hasNodesFor(nemesis, spec));
  const sizeObstacles = withTooFewNodes.map(
    ({ name, nodesMin }) => `${name} needs at least ${nodesMin} nodes, but the cluster has ${nodeIdsOf(spec).length}`,
  );
  // The nemeses inject their first faults one after another, within the first half of the run.
  const neededMs = 2 * nemeses.length * faultMs[runtime];
  if (timeLimitMs >= neededMs) return sizeObstacles;
  const names = nemeses.map(({ name }) => name).join(', ');
  return [
    ...sizeObstacles,
    `injecting one fault per nemesis (${names}) takes about ${neededMs / 1000} s in the ${runtime} runtime, but the time limit is ${timeLimitMs / 1000} s`,
  ];
}

export const hasNodesFor = ({ nodesMin = 1 }: Nemesis, spec: TestSpec): boolean => nodeIdsOf(spec).length >= nodesMin;
