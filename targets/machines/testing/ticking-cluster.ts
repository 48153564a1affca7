/** A stepped cluster of a protocol whose nodes look at what is open with each tick of one timer. */

import type { Body, Message } from '../../../protocol/message.ts';
import type { Description } from '../../../protocol/node.ts';
import { SteppedCluster } from '../../../runtime/stepped/stepped-cluster.ts';

export class TickingCluster<State, Config, B extends Body, D extends Description> extends SteppedCluster<
  State,
  Config,
  B,
  D
> {
  /** Lets time pass on one node, in ticks, as far as it has any use for it. What it sends stays under way. */
  wait(id: string, ticks: number): void {
    for (let i = 0; i < ticks && this.node(id).timers.has('tick'); i++) this.fire(id, 'tick');
  }

  /** Time passes for all nodes that are up, and messages arrive within a tick. */
  elapse(ticks: number): void {
    for (let i = 0; i < ticks; i++) {
      for (const { id, state } of this.nodes) if (state !== undefined) this.wait(id, 1);
      this.settle();
    }
  }

  /**
   * Delivers all messages between nodes of these types, and only these, with all syncs that are due, until none is
   * left.
   */
  pass(...types: readonly string[]): void {
    for (let steps = 0; steps < 1000; steps++) {
      const synced = this.nodeIds.filter((id) => this.sync(id)).length;
      const place = this.network.findIndex(({ body }) => types.includes(body.type));
      if (place >= 0) this.deliver(place);
      else if (synced === 0) return;
    }
  }

  underWay(type: string): Message<B>[] {
    return this.network.filter(({ body }) => body.type === type);
  }
}
