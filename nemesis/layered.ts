/**
 * Nemeses whose faults add up, on some nodes or links after others, until one inverse undoes all of them: those of
 * packets, of speed, and of clocks.
 */

import type { Fault, FaultName } from '../harness/fault.ts';
import { nothing } from '../harness/generators/combinators.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis } from '../harness/resolved-test.ts';
import { readAims } from './aims.ts';
import { inject, schedule } from './fault-times.ts';

interface Layered extends Pick<Nemesis, 'name' | 'summary' | 'usual' | 'nodesMin'> {
  readonly begins: readonly FaultName[];
  readonly ends: 'restore-packets' | 'release' | 'restore-speed' | 'reset-clock';
  /** Of so many decisions one ends all that has begun. */
  readonly lasting: number;
  /** There are at most so many faults in a row. */
  readonly faultsMax: number;
  /** The option that names its aims; without it faults hit anybody. */
  readonly option?: string;
  draw(random: Random, nodes: readonly string[], nodeIds: readonly string[]): Fault;
}

export const layered = ({
  begins,
  ends,
  lasting,
  faultsMax,
  option,
  draw: drawFault,
  ...described
}: Layered): Nemesis => ({
  ...described,
  faults: [...begins, ends],
  create(setting) {
    const { spec, nodeIds } = setting;
    const aims = readAims(setting, option);
    const generator = schedule<number>({
      spec,
      name: described.name,
      initial: 0,
      isOver: (faults) => faults === 0,
      aims,
      canBegin: (view) => aims.isThere(view),
      draw(faults, random, { view, makesRoom, atMoment }) {
        if (atMoment !== undefined) return { fault: drawFault(random, [atMoment], nodeIds), next: faults + 1 };
        const isEnough =
          faults > 0 && (makesRoom || faults === faultsMax || random.chance(1, lasting) || !aims.isThere(view));
        if (isEnough) return { fault: { f: ends }, next: 0 };
        return { fault: drawFault(random, aims.draw(random, view), nodeIds), next: faults + 1 };
      },
    });
    const hasNodes = nodeIds.length >= (described.nodesMin ?? 1);
    return {
      generator: hasNodes ? generator : nothing,
      heal: inject({ f: ends }),
      moments: aims.moments,
      onlyAtMoments: aims.others === 0,
    };
  },
});
