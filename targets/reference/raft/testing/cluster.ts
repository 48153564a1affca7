/** A Raft cluster that tests drive step by step. */
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { LeaderCluster } from '../../../shared/machines/testing/leader-cluster.ts';
import type { RaftConfig } from '../config.ts';
import type { RaftBody } from '../messages.ts';
import type { Raft, RaftDescription } from '../raft.ts';
import { raft } from '../system.ts';

export class Cluster extends LeaderCluster<Raft, RaftConfig, RaftBody, RaftDescription> {
  override readonly fates = { 'append-entries-reply': 'late', 'install-snapshot': 'twice' } as const;

  constructor(options: Options<RaftConfig, RaftBody> = {}) {
    // The clock stands still between steps, so every request after the first would wait for the batch timer.
    super(raft, 'election', { ...options, config: { batchMs: 0, ...options.config } });
  }

  /** Returns the state of a running node. */
  raft(id: string): Raft {
    return this.state(id);
  }
}
