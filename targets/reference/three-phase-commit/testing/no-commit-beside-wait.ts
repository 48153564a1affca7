/**
 * The property that makes three-phase commit nonblocking, provided that no slow site is presumed failed. It is not one
 * of the target's invariants, because partitions would violate it earlier and more often than atomicity, which is the
 * failure that the target should demonstrate.
 */
import type { Invariant, InvariantMonitor } from '../../../../node-contract/system.ts';
import { monitorEvents } from '../../two-phase-commit/commit-trace.ts';
import type { ThreePhaseDescription } from '../three-phase-commit.ts';

/** Costs O(nodes) per commit. */
const monitor = (nodeIds: readonly string[]): InvariantMonitor<ThreePhaseDescription> =>
  monitorEvents(nodeIds, ({ tx, kind, decision }, changed, descriptions) => {
    if (kind !== 'followed' || decision !== 'commit') return undefined;
    for (let i = 0; i < descriptions.length; i++) {
      const site = descriptions[i];
      if (site?.stateOf(tx) !== 'wait' || site.isRecovering(tx)) continue;
      return `${nodeIds[changed]} committed ${tx} while ${nodeIds[i]} was operational and still in wait`;
    }
    return undefined;
  });

export const noCommitBesideWait: Invariant<ThreePhaseDescription> = {
  name: 'no-commit-beside-wait',
  summary: 'No site commits while another operational site could still abort.',
  source: 'Skeen 1981, the fundamental nonblocking theorem',
  monitor,
};
