/** A cluster of Multi-Paxos, each step of which is a test's decision. */
import type { Options } from '../../../runtime/stepped/stepped-cluster.ts';
import { LeaderCluster } from '../../machines/testing/leader-cluster.ts';
import type { PaxosConfig } from '../config.ts';
import type { PaxosBody } from '../messages.ts';
import type { Paxos, PaxosDescription } from '../paxos.ts';
import { paxos } from '../system.ts';

export class Cluster extends LeaderCluster<Paxos, PaxosConfig, PaxosBody, PaxosDescription> {
  constructor(options: Options<PaxosConfig, PaxosBody> = {}) {
    super(paxos, 'leader', options);
  }

  /** The ballot that a node has in a round. */
  ballot(round: number, id: string): number {
    return round * this.nodeIds.length + this.nodeIds.indexOf(id);
  }
}
