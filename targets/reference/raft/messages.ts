/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Answer, Forward } from '../../shared/replicated-log/log-clients.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import type { Relay } from '../../shared/stand-in.ts';

/** A log entry. One without a command is a leader's no-op or, if it has `members`, a configuration (§4.1). */
export type Entry = {
  readonly term: number;
  readonly command: Command | null;
  readonly members?: readonly string[];
};

/** currentTerm and votedFor (figure 3.1). They are synced before any message that depends on them. */
export type TermAndVote = { readonly term: number; readonly votedFor: string | null };

/** The state and membership after applying the entry at `index`, whose term is `term`. */
export type Snapshot = {
  readonly index: number;
  readonly term: number;
  readonly members: readonly string[];
  readonly state: Json;
};

export type Messages = MessageTable<{
  /** A pre-vote carries the term that the sender would start, and does not change the receiver's state. */
  'request-vote': { term: number; preVote: boolean; lastLogIndex: number; lastLogTerm: number };

  /** `term` is the request's term if the vote is granted, and otherwise the voter's. */
  'request-vote-reply': { term: number; preVote: boolean; voteGranted: boolean };

  /** The reply echoes `round`, which the leader uses to confirm reads (§6.4). */
  'append-entries': {
    term: number;
    prevLogIndex: number;
    prevLogTerm: number;
    entries: readonly Entry[];
    leaderCommit: number;
    round: number;
  };

  'install-snapshot': { term: number; snapshot: Snapshot; round: number };

  /**
   * The reply to AppendEntries and InstallSnapshot. On success, the logs match up to `matchIndex`. A rejection echoes
   * `prevLogIndex` and gives a hint:
   *
   * - If the follower has a conflicting entry, `conflictTerm` is its term and `conflictIndex` is that term's first index.
   * - If its log is too short, `conflictTerm` is 0 and `conflictIndex` is one past its last entry.
   * - If the request's term was stale, `conflictIndex` is 0.
   */
  'append-entries-reply': {
    term: number;
    success: boolean;
    matchIndex: number;
    prevLogIndex: number;
    conflictTerm: number;
    conflictIndex: number;
    round: number;
  };

  /** A leader's message to itself. It is queued behind the log sync, so it signals that the entries are durable. */
  'log-durable': { term: number; incarnation: number; index: number };
}>;

/** AddServer and RemoveServer (figure 4.1). There is no reply, so the operator watches the membership instead. */
export type ChangeServer = { readonly type: 'add-server' | 'remove-server'; readonly server: string };

export type RaftMessage = Messages[keyof Messages] | ChangeServer | Forward | Answer | Relay;

/** A protocol message, or a client request or reply. */
export type RaftBody = RaftMessage | (Body & { readonly type: string });
