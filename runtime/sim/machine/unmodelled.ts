/** Collects the unmodelled features that the programs of a run use. Unlike an escape, such a use does not end the run. */
import { UnmodelledFeatures } from '../../../harness/results/unmodelled.ts';
import type { Incarnation } from './incarnation.ts';

export const unmodelledFeaturesOf = (): UnmodelledFeatures => new UnmodelledFeatures();

/** Reports a feature that has no effect for a Node.js program. */
export function reportIgnored({ world, machine }: Incarnation, feature: string): void {
  world.stateOf(unmodelledFeaturesOf).add({ node: machine.id, process: 'node', feature });
}
