/** A stepped cluster for protocols that drive all timeouts from a single `tick` timer. */

import type { Body, Message } from '../../../../node-contract/message.ts';
import type { Description } from '../../../../node-contract/node.ts';
import { SteppedCluster } from '../../../../runtime/sim/any-order/stepped-cluster.ts';

export class TickingCluster<State, Config, B extends Body, D extends Description> extends SteppedCluster<
  State,
  Config,
  B,
  D
> {
  /** Fires up to `ticks` ticks on one node, stopping if its timer is unset. Delivers no messages. */
  wait(id: string, ticks: number): void {
    for (let i = 0; i < ticks && this.node(id).timers.has('tick'); i++) this.fire(id, 'tick');
  }

  /** Advances every running node by `ticks` ticks, delivering all messages after each tick. */
  elapse(ticks: number): void {
    for (let i = 0; i < ticks; i++) {
      for (const { id, state } of this.nodes) if (state !== undefined) this.wait(id, 1);
      this.settle();
    }
  }

  /**
   * Completes pending syncs and delivers messages of the given types until none remain. Other messages stay in flight.
   */
  pass(...types: readonly string[]): void {
    for (let steps = 0; steps < 1000; steps++) {
      const synced = this.nodeIds.filter((id) => this.sync(id)).length;
      const place = this.network.findIndex(({ body }) => types.includes(body.type));
      if (place >= 0) this.deliver(place);
      else if (synced === 0) return;
    }
  }

  inFlight(type: string): Message<B>[] {
    return this.network.filter(({ body }) => body.type === type);
  }
}
