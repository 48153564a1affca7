/** Raft's safety properties within each group, and atomicity of transactions across groups. */

import type { Invariant, InvariantMonitor } from '../../../node-contract/system.ts';
import { monitorNode } from '../../shared/monitor.ts';
import { invariants as ofRaft } from '../raft/invariants.ts';
import type { RaftDescription } from '../raft/raft.ts';
import { agreement } from '../two-phase-commit/invariants.ts';
import type { ShardedDescription } from './sharded-kv.ts';

/** One group, as seen by a Raft monitor. */
interface MonitoredGroup {
  readonly monitor: InvariantMonitor<RaftDescription>;
  /** Indexed by node. */
  readonly members: (RaftDescription | undefined)[];
}

/** Lifts a Raft invariant so that it is checked in every group. */
const inEachGroup = (invariant: Invariant<RaftDescription>): Invariant<ShardedDescription> => ({
  ...invariant,
  monitor(nodeIds) {
    const groups: MonitoredGroup[] = [];
    /** A node's description is the same object throughout an incarnation. */
    const incarnations: (ShardedDescription | undefined)[] = [];
    const trackIncarnation = (i: number, node: ShardedDescription | undefined): void => {
      incarnations[i] = node;
      for (let group = 0; group < (node?.groups ?? groups).length; group++) {
        groups[group] ??= { monitor: invariant.monitor(nodeIds), members: nodeIds.map(() => undefined) };
        groups[group]!.members[i] = node?.groups[group];
      }
    };
    return monitorNode((node, changed, descriptions) => {
      if (node.changed.length === 0) return undefined;
      for (let i = 0; i < descriptions.length; i++)
        if (incarnations[i] !== descriptions[i]) trackIncarnation(i, descriptions[i]);
      for (const group of node.changed) {
        const { monitor, members } = groups[group]!;
        const reason = monitor.observe(changed, members);
        if (reason !== undefined) return `group ${group}: ${reason}`;
      }
      return undefined;
    });
  },
});

export const invariants: readonly Invariant<ShardedDescription>[] = [
  ...ofRaft.map(inEachGroup),
  ...agreement.filter(({ name }) => name !== 'unanimity'),
];
