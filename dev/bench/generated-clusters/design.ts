/** The design of a generated cluster, which determines both the server's behavior and its cluster file. */

import type { BugName } from './bugs.ts';

export interface ReplyStyle {
  /** Whether replies name the node, as in "no such key on n3". */
  readonly namesNode: boolean;
  /** Whether followers answer with another status or shape than the leader. */
  readonly followersDiffer: boolean;
  /** Whether replies have fields that change with each request. */
  readonly hasVaryingFields: boolean;
  readonly missing: 'message' | 'empty' | 'null';
  /** The HTTP status of an error. Only JSON servers use 200. */
  readonly errorStatus: 200 | 500 | 503;
}

export interface Design {
  readonly seed: number;
  readonly bug?: BugName | undefined;
  readonly protocol: 'http-text' | 'http-json' | 'resp' | 'line';
  /** Whether the cluster file has its HTTP requests as curl lines. */
  readonly usesCurl: boolean;
  readonly replies: ReplyStyle;
  /** `primary` has synchronous replicas and no failover, `election` is Raft, and `quorum` has no leader. */
  readonly topology: 'single' | 'primary' | 'election' | 'quorum';
  readonly nodes: number;
  readonly data: 'keys' | 'queue';
  readonly hasDelete: boolean;
  readonly hasCas: boolean;
  /** The way in which a follower treats a request that only the leader can serve. */
  readonly followers: 'forward' | 'redirect' | 'refuse';
  /** Whether followers serve reads from their own state. The cluster is then durable, but not linearizable. */
  readonly hasLocalReads: boolean;
  readonly survives: 'power-failures' | 'kills' | 'partitions';
  /** The step that happens `formationMs` after the first start. */
  readonly formation: 'immediate' | 'followers-join' | 'last-node-joins' | 'failover-starts';
  readonly formationMs: number;
  /** The number of requests between two occurrences of a bug that needs no fault. */
  readonly bugPeriod: number;
  /** The time from a restart to the failure of `late-assertion`. */
  readonly bugDelayMs: number;
}

export const nodeNamesOf = ({ nodes }: Design): readonly string[] =>
  Array.from({ length: nodes }, (_, index) => `n${index + 1}`);

/** Returns the nodes that take no part in the cluster until it has formed. */
export function lateNodesOf(design: Design): readonly string[] {
  if (design.formation === 'followers-join') return nodeNamesOf(design).slice(1);
  return design.formation === 'last-node-joins' ? nodeNamesOf(design).slice(-1) : [];
}
