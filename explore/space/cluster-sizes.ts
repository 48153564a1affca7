import { nodeIdsOf } from '../../harness/spec/spec.ts';
import type { SearchSpace } from './settings.ts';

/** Returns the supported size that is closest to a wanted one. */
export function sizeNear(wanted: number, { base, fixed, sizes = [wanted] }: SearchSpace): number {
  if (fixed.has('nodes') || base.roles !== undefined) return base.nodes;
  return sizes.toSorted((a, b) => Math.abs(a - wanted) - Math.abs(b - wanted) || b - a)[0]!;
}

export const replicaIdsOf = ({ base, replicas = [] }: SearchSpace, size: number): readonly string[] =>
  base.roles === undefined ? nodeIdsOf({ ...base, nodes: size }) : replicas;

/** Whether a member of the cluster can also run alone. */
export function runsAlone(space: SearchSpace): boolean {
  const isSupported = space.sizes?.includes(1) ?? Boolean(space.operations?.length);
  return isSupported && sizeNear(1, space) === 1 && sizeNear(3, space) > 1;
}
