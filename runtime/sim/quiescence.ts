/**
 * Checks that simulated nodes become quiescent. They run without clients until they have converged and have no
 * unfinished work. Their timers are then stopped, so any traffic that continues would never end.
 */
import type { NodeState } from '../../harness/generators/generator.ts';
import type { Quiescence } from '../../harness/results/execution.ts';
import { plural } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';

/** How long the nodes may stay busy after the last reply to a client. */
const timeoutNs = 10_000 * nsPerMs;

interface NodeProgress {
  readonly id: string;
  readonly condition: NodeState;
  /** Undefined while the node is down. */
  readonly description: Description | undefined;
}

export type ReplyListener = (client: string, body: Body) => void;

interface IdleCluster {
  nodes(): readonly NodeProgress[];
  /** Runs the nodes for a short time, and returns that time in nanoseconds. */
  advance(): number;
  /** Stops the timers and delivers a limited number of messages. Returns false if some remain. */
  drain(onReply: ReplyListener): boolean;
  /** Describes a message flood, or returns undefined if there is none. */
  flood?(): string | undefined;
}

export function awaitQuiescence(cluster: IdleCluster): Quiescence {
  for (let elapsedNs = 0; ; elapsedNs += cluster.advance()) {
    const flood = cluster.flood?.();
    if (flood !== undefined) return { reason: flood };
    const nodes = cluster.nodes();
    const busy = describeLag(nodes, highestProgress(nodes)) ?? describeUnfinished(nodes);
    if (busy === undefined) {
      return drainBacklog(cluster)
        ? { afterMs: elapsedNs / nsPerMs }
        : { reason: "the nodes reply to each other's messages indefinitely, although they have no work left" };
    }
    if (elapsedNs >= timeoutNs) return { reason: `${busy}, ${elapsedNs / 1e9} s after the last reply to a client` };
  }
}

/** Drains for as long as further requests are answered, because a backlog of timed-out requests is finite. */
function drainBacklog(cluster: IdleCluster): boolean {
  const answered = new Set<string>();
  for (let before = -1; answered.size > before; ) {
    before = answered.size;
    if (cluster.drain((client, body) => answered.add(`${client} ${body.in_reply_to}`))) return true;
  }
  return false;
}

export const highestProgress = (nodes: readonly NodeProgress[]): number =>
  nodes.reduce((highest, { description }) => Math.max(highest, description?.progress ?? 0), 0);

/** Describes a running node whose progress is below `goal`, or returns undefined if there is none. */
export function describeLag(nodes: readonly NodeProgress[], goal: number): string | undefined {
  for (const { id, condition, description } of nodes) {
    const { progress = goal } = description ?? {};
    if (condition === 'running' && progress < goal) return `${id} has applied ${progress} of ${goal} entries`;
  }
  return undefined;
}

function describeUnfinished(nodes: readonly NodeProgress[]): string | undefined {
  for (const { id, description } of nodes) {
    const { unfinished = 0 } = description ?? {};
    if (unfinished > 0) return `${id} has ${plural(unfinished, 'unfinished task')}`;
  }
  return undefined;
}
