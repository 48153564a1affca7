/** A lock-service cluster that tests drive step by step. */
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { LeaderCluster } from '../../../shared/machines/testing/leader-cluster.ts';
import type { LockServiceConfig } from '../config.ts';
import type { LockService, LockServiceDescription } from '../lock-service.ts';
import type { LockServiceBody } from '../messages.ts';
import { lockService } from '../system.ts';

export class Cluster extends LeaderCluster<LockService, LockServiceConfig, LockServiceBody, LockServiceDescription> {
  constructor(options: Options<LockServiceConfig, LockServiceBody> = {}) {
    super(lockService, 'leader', options);
  }

  /** Elects a master, and gives every node a session with a lease. */
  begin(master = 'n1'): void {
    if (!this.isPrimary(master)) this.elect(master);
    this.keepAlive();
  }

  /**
   * Fires the nodes' KeepAlive timers twice. The first round may be needed to open a session or learn the master's
   * epoch.
   */
  keepAlive(nodes: readonly string[] = this.nodeIds, cut: readonly string[] = []): void {
    for (let round = 0; round < 2; round++) {
      for (const id of nodes) this.fire(id, 'keep-alive');
      this.settle(cut);
    }
  }

  /** Sends a request and settles the cluster. Returns the reply, or undefined if there is none. */
  ask(client: string, node: string, request: object, cut: readonly string[] = []): Record<string, unknown> | undefined {
    const id = this.request(client, node, request as LockServiceBody);
    this.settle(cut);
    const reply = this.reply(client, id) as Record<string, unknown> | undefined;
    if (reply === undefined) return undefined;
    const { in_reply_to: _, text: __, ...answer } = reply;
    return answer;
  }
}
