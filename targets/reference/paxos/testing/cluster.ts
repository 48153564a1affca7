/** A Multi-Paxos cluster that tests drive step by step. */
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { LeaderCluster } from '../../../shared/machines/testing/leader-cluster.ts';
import type { PaxosConfig } from '../config.ts';
import type { PaxosBody } from '../messages.ts';
import type { Paxos, PaxosDescription } from '../paxos.ts';
import { paxos } from '../system.ts';

export class Cluster extends LeaderCluster<Paxos, PaxosConfig, PaxosBody, PaxosDescription> {
  constructor(options: Options<PaxosConfig, PaxosBody> = {}) {
    super(paxos, 'leader', options);
  }

  /** Returns a node's ballot for a round. */
  ballot(round: number, id: string): number {
    return round * this.nodeIds.length + this.nodeIds.indexOf(id);
  }
}
