/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */

import type { Body } from '../../../node-contract/message.ts';
import type { MessageTable, NoFields } from '../../shared/handlers.ts';
import type { Reply, Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Origin } from '../../shared/outstanding-requests.ts';
import type { Pair, Split } from './functions.ts';

/** Identifies a task. Stages and tasks are numbered from 0, and stage 0 is the map stage. */
export type TaskId = { readonly job: Scalar; readonly stage: number; readonly task: number };

/** The worker that stores a task's output, and the attempt that produced it. */
export type Location = { readonly worker: string; readonly attempt: number };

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

export type Messages = MessageTable<{
  /** A client request that is forwarded to the master, and its reply. */
  ask: { origin: Origin; request: Request };
  answer: { origin: Origin; reply: Reply };

  /** Assigns a task to a worker. It is resent until the task completes, so it also serves as a status poll. */
  assign: TaskId & {
    /** Unique across all tasks. */
    attempt: number;
    function: string;
    /** The input of a map task, or null for a reduce task. */
    split: Split | null;
    /** The inputs of a reduce task: the outputs of the previous stage. */
    sources: readonly Location[];
    /** Whether the task belongs to the job's last stage. */
    isLast: boolean;
  };

  running: { attempt: number };
  /** Reports a finished attempt. Only the last stage includes its output; intermediate output stays on the worker. */
  completed: TaskId & { attempt: number; output: readonly Pair[] | null };
  /** Reports that an attempt failed because it could not fetch `source`. */
  unfetched: TaskId & { attempt: number; source: Location };

  /** Broadcast once when a job ends. A worker that misses it keeps the job's output until it restarts. */
  ended: { job: Scalar };

  /** Probes a worker that is marked as failed. */
  ping: NoFields;
  pong: NoFields;

  /** Requests one partition of an attempt's output, on behalf of the attempt `reader`. */
  fetch: { attempt: number; partition: number; reader: number };
  part: {
    attempt: number;
    reader: number;
    /** Zero-based. */
    part: number;
    parts: number;
    pairs: readonly Pair[];
  };
  gone: { attempt: number; reader: number };
}>;

export type MapReduceMessage = Messages[keyof Messages];

/** Also covers client requests and replies. */
export type MapReduceBody = MapReduceMessage | (Body & { readonly type: string });
