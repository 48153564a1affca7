/** The timed simulator's events, and the state that their handlers share. */
import type { Op } from '../../../history/op.ts';
import type { Body } from '../../../node-contract/message.ts';
import type { Observations } from '../observations.ts';
import type { NodeHost } from './node-host.ts';
import type { EventQueue } from './queue.ts';

/** `delivery` must be last, because `delivery + i` is a message from node i. */
export const eventKinds = {
  timer: 0,
  sync: 1,
  request: 2,
  reply: 3,
  completion: 4,
  killDeadline: 5,
  settlePoll: 6,
  stepEnd: 7,
  scheduledStep: 8,
  operatorPoll: 9,
  upgrade: 10,
  delivery: 11,
} as const;

export interface Reply {
  readonly client: string;
  readonly body: Body;
}

/** A `settle` op that is waiting for the nodes to converge. */
export interface PendingSettle {
  readonly op: Op;
  readonly untilNs: number;
}

export interface SimulatedCluster {
  /** Nanoseconds since the run began. */
  readonly now: number;
  /** The kind of an event determines the type of its payload. */
  readonly queue: EventQueue<unknown>;
  readonly nodes: readonly NodeHost[];
  readonly observations: Observations;
  node(id: string): NodeHost;
  mark(name: string): void;
}
