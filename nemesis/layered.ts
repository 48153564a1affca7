/**
 * Builds nemeses whose faults accumulate on different nodes or links until one inverse undoes them all. Packet, speed,
 * and clock faults work this way.
 */

import { type DisruptionName, type Fault, inverseOf } from '../harness/fault.ts';
import { nothing } from '../harness/generators/combinators.ts';
import { inverseOn } from '../harness/generators/undo-all.ts';
import type { ListOption } from '../harness/options/spec-options.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis } from '../harness/test-parts.ts';
import { readFaultTargets } from './fault-targets.ts';
import { inject, schedule } from './fault-times.ts';

export interface Layered extends Pick<Nemesis, 'name' | 'summary' | 'isStandard' | 'nodesMin'> {
  /** The faults, which must have the same inverse. */
  readonly begins: readonly [DisruptionName, ...DisruptionName[]];
  /** Once a fault is active, each op is the inverse with probability 1 / `lasting`. */
  readonly lasting: number;
  /** The maximum number of faults before the inverse. */
  readonly faultsMax: number;
  /** The option that selects nodes or triggers. Without it, any node may be hit. */
  readonly option?: ListOption;
  draw(random: Random, nodes: readonly string[], nodeIds: readonly string[]): Fault;
}

export const layered = ({ begins, lasting, faultsMax, option, draw: drawFault, ...described }: Layered): Nemesis => ({
  ...described,
  faults: [...begins, inverseOf(begins[0])],
  create(setting) {
    const { spec, nodeIds } = setting;
    const inverse = inverseOn(inverseOf(begins[0]), nodeIds);
    const aims = readFaultTargets(setting, option);
    const generator = schedule<number>({
      spec,
      name: described.name,
      initial: 0,
      isOver: (faults) => faults === 0,
      aims,
      canBegin: (view) => aims.hasMatch(view),
      draw(faults, random, { view, mustYield, atTrigger }) {
        if (atTrigger !== undefined) return { fault: drawFault(random, [atTrigger], nodeIds), next: faults + 1 };
        const isEnough =
          faults > 0 && (mustYield || faults === faultsMax || random.chance(1, lasting) || !aims.hasMatch(view));
        if (isEnough) return { fault: inverse, next: 0 };
        return { fault: drawFault(random, aims.draw(random, view), nodeIds), next: faults + 1 };
      },
    });
    const hasNodes = nodeIds.length >= (described.nodesMin ?? 1);
    return {
      generator: hasNodes ? generator : nothing,
      heal: inject(inverse),
      triggers: aims.triggers,
      onlyAtTriggers: aims.others === 0,
    };
  },
});
