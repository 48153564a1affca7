import type { NodeEvent } from '../recording/node-event.ts';

/** The difference between a log line and the earlier ones. */
export interface LogChange {
  /**
   * - `lower`: a number that never fell while a node was running is lower after a restart.
   * - `replaced`: one word of the message is another after a restart.
   * - `new`: the node had not logged such a message before the first fault.
   */
  readonly kind: 'lower' | 'replaced' | 'new';
  /** The line from before the restart. Absent for a new message. */
  readonly earlier?: NodeEvent;
}

/** Something that happened in a cluster before a violation. It need not be a cause. */
export interface ClusterEvent {
  /** The kind of event. */
  readonly kind: 'fault' | 'heal' | 'restart' | 'leader' | 'exit' | 'op' | 'log' | 'unsynced-write';
  /** Nanoseconds since the load began. It is 0 for anything earlier. */
  readonly atNs: number;
  /** Absent for a fault or a heal. */
  readonly node?: string;
  /** The log line or the file operation, or otherwise a phrase. */
  readonly text: string;
  /** The event's priority. If space is short, the events with the lowest ranks are shown. */
  readonly rank: number;
  /** The history index of an op. */
  readonly op?: number;
  /** The term of a leader, if it has reported one. */
  readonly term?: number;
  /** Set if ftest has inferred a leader from its behaviour. */
  readonly isObserved?: true;
  /** The reason for including a log line. */
  readonly change?: LogChange;
}

/** The events on all nodes up to a violation. */
export interface ClusterTrace {
  /** About 40 events at most, in time order. */
  readonly events: readonly ClusterEvent[];
  /** The number of further events. */
  readonly omitted: number;
}
