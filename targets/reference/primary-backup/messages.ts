/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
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

/** The state after applying the entry at `index`, whose term is `term`. */
export type Snapshot = { readonly index: number; readonly term: number; readonly state: Json };

export type Messages = MessageTable<{
  /** Phase 1 of a view change. It includes the index and term of the sender's last log entry. */
  'prepare-view': { number: number; lastIndex: number; lastTerm: number };

  /** Grants a `prepare-view` and reports the sender's latest accepted view. */
  'promise-view': { number: number; view: View };

  /** Phase 2 of a view change. */
  'accept-view': { view: View };
  'view-accepted': { number: number };

  /** Rejects either phase because of a conflicting promise. */
  'view-refused': { promised: number };

  /** Replicates entries, or serves as a heartbeat if there are none. The reply echoes `round` to confirm reads. */
  update: {
    term: number;
    prevIndex: number;
    prevTerm: number;
    entries: readonly LogEntry[];
    commitIndex: number;
    round: number;
  };

  /** A snapshot for a node that needs entries which the primary has compacted. */
  'transfer-state': { term: number; snapshot: Snapshot; round: number };

  /** The reply to `update` and `transfer-state`. It echoes the request's `term` and `round`. */
  'update-reply': {
    term: number;
    round: number;
    prevIndex: number;
    /** Whether the logs match up to `index`. */
    success: boolean;
    /** On failure, the last index at which the logs may match, or -1 if the node needs a snapshot. */
    index: number;
    /** On failure, the term of the node's entry at `prevIndex`, or 0 if it has none. */
    conflictTerm: number;
  };

  /** Tells a primary that a later term has started. */
  deposed: { term: number };

  /** A primary's message to itself. It is queued behind the log sync, so it signals that the entries are durable. */
  'log-durable': { term: number; index: number };
}>;

export type PrimaryBackupMessage = Messages[keyof Messages] | Forward | Answer | Relay;

/** A protocol message, or a client request or reply. */
export type PrimaryBackupBody = PrimaryBackupMessage | (Body & { readonly type: string });
