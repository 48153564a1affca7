/** Builds nemeses that alternate between one fault and its inverse. */
import { type DisruptionName, inverseOf } from '../harness/fault.ts';
import { nothing } from '../harness/generators/combinators.ts';
import type { ClusterView } from '../harness/generators/generator.ts';
import { inverseOn } from '../harness/generators/undo-all.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis, Setting } from '../harness/test-parts.ts';
import { type Drawn, inject, schedule } from './fault-times.ts';
import { running } from './node-selectors.ts';

interface Choice {
  /** Whether there is a node to hit. Default: whether any node is running. */
  canBegin?(view: ClusterView): boolean;
  draw(random: Random, view: ClusterView): Omit<Drawn<never>, 'next'>;
}

/** @param prepare Reads the nemesis's options at the start of a run. */
export const alternating = (
  f: DisruptionName,
  described: Omit<Nemesis, 'faults' | 'create'>,
  prepare: (setting: Setting) => Choice,
): Nemesis => ({
  ...described,
  faults: [f, inverseOf(f)],
  create(setting) {
    const { spec, nodeIds } = setting;
    const { canBegin = (view) => running(view).length > 0, draw } = prepare(setting);
    const inverse = inverseOn(inverseOf(f), nodeIds);
    const generator = schedule<boolean>({
      spec,
      name: described.name,
      initial: false,
      isOver: (isActive) => !isActive,
      canBegin,
      draw: (isActive, random, { view }) => ({
        ...(isActive ? { fault: inverse } : draw(random, view)),
        next: !isActive,
      }),
    });
    return { generator: nodeIds.length >= (described.nodesMin ?? 1) ? generator : nothing, heal: inject(inverse) };
  },
});
