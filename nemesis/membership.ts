/**
 * Removes nodes from the cluster and adds them back, one at a time. Half of the removals choose a leader. A removed
 * node keeps running without hearing from the others. A majority of all nodes always remains, because the budget for
 * disk damage is based on the full cluster size.
 */

import { nothing } from '../harness/generators/combinators.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { FaultName } from '../harness/spec/fault.ts';
import { inject, scheduleFaults } from './fault-times.ts';
import { damageableNodes, majorityOf } from './node-selectors.ts';

const damagingNemeses: ReadonlySet<string> = new Set<FaultName>(['misdirect', 'truncate', 'bitflip']);

interface RemovedNodes {
  readonly nodes: readonly string[];
  /** Set while the nodes are being added back. */
  readonly returning: boolean;
}

export const membershipNemesis: Nemesis = {
  name: 'membership',
  summary: 'Removes nodes from the cluster, including the leader, and adds them back. Removed nodes keep running.',
  faults: ['remove', 'add'],
  nodesMin: 3,
  create(setting) {
    const { spec, nodeIds } = setting;
    const removedMax = nodeIds.length - majorityOf(nodeIds.length);
    // The nodes with undamaged disks must stay a majority of the remaining members.
    const removable = spec.nemesis.some((name) => damagingNemeses.has(name)) ? damageableNodes(setting) : nodeIds;
    const generator = scheduleFaults<RemovedNodes>({
      spec,
      name: 'membership',
      initial: { nodes: [], returning: false },
      isOver: ({ nodes }) => nodes.length === 0,
      canBegin: () => true,
      choose({ nodes, returning }, random, { view, mustYield }) {
        const shouldAddBack = returning || mustYield || nodes.length === removedMax || random.chance(1, 2);
        if (nodes.length > 0 && shouldAddBack) {
          const node = random.pick(nodes);
          const remaining = nodes.filter((other) => other !== node);
          return { fault: { f: 'add', node }, next: { nodes: remaining, returning: remaining.length > 0 } };
        }
        const remaining = removable.filter((node) => !nodes.includes(node));
        const leaders = view.primaries().filter((node) => remaining.includes(node));
        const node = random.pick(leaders.length > 0 && random.chance(1, 2) ? leaders : remaining);
        return { fault: { f: 'remove', node }, next: { nodes: [...nodes, node], returning: false } };
      },
    });
    return { generator: removedMax > 0 ? generator : nothing, heal: inject({ f: 'add' }) };
  },
};
