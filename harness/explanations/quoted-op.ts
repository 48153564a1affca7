import type { ClientExchange } from '../../node-contract/service.ts';

/** An op of a violation, with the requests that its client sent and the replies that it got. */
export interface QuotedOp {
  /** The history index of its invocation. */
  readonly index: number;
  readonly process: number;
  readonly node?: string;
  /** The time of its completion, or of its invocation if it has none, in nanoseconds since the run began. */
  readonly atNs: number;
  /** The op and its outcome, such as `read of key 3 returns nil`. */
  readonly text: string;
  /** Set if the op belongs to the violation that the headline describes. */
  readonly isInHeadline?: true;
  /** The last 8, with secrets masked, and each text cut to 1,000 characters. Empty if none was recorded, as after a timeout. */
  readonly exchanges: readonly ClientExchange[];
}
