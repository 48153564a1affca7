/** The interface between a replication protocol and the rest of the server. */

import type { Design } from '../design.ts';
import type { LogFile } from './log-file.ts';
import type { Peer } from './peers.ts';
import type { Command, Outcome } from './state-machine.ts';

export const heartbeatMs = 400;

/** The most log entries in one message. */
export const batchMax = 200;

export interface NodeContext {
  readonly design: Design;
  readonly id: string;
  /** The other nodes. */
  readonly peers: readonly Peer[];
  readonly file: LogFile;
}

export interface Replica<Message = never> {
  /** The node that executes commands, if this one knows it. Without a leader, each node names itself. */
  readonly leader: string | undefined;
  /** Executes a command on the leader. */
  execute(command: Command): Promise<Outcome>;
  /** Reads this node's state, which may be stale. */
  readLocally(key: string): Outcome;
  /** Answers a peer's call. */
  receive(message: Message): object;
}
