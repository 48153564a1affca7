/** A lock service, each step of which is a test's decision. */
import type { Options } from '../../../runtime/stepped/stepped-cluster.ts';
import { LeaderCluster } from '../../machines/testing/leader-cluster.ts';
import type { LockServiceConfig } from '../config.ts';
import type { LockService, LockServiceDescription } from '../lock-service.ts';
import type { LockServiceBody } from '../messages.ts';
import { lockService } from '../system.ts';

export class Cluster extends LeaderCluster<LockService, LockServiceConfig, LockServiceBody, LockServiceDescription> {
  constructor(options: Options<LockServiceConfig, LockServiceBody> = {}) {
    super(lockService, 'leader', options);
  }

  /** A node leads, and every node has a session with a lease. */
  begin(master = 'n1'): void {
    if (!this.isPrimary(master)) this.elect(master);
    this.keepAlive();
  }

  /** Each node that is up asks for its session or its lease, twice: the second time it knows the master. */
  keepAlive(nodes: readonly string[] = this.nodeIds, cut: readonly string[] = []): void {
    for (let round = 0; round < 2; round++) {
      for (const id of nodes) this.fire(id, 'keep-alive');
      this.settle(cut);
    }
  }

  /** What a client is answered when it asks a node; undefined without an answer. */
  ask(client: string, node: string, request: object, cut: readonly string[] = []): Record<string, unknown> | undefined {
    const id = this.request(client, node, request as LockServiceBody);
    this.settle(cut);
    const reply = this.reply(client, id) as Record<string, unknown> | undefined;
    if (reply === undefined) return undefined;
    const { in_reply_to: _, text: __, ...answer } = reply;
    return answer;
  }
}
