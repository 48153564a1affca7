/** An in-memory trace of a node's votes and decisions, which the invariants read in order. */

import type { Description } from '../../../node-contract/node.ts';
import type { InvariantMonitor, Trigger } from '../../../node-contract/system.ts';
import { monitorNode } from '../../shared/monitor.ts';
import type { Decision } from './messages.ts';

export interface CommitEvent {
  readonly tx: string;
  readonly kind: 'voted-yes' | 'voted-no' | 'decided' | 'followed';
  /** Set for `decided` (by a coordinator) and `followed` (by a participant). */
  readonly decision: Decision | null;
  /** For a commit decision, the nodes that must have voted yes. */
  readonly participants: readonly string[];
}

/** Exposes the current incarnation's trace, numbered from 0. Only the last few thousand events are retained. */
export interface TracedNode extends Description {
  readonly trace: Pick<CommitTrace, 'count' | 'at'>;
}

/** The triggers of a node that counts its `commits` and keeps a `RecordLog`. */
export const commitTriggers: readonly Trigger[] = [
  {
    name: 'commit',
    summary: 'A coordinator has decided to commit but has not yet announced it.',
    condition: { grows: 'commits' },
  },
  {
    name: 'snapshot',
    summary: 'A node has taken a checkpoint that is not yet durable.',
    condition: { coveragePoint: 'checkpoint-taken' },
  },
];

const rememberedMax = 4096;
const noNodes: readonly string[] = [];

export class CommitTrace {
  #events: CommitEvent[] = [];
  #dropped = 0;

  get count(): number {
    return this.#dropped + this.#events.length;
  }

  at(number: number): CommitEvent | undefined {
    return this.#events[number - this.#dropped];
  }

  add(tx: string, kind: CommitEvent['kind'], decision: Decision | null = null, participants = noNodes): void {
    this.#events.push({ tx, kind, decision, participants });
    if (this.#events.length <= rememberedMax) return;
    this.#dropped += rememberedMax >>> 1;
    this.#events.splice(0, rememberedMax >>> 1);
  }
}

/** Builds a monitor that checks each event once. A new description object means a restart, which resets the count. */
export function monitorEvents<D extends TracedNode>(
  nodeIds: readonly string[],
  check: (event: CommitEvent, changed: number, descriptions: readonly (D | undefined)[]) => string | undefined,
): InvariantMonitor<D> {
  const seen: (D | undefined)[] = nodeIds.map(() => undefined);
  const counts = nodeIds.map(() => 0);
  return monitorNode((node, changed, descriptions) => {
    if (seen[changed] !== node) {
      seen[changed] = node;
      counts[changed] = 0;
    }
    for (; counts[changed]! < node.trace.count; counts[changed]!++) {
      const event = node.trace.at(counts[changed]!);
      const reason = event === undefined ? undefined : check(event, changed, descriptions);
      if (reason !== undefined) return reason;
    }
    return undefined;
  });
}
