/**
 * A service is the client interface of a target. It names the ops and encodes them as RPCs, so nodes that speak
 * Maelstrom's protocol need no separate client.
 */
import type { Body } from './message.ts';

/** The names of the built-in services. */
export type KnownServiceName =
  | 'echo'
  | 'broadcast'
  | 'register'
  | 'cache'
  | 'txn'
  | 'bank'
  | 'queue'
  | 'work-queue'
  | 'set'
  | 'counter'
  | 'lock'
  | 'fencing'
  | 'unique-ids'
  | 'rows'
  | 'log'
  | 'stream'
  | 'file'
  | 'jobs'
  | 'atomic-commit'
  | 'consensus'
  | 'siblings'
  | 'watch'
  | 'lease';

/** The name of a built-in service, or of a custom workload that has its own service. */
export type ServiceName = KnownServiceName | (string & {});

/** An op as a client receives it. */
export interface ServiceOp {
  /** The op's name, such as `read` or `write`. */
  readonly f: string;
  /** The object that the op acts on, if the service has several. */
  readonly key?: unknown;
  /** The op's argument, or null if it has none. */
  readonly value: unknown;
}

/** A request that a client has sent, and the reply to it, as text for people. */
export interface ClientExchange {
  /** Such as `GET /keys/3`. */
  readonly request: string;
  /** Such as `HTTP 404: NoSuchKey`. */
  readonly reply: string;
}

/** The result of an op, as a client reports it. */
export interface Outcome {
  /** `ok` if the op took effect, `fail` if it definitely did not, and `info` if that is unknown. */
  readonly type: 'ok' | 'fail' | 'info';
  /** The op's result. Default: the value of the invocation. */
  readonly value?: unknown;
  /** The reason for a `fail` or `info`, which is recorded in the history. */
  readonly error?: unknown;
  /** Set if the reply violated the service's protocol, which is a bug in the node. `error` describes the reply. */
  readonly isNonsense?: true;
  /**
   * The requests and replies from which the client of a server has derived this outcome. A finding quotes them if it rests on
   * the op. They are not part of the history, and ftest masks and shortens them.
   */
  readonly exchanges?: readonly ClientExchange[];
}

/** The body of a client's request. The `rpcs` of its service describe the fields. */
export type RequestBody = Body & Readonly<Record<string, unknown>>;

/** The description of one RPC, for the generated reference. */
export interface Rpc {
  readonly request: string;
  readonly reply: string;
  readonly summary: string;
}

/** The ops of a service and their encoding as messages. */
export interface Service {
  readonly name: ServiceName;
  readonly summary: string;
  readonly rpcs: readonly Rpc[];
  /** Whether ops of this kind are read-only, so that a timeout can be recorded as `fail`. */
  isRead(f: string): boolean;
  /** Set if a workload has defined it. It may have the name of a built-in service, but has its own ops. */
  readonly isCustom?: true | undefined;
  /** Encodes an op as a request. The reply carries `msgId` as its `in_reply_to`. */
  request(op: ServiceOp, msgId: number): Body | RequestBody;
  /** Decodes a reply, including Maelstrom's errors. A malformed reply gives `info` with `isNonsense` set. */
  outcome(op: ServiceOp, reply: Body): Outcome;
}
