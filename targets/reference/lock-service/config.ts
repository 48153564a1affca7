/** The lock service's configuration. `correct` follows the paper, and each bug overrides part of it. */

import type { StateMachine } from '../../shared/machines/machine.ts';
import { correct as correctPaxos, type PaxosConfig } from '../paxos/config.ts';
import type { BugName } from './bugs.ts';

export interface LockServiceConfig extends Omit<PaxosConfig, 'machine' | 'bug'> {
  /** How long the master keeps a session without a KeepAlive. */
  readonly leaseMs: number;
  /** How long a client waits for a master after its lease expires, before it abandons the session. */
  readonly graceMs: number;
  /** The tolerated difference between clock rates. The client shortens its lease by this percentage. */
  readonly clockDriftPercent: number;
  /** With `ignored`, clients cache nothing and use only resources that check sequencers. */
  readonly leases: 'trusted' | 'ignored';
  readonly bug: BugName | null;
}

export const correct: LockServiceConfig = {
  ...correctPaxos(undefined as unknown as StateMachine),
  leaseMs: 1500,
  graceMs: 4500,
  clockDriftPercent: 1,
  leases: 'trusted',
  bug: null,
};
