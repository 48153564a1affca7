/**
 * Ring membership and the resulting placement of keys (DeCandia et al. 2007, §4.3, §4.8.1). An administrator sends a
 * change to any node, and it spreads by gossip. Until then, each node acts on its local view.
 */
import type { DynamoConfig } from './config.ts';
import { Ring } from './ring.ts';

/**
 * The number of times that each node has left or joined the ring. An odd count means that the node is out. Two views
 * merge by taking the maximum of each count, regardless of the order of the changes.
 */
export type Changes = readonly number[];

const isOut = (count: number): boolean => count % 2 === 1;

/** Merges two views. If concurrent changes would leave the ring empty, all nodes rejoin. */
export function mergeChanges(ours: Changes, theirs: Changes): Changes {
  const merged = ours.map((count, i) => Math.max(count, theirs[i]!));
  return merged.every(isOut) ? merged.map((count) => count + 1) : merged;
}

export class Placement {
  readonly changes: Changes;
  /** Increases with every change in the view. */
  readonly epoch: number;
  readonly members: readonly string[];
  readonly ring: Ring;
  /** The replicas of each key range. */
  readonly replicas: readonly (readonly string[])[];

  constructor(nodeIds: readonly string[], changes: Changes, { virtualNodes, replicas }: DynamoConfig) {
    this.changes = changes;
    this.epoch = changes.reduce((sum, count) => sum + count, 0);
    this.members = nodeIds.filter((_, i) => !isOut(changes[i]!));
    this.ring = new Ring(this.members, virtualNodes);
    this.replicas = this.ring.preferences.map((nodes) => nodes.slice(0, replicas));
  }

  isReplica(node: string, range: number): boolean {
    return this.replicas[range]!.includes(node);
  }

  /**
   * Returns the hints for a key that `node` holds: none if it owns the range, otherwise the `hints` that are still
   * replicas, or all replicas if none are.
   */
  hintsFor(node: string, range: number, hints: readonly string[]): readonly string[] {
    if (this.isReplica(node, range)) return noHints;
    const remaining = hints.filter((hint) => this.isReplica(hint, range));
    return remaining.length > 0 ? remaining : this.replicas[range]!;
  }
}

export const noHints: readonly string[] = [];
