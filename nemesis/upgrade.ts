/**
 * A rolling upgrade. Nodes restart one by one with another version, so that for most of the run both versions must
 * understand each other's messages and files. The upgrade is completed before the final reads. With `rollback`, it may
 * be reverted before half of the nodes have it, and a completed upgrade is followed by a downgrade.
 */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import { nothing } from '../harness/generators/combinators.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { inject, scheduleFaults } from './fault-times.ts';

interface UpgradeProgress {
  /** Whether nodes are moving to the new version or back to the old one. */
  readonly forward: boolean;
  /** The nodes that still have to restart: all of them between upgrades, and none once the nemesis is finished. */
  readonly due: readonly string[];
}

export const upgradeNemesis: Nemesis = {
  name: 'upgrade',
  summary:
    'Performs a rolling upgrade to the version, image, program, or bug that --upgrade-to names. With --rollback, nodes are also downgraded.',
  faults: ['upgrade', 'finish-upgrade'],
  nodesMin: 2,
  create({ spec, nodeIds, versions }) {
    if (versions === undefined) {
      throw SpecError.missingValue(
        'the upgrade nemesis needs a version to upgrade to: add --upgrade-to, such as bug=NAME or version=3.6',
      );
    }
    const [before, after] = versions;
    const mayRollBack = specOptions(spec).rollback === true;
    const generator = scheduleFaults<UpgradeProgress>({
      spec,
      name: 'upgrade',
      initial: { forward: true, due: nodeIds },
      isOver: ({ due }) => due.length === 0 || due.length === nodeIds.length,
      canBegin: (_view, { due }) => due.length > 0,
      choose(progress, random, { view }) {
        const done = nodeIds.filter((node) => !progress.due.includes(node));
        const reverses = mayRollBack && done.length > 0 && done.length * 2 < nodeIds.length && random.chance(1, 4);
        const { forward, due } = reverses ? { forward: !progress.forward, due: done } : progress;
        const to = forward ? after : before;
        if (due.length === 1) {
          return { fault: { f: 'finish-upgrade', to }, next: { forward: !forward, due: mayRollBack ? nodeIds : [] } };
        }
        const leaders = view.primaries().filter((node) => due.includes(node));
        const node = random.pick(leaders.length > 0 && random.chance(1, 3) ? leaders : due);
        return {
          fault: { f: 'upgrade', nodes: [node], to },
          next: { forward, due: due.filter((each) => each !== node) },
        };
      },
    });
    return { generator: nodeIds.length > 1 ? generator : nothing, heal: inject({ f: 'finish-upgrade' }) };
  },
};
