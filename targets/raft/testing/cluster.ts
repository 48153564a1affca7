/** A cluster of Raft, each step of which is a test's decision. */
import type { Options } from '../../../runtime/stepped/stepped-cluster.ts';
import { LeaderCluster } from '../../machines/testing/leader-cluster.ts';
import type { RaftConfig } from '../config.ts';
import type { RaftBody } from '../messages.ts';
import type { Raft, RaftDescription } from '../raft.ts';
import { raft } from '../system.ts';

export class Cluster extends LeaderCluster<Raft, RaftConfig, RaftBody, RaftDescription> {
  override readonly fates = { 'append-entries-reply': 'late', 'install-snapshot': 'twice' } as const;

  constructor(options: Options<RaftConfig, RaftBody> = {}) {
    super(raft, 'election', options);
  }

  /** The node's state; it must be up. */
  raft(id: string): Raft {
    return this.state(id);
  }
}
