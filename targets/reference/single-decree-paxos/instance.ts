/** A node's acceptor, learner, and proposer state for one Paxos instance, which decides one value. */
import type { Json } from '../../../node-contract/message.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Proposal } from './messages.ts';

/** The proposer's phase. It is `backoff` after a preemption, and `idle` if no client is waiting. */
type Phase = 'idle' | 'prepare' | 'accept' | 'backoff';

/** A client request that is awaiting its reply. */
interface Waiting {
  readonly client: string;
  readonly id: number;
  /** The proposed value, or null for a `learn` request. */
  readonly value: Json;
  /** The number of timeout checks since the request arrived. */
  age: number;
  /** Whether the value may have been proposed, and so may still be chosen. */
  isProposed: boolean;
  /** Whether the request arrived before the current phase 1 started. */
  isAsked: boolean;
}

/** The observable state of an instance on one node. */
export interface InstanceDescription {
  readonly key: Scalar;
  readonly promised: number;
  readonly accepted: Proposal | null;
  /** The proposal that the node has learned is chosen. */
  readonly decided: Proposal | null;
  readonly phase: Phase;
  /** The node's latest ballot as a proposer. */
  readonly ballot: number;
  /** The proposal sent in that ballot, or null before phase 2. */
  readonly proposal: Proposal | null;
  /** Flags, by position, for the nodes that promised `ballot` and for those that accepted the proposal. */
  readonly promises: Readonly<Uint8Array>;
  readonly acceptors: Readonly<Uint8Array>;
  readonly waiting: readonly Waiting[];
}

export class Instance implements InstanceDescription {
  readonly key: Scalar;
  /** The instance's storage key and timer name. It is JSON, so that 1 and "1" are distinct. */
  readonly name: string;

  promised = 0;
  accepted: Proposal | null = null;

  decided: Proposal | null = null;

  phase: Phase = 'idle';
  ballot = 0;
  readonly promises: Uint8Array;
  /** The highest-ballot proposal reported in this phase 1, whose value must be proposed. */
  reported: Proposal | null = null;
  proposal: Proposal | null = null;
  readonly acceptors: Uint8Array;
  /** The highest ballot seen in a rejection. */
  highestSeen = 0;
  /** The number of preemptions since the proposer was last idle. */
  preemptions = 0;

  waiting: Waiting[] = [];

  constructor(key: Scalar, size: number) {
    this.key = key;
    this.name = JSON.stringify(key);
    this.promises = new Uint8Array(size);
    this.acceptors = new Uint8Array(size);
  }
}
