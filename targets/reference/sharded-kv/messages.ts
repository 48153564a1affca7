/** Messages and log entries. They are type aliases, because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { Reply } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { RaftBody } from '../raft/messages.ts';
import type { Step } from '../two-phase-commit/steps.ts';

/** A Raft message of one group. `type` repeats the type of `body`. */
export type GroupMessage = { readonly type: string; readonly group: number; readonly body: RaftBody };

/** Notifies a transaction's node that a queued part has left the lock queue, with the result. */
export type Granted = {
  readonly type: 'granted';
  readonly group: number;
  readonly tx: string;
  readonly reply: GroupReply;
};

/** Also covers client requests and replies. */
export type ShardedBody = GroupMessage | Granted | (Body & { readonly type: string });

export type Decision = 'commit' | 'abort';

export type Contents = readonly (readonly [key: Scalar, value: Json])[];

/** `number` identifies the configuration that ordered the move. */
type Move = { readonly shard: number; readonly number: number };

/**
 * A transaction's part in one group. A transaction visits its groups in sequence, and each but the last prepares its
 * part. The last group is the coordinator, whose entry executes its part and commits the whole transaction.
 */
export type Share = { readonly tx: string; readonly steps: readonly Step[] } & (
  | { readonly type: 'prepare'; readonly coordinator: number }
  | { readonly type: 'commit'; readonly participants: readonly number[] }
);

/** The requests to a shard group. */
export type GroupCommand =
  | Share
  /** A query, which is not logged. */
  | { readonly type: 'read'; readonly steps: readonly Step[] }
  /** Sent to the coordinator by an in-doubt participant. Aborts the transaction unless it has committed. */
  | { readonly type: 'resolve'; readonly tx: string }
  | { readonly type: 'conclude'; readonly txs: readonly string[]; readonly decision: Decision }
  /** Notifies the coordinator that all participants have applied these decisions. */
  | { readonly type: 'forget'; readonly txs: readonly string[] }
  /** Announces a node's new incarnation, and blocks the transactions of its earlier ones. */
  | { readonly type: 'fence'; readonly node: string; readonly life: number }
  | ({ readonly type: 'freeze' } & Move)
  | ({ readonly type: 'install'; readonly contents: Contents } & Move)
  | ({ readonly type: 'delete' } & Move);

export type GroupReply =
  /** A yes vote in reply to `prepare`, or a confirmation in reply to `commit`. */
  | { readonly type: 'done'; readonly results: readonly Json[] }
  /** The steps failed, and `reply` is the error for the client. */
  | { readonly type: 'refused'; readonly reply: Reply }
  | { readonly type: 'wrong-group' }
  | { readonly type: 'locked' }
  /** The part is queued for locks. The result follows in a `Granted` message. */
  | { readonly type: 'waits' }
  | { readonly type: 'decided'; readonly decision: Decision }
  /** The fenced transactions that this group has prepared as a participant, or committed as the coordinator. */
  | { readonly type: 'fenced'; readonly prepared: readonly string[]; readonly committed: readonly string[] }
  /** `contents` is null if the shard has already left. */
  | { readonly type: 'frozen'; readonly contents: Contents | null }
  | { readonly type: 'noted' };

/** The entries of the configuration group, which start and finish a move. */
export type ConfigurationCommand = { readonly type: 'move' | 'moved'; readonly number: number };
