/**
 * The node contract. A node is a deterministic state machine that turns events into effects, and a host (the simulator,
 * a process, or a container) executes the effects. The node itself has no clock, socket, disk, promise, or source of
 * randomness.
 */
import type { Body, Json, Message } from './message.ts';

/** The contents of a node's disk at startup. Both maps are empty on the first start. */
export interface Durable {
  /** The last surviving value that was `put` under each key. */
  readonly values: ReadonlyMap<string, Json>;
  /** The surviving logs, by name. */
  readonly logs: ReadonlyMap<string, DurableLog>;
}

/** An append-only log, as read back from disk. */
export interface DurableLog {
  /** The index of `entries[0]`. If the log is empty, it is the index that the next entry will get. */
  readonly first: number;
  /** The entries, in order. */
  readonly entries: readonly Json[];
}

/**
 * An input to a node: its start, an incoming message, or an expired timer.
 *
 * `nowMs` is the node's wall clock in whole milliseconds, which clock faults can make jump or drift. Timers use the
 * node's monotonic clock, which can drift but never jumps.
 */
export type Event<B extends Body = Body> =
  | StartEvent
  /** A message from another node or from a client. */
  | { readonly type: 'message'; readonly nowMs: number; readonly message: Message<B> }
  /** The expiry of the timer `name`. A timer fires once each time it is set. */
  | { readonly type: 'timer'; readonly nowMs: number; readonly name: string };

/** The first event of each incarnation, after the initial start and after every restart. */
export interface StartEvent {
  readonly type: 'start';
  /** The node's wall clock, in whole milliseconds. */
  readonly nowMs: number;
  /**
   * 1 on the first start, and one more after each restart. Use it to distinguish message ids, transactions, and timers
   * from those of earlier incarnations.
   */
  readonly incarnation: number;
  /** The data that survived on disk. */
  readonly durable: Durable;
}

/**
 * An action that a node asks its host to perform. All effects of a node form one queue that spans its steps.
 *
 * - Writes (`put`, `append`, `truncate`, and `compact`) are buffered in order, and a `sync` makes all earlier writes
 *   durable. A kill loses unsynced writes, although in the simulator any prefix of them may survive.
 * - A `send` waits for every `sync` queued before it, even in an earlier step, so a reply never leaves before the data
 *   that it acknowledges is on disk. Later steps may run in the meantime, and the host may merge pending syncs.
 * - A failed sync stops the node, unless it implements `syncFailed`.
 * - Timers, `log`, and `mark` take effect immediately. A crash cancels all timers.
 * - The node may crash between any two effects.
 *
 * `Outbox` builds the list of effects and inserts the syncs.
 */
export type Effect<B extends Body = Body> =
  /** Sends a message to a node or a client. */
  | { readonly type: 'send'; readonly to: string; readonly body: B }
  /** Stores a value atomically: after a crash, the key has either the old value or the new one. */
  | { readonly type: 'put'; readonly key: string; readonly value: Json }
  /** Appends entries to a log. A crash may keep any prefix of them. A new log starts at index 1. */
  | { readonly type: 'append'; readonly log: string; readonly entries: readonly Json[] }
  /** Removes the entries from index `from` onwards. */
  | { readonly type: 'truncate'; readonly log: string; readonly from: number }
  /** Removes the entries below index `before`. If that empties the log, it continues at `before`. */
  | { readonly type: 'compact'; readonly log: string; readonly before: number }
  /** Makes all earlier writes durable. */
  | { readonly type: 'sync' }
  /**
   * Sets the timer `name`, replacing any pending timer of that name. The host chooses a delay from `minMs` to `maxMs`
   * inclusive, so the node needs no randomness for timeouts.
   */
  | { readonly type: 'set-timer'; readonly name: string; readonly minMs: number; readonly maxMs: number }
  /** Cancels the timer `name` if it is pending. */
  | { readonly type: 'clear-timer'; readonly name: string }
  /** Writes a line to the node's log file. */
  | { readonly type: 'log'; readonly text: string }
  /** Records that a coverage point was reached, such as a won election. The run reports the counts. */
  | { readonly type: 'mark'; readonly name: string };

/** The errno of a failed sync: an I/O error or a full disk. */
export type SyncError = 'EIO' | 'ENOSPC';

/**
 * The event for a failed sync. The writes that it covered may be on disk completely, partly, or not at all, and a later
 * successful sync does not make them durable.
 */
export interface SyncFailed {
  readonly type: 'sync-failed';
  /** The node's wall clock, in whole milliseconds. */
  readonly nowMs: number;
  /** The cause of the failure. */
  readonly error: SyncError;
}

/** The identity and configuration of a node, as passed to `create`. */
export interface Boot<Config> {
  /** This node's id, such as `n1`. */
  readonly id: string;
  /** The ids of all nodes, including this one, in the same order on every node. */
  readonly nodeIds: readonly string[];
  /** The result of `configure`, with the enabled bug and the target options applied. */
  readonly config: Config;
}

/**
 * The observable state of a node. Invariants, nemeses, and reports see nothing else, so a target extends this interface
 * with whatever its invariants need. `describe` may return the same live object each time, because readers use it
 * immediately and keep no reference.
 */
export interface Description {
  /** The role in the protocol's terms, such as `leader`, `follower`, or `coordinator`. */
  readonly role: string;
  /** Whether the node believes that it is a primary. The selectors `primaries` and `leader` target such nodes. */
  readonly primary: boolean;
  /** The term, ballot, view, or epoch. If two nodes are primaries, the one with the higher term is newer. */
  readonly term: number;
  /**
   * How much of the replicated state the node has applied, such as its last applied index. It must never decrease, and
   * all nodes must reach the same value once faults end. Omit it if there is no such state, or on a node that has
   * permanently left the cluster.
   */
  readonly progress?: number;
  /** A hash of the applied state, which must be equal on nodes with equal `progress`. */
  readonly digest?: number;
  /**
   * Returns the state that `digest` covers, without changing it. Only the trace of a shrunk run calls it, to show how
   * steps change the state and how two states differ.
   */
  appliedState?(): Json;
  /** The amount of work that the node must still finish once faults end, such as in-doubt transactions. */
  readonly unfinished?: number;
}

/**
 * A protocol written as a deterministic state machine. It must not use clocks, I/O, or randomness directly.
 *
 * `step` may mutate its state, which belongs to one node. Messages and durable records, including the arrays in them,
 * must be treated as immutable, because they may be shared between nodes.
 */
export interface NodeMachine<State, Config, B extends Body, D extends Description> {
  /** Returns the state of a new incarnation, before its `start` event. */
  create(boot: Boot<Config>): State;
  /** Handles one event, updating `state` in place, and returns the effects to execute. */
  step(state: State, event: Event<B>): readonly Effect<B>[];
  /** Returns the node's observable state. */
  describe(state: State): D;
  /**
   * Handles a failed sync. Return effects to keep running, in which case the messages that waited for the sync wait for
   * the next one. Return undefined to stop the node, which is also the default. Its next incarnation then starts from
   * what is on disk.
   */
  syncFailed?(state: State, event: SyncFailed): readonly Effect<B>[] | undefined;
  /**
   * Returns the machine to run if the host's checksums show that synced data was lost or changed. That machine's
   * `durable` contains the data up to the damage. Return undefined to keep the node down, which is also the default.
   *
   * The node must not continue as if nothing had happened, because it may have forgotten a vote or an acknowledgement.
   */
  onDamagedDisk?(config: Config): NodeMachine<unknown, Config, Body, Description> | undefined;
}
