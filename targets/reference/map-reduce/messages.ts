/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */
import type { Body } from '../../../node-contract/message.ts';
import type { Reply, Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Origin } from '../../shared/outstanding-requests.ts';
import type { Pair, Split } from './functions.ts';

/** A client request that is forwarded to the master, and its reply. */
export type Ask = { readonly type: 'ask'; readonly origin: Origin; readonly request: Request };
export type Answer = { readonly type: 'answer'; readonly origin: Origin; readonly reply: Reply };

/** Identifies a task. Stages and tasks are numbered from 0, and stage 0 is the map stage. */
export type TaskId = { readonly job: Scalar; readonly stage: number; readonly task: number };

/** The worker that stores a task's output, and the attempt that produced it. */
export type Location = { readonly worker: string; readonly attempt: number };

/** Assigns a task to a worker. It is resent until the task completes, so it also serves as a status poll. */
export type Assign = TaskId & {
  readonly type: 'assign';
  /** Unique across all tasks. */
  readonly attempt: number;
  readonly function: string;
  /** The input of a map task, or null for a reduce task. */
  readonly split: Split | null;
  /** The inputs of a reduce task: the outputs of the previous stage. */
  readonly sources: readonly Location[];
  /** Whether the task belongs to the job's last stage. */
  readonly isLast: boolean;
};

export type Running = { readonly type: 'running'; readonly attempt: number };
/** Reports a finished attempt. Only the last stage includes its output; intermediate output stays on the worker. */
export type Completed = TaskId & {
  readonly type: 'completed';
  readonly attempt: number;
  readonly output: readonly Pair[] | null;
};
/** Reports that an attempt failed because it could not fetch `source`. */
export type Unfetched = TaskId & { readonly type: 'unfetched'; readonly attempt: number; readonly source: Location };

/** Broadcast once when a job ends. A worker that misses it keeps the job's output until it restarts. */
export type Ended = { readonly type: 'ended'; readonly job: Scalar };

/** Probes a worker that is marked as failed. */
export type Ping = { readonly type: 'ping' };
export type Pong = { readonly type: 'pong' };

/** Requests one partition of an attempt's output, on behalf of the attempt `reader`. */
export type Fetch = {
  readonly type: 'fetch';
  readonly attempt: number;
  readonly partition: number;
  readonly reader: number;
};
export type Part = {
  readonly type: 'part';
  readonly attempt: number;
  readonly reader: number;
  /** Zero-based. */
  readonly part: number;
  readonly parts: number;
  readonly pairs: readonly Pair[];
};
export type Gone = { readonly type: 'gone'; readonly attempt: number; readonly reader: number };

/** Entries of the master's log. */
export type Submitted = {
  readonly type: 'submitted';
  readonly job: Scalar;
  readonly origin: Origin;
  readonly function: string;
  readonly splits: readonly Split[];
};
export type Committed = {
  readonly type: 'committed';
  readonly job: Scalar;
  readonly partition: number;
  readonly attempt: number;
  readonly output: readonly Pair[];
};
export type Aborted = { readonly type: 'aborted'; readonly job: Scalar };
export type LogEntry = Submitted | Committed | Aborted;

export type MapReduceMessage =
  | Ask
  | Answer
  | Assign
  | Running
  | Completed
  | Unfetched
  | Ended
  | Ping
  | Pong
  | Fetch
  | Part
  | Gone;

/** Also covers client requests and replies. */
export type MapReduceBody = MapReduceMessage | (Body & { readonly type: string });
