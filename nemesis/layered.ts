/**
 * Builds nemeses whose faults accumulate on different nodes or links until one inverse undoes them all. Packet, speed,
 * and clock faults work this way.
 */

import { nothing } from '../harness/generators/combinators.ts';
import { inverseOn } from '../harness/generators/undo-all.ts';
import type { ListOption } from '../harness/options/spec-options.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { type DisruptionName, type Fault, inverseOf } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { readFaultTargets } from './fault-targets.ts';
import { inject, scheduleFaults } from './fault-times.ts';

export interface Layered extends Pick<Nemesis, 'name' | 'summary' | 'isStandard' | 'nodesMin'> {
  /** The faults, which must have the same inverse. */
  readonly faultNames: readonly [DisruptionName, ...DisruptionName[]];
  /** Once a fault is active, each op is the inverse with probability 1 / `undoOneIn`. */
  readonly undoOneIn: number;
  /** The maximum number of faults before the inverse. */
  readonly faultsMax: number;
  /** The option that selects nodes or triggers. Without it, any node may be hit. */
  readonly option?: ListOption;
  choose(random: Random, nodes: readonly string[], nodeIds: readonly string[]): Fault;
}

export const layered = ({ faultNames, undoOneIn, faultsMax, option, choose, ...metadata }: Layered): Nemesis => ({
  ...metadata,
  faults: [...faultNames, inverseOf(faultNames[0])],
  create(setting) {
    const { spec, nodeIds } = setting;
    const inverse = inverseOn(inverseOf(faultNames[0]), nodeIds);
    const aims = readFaultTargets(setting, option);
    const generator = scheduleFaults<number>({
      spec,
      name: metadata.name,
      initial: 0,
      isOver: (faults) => faults === 0,
      aims,
      canBegin: (view) => aims.hasMatch(view),
      choose(faults, random, { view, mustYield, atTrigger }) {
        if (atTrigger !== undefined) return { fault: choose(random, [atTrigger], nodeIds), next: faults + 1 };
        const shouldUndo =
          faults > 0 && (mustYield || faults === faultsMax || random.chance(1, undoOneIn) || !aims.hasMatch(view));
        if (shouldUndo) return { fault: inverse, next: 0 };
        return { fault: choose(random, aims.choose(random, view), nodeIds), next: faults + 1 };
      },
    });
    const hasNodes = nodeIds.length >= (metadata.nodesMin ?? 1);
    return {
      generator: hasNodes ? generator : nothing,
      heal: inject(inverse),
      triggers: aims.triggers,
      onlyAtTriggers: aims.others === 0,
    };
  },
});
