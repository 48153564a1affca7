/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { LogEntry } from '../../shared/replicated-log/entry-log.ts';
import type { Answer, Forward } from '../../shared/replicated-log/log-clients.ts';
import type { Relay } from '../../shared/stand-in.ts';

/**
 * The current primary and backups. `number` increases with every view change. `term` is the number of the view in which
 * this primary took over, so it stays the same when only the backups change.
 */
export type View = {
  readonly number: number;
  readonly term: number;
  readonly primary: string | null;
  readonly backups: readonly string[];
};

/** The durable state of a view service member. It is synced before any message that depends on it. */
export type Registration = {
  /** The member accepts no view below this number, and grants this number only to `promisedTo`. */
  readonly promised: number;
  readonly promisedTo: string | null;
  /** The latest accepted view. */
  readonly view: View;
  /** The term of the latest primary that the node has followed. */
  readonly term: number;
};

/** Phase 1 of a view change. It includes the index and term of the sender's last log entry. */
export type PrepareView = {
  readonly type: 'prepare-view';
  readonly number: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
};

/** Grants a `PrepareView` and reports the sender's latest accepted view. */
export type PromiseView = { readonly type: 'promise-view'; readonly number: number; readonly view: View };

/** Phase 2 of a view change. */
export type AcceptView = { readonly type: 'accept-view'; readonly view: View };
export type ViewAccepted = { readonly type: 'view-accepted'; readonly number: number };

/** Rejects either phase because of a conflicting promise. */
export type ViewRefused = { readonly type: 'view-refused'; readonly promised: number };

/** Replicates entries, or serves as a heartbeat if there are none. The reply echoes `round` to confirm reads. */
export type Update = {
  readonly type: 'update';
  readonly term: number;
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly entries: readonly LogEntry[];
  readonly commitIndex: number;
  readonly round: number;
};

/** The state after applying the entry at `index`, whose term is `term`. */
export type Snapshot = { readonly index: number; readonly term: number; readonly state: Json };

/** A snapshot for a node that needs entries which the primary has compacted. */
export type TransferState = {
  readonly type: 'transfer-state';
  readonly term: number;
  readonly snapshot: Snapshot;
  readonly round: number;
};

/** The reply to `Update` and `TransferState`. It echoes the request's `term` and `round`. */
export type UpdateReply = {
  readonly type: 'update-reply';
  readonly term: number;
  readonly round: number;
  readonly prevIndex: number;
  /** Whether the logs match up to `index`. */
  readonly success: boolean;
  /** On failure, the last index at which the logs may match, or -1 if the node needs a snapshot. */
  readonly index: number;
  /** On failure, the term of the node's entry at `prevIndex`, or 0 if it has none. */
  readonly conflictTerm: number;
};

/** Tells a primary that a later term has started. */
export type Deposed = { readonly type: 'deposed'; readonly term: number };

/** A primary's message to itself. It is queued behind the log sync, so it signals that the entries are durable. */
export type LogDurable = {
  readonly type: 'log-durable';
  readonly term: number;
  readonly index: number;
};

export type PrimaryBackupMessage =
  | PrepareView
  | PromiseView
  | AcceptView
  | ViewAccepted
  | ViewRefused
  | Update
  | TransferState
  | UpdateReply
  | Deposed
  | LogDurable
  | Forward
  | Answer
  | Relay;

/** A protocol message, or a client request or reply. */
export type PrimaryBackupBody = PrimaryBackupMessage | (Body & { readonly type: string });
