/** The context that all components of a broker share. */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { BrokerConfig } from './config.ts';
import type { BrokerBody } from './messages.ts';
import type { Metadata } from './metadata.ts';

export interface BrokerContext {
  readonly id: string;
  /** The broker epoch, which is the node's incarnation. It is 0 before the first start. */
  epoch: number;
  /** Ticks since this incarnation started. */
  tick: number;
  readonly config: BrokerConfig;
  readonly out: Outbox<BrokerBody>;
  /** This broker's copy of the cluster metadata, which may be stale. */
  readonly metadata: Metadata;
}
