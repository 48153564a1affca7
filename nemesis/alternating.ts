/** Builds nemeses that alternate between one fault and its inverse. */

import { nothing } from '../harness/generators/combinators.ts';
import type { ClusterView } from '../harness/generators/generator.ts';
import { inverseOn } from '../harness/generators/undo-all.ts';
import type { Nemesis, Setting } from '../harness/parts/test-parts.ts';
import { type DisruptionName, inverseOf } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { type FaultChoice, inject, scheduleFaults } from './fault-times.ts';
import { runningNodes } from './node-selectors.ts';

interface Choice {
  /** Whether there is a node to hit. Default: whether any node is running. */
  canBegin?(view: ClusterView): boolean;
  choose(random: Random, view: ClusterView, isFirst: boolean): Omit<FaultChoice<never>, 'next'>;
}

/** @param prepare Reads the nemesis's options at the start of a run. */
export const alternating = (
  f: DisruptionName,
  metadata: Omit<Nemesis, 'faults' | 'create'>,
  prepare: (setting: Setting) => Choice,
): Nemesis => ({
  ...metadata,
  faults: [f, inverseOf(f)],
  create(setting) {
    const { spec, nodeIds } = setting;
    const { canBegin = (view) => runningNodes(view).length > 0, choose } = prepare(setting);
    const inverse = inverseOn(inverseOf(f), nodeIds);
    const generator = scheduleFaults<'unused' | 'active' | 'undone'>({
      spec,
      name: metadata.name,
      initial: 'unused',
      isOver: (state) => state !== 'active',
      canBegin,
      choose: (state, random, { view }) =>
        state === 'active'
          ? { fault: inverse, next: 'undone' }
          : { ...choose(random, view, state === 'unused'), next: 'active' },
    });
    return { generator: nodeIds.length >= (metadata.nodesMin ?? 1) ? generator : nothing, heal: inject(inverse) };
  },
});
