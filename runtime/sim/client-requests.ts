/**
 * The client requests that are in flight in a simulator. A client's link to its node is reliable. A request to a node
 * that is down fails with "connection-refused". A request in flight when its node dies ends with "connection-reset", as
 * `fail` for a read and `info` otherwise.
 */

import type { Trace } from '../../harness/recording/trace.ts';
import type { Completion, Session } from '../../harness/run/interfaces.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import type { Body, Message } from '../../node-contract/message.ts';
import type { Service } from '../../node-contract/service.ts';

export interface Request {
  readonly op: Op;
  readonly message: Message;
}

function failure({ process, index, value }: Op, type: 'fail' | 'info', error: string): Completion {
  return { process, invocation: index, type, value, error };
}

export const connectionRefused = (op: Op): Completion => failure(op, 'fail', 'connection-refused');

export class ClientRequests {
  readonly #service: Service;
  readonly #trace: Trace | undefined;
  readonly #byClient = new Map<string, Request>();
  /** Client ids by process. Reusing the same string lets the engine cache its hash. */
  readonly #clientIds: string[] = [];
  #nextMsgId = 1;

  constructor({ test, journal }: Session) {
    this.#service = test.service;
    this.#trace = journal.trace;
  }

  /** Creates an op's request. Each process has its own client id, so it never receives its predecessor's replies. */
  open(op: Op, process: number): Request {
    this.#clientIds[process] ??= `c${process + 1}`;
    const src = this.#clientIds[process];
    const request = {
      op,
      message: { src, dest: op.node as string, body: this.#service.request(op, this.#nextMsgId++) },
    };
    this.#byClient.set(src, request);
    return request;
  }

  isOpen(request: Request): boolean {
    return this.#byClient.get(request.message.src) === request;
  }

  /** Returns the op that a reply answers, or undefined if the client is not waiting for it. */
  opAnsweredBy(client: string, reply: Body): Op | undefined {
    const request = this.#byClient.get(client);
    return request?.message.body.msg_id === reply.in_reply_to ? request?.op : undefined;
  }

  /** Completes the op that a reply answers. Returns undefined if the client is not waiting for it. */
  complete(client: string, reply: Body, nowNs: number): Completion | undefined {
    const op = this.opAnsweredBy(client, reply);
    if (op === undefined) return undefined;
    this.#byClient.delete(client);
    this.#trace?.answered?.(nowNs, op.index, reply);
    const { type, value = op.value, error } = this.#service.outcome(op, reply);
    return {
      process: op.process,
      invocation: op.index,
      type,
      value: value as Value,
      error: error as Value | undefined,
    };
  }

  /** Completes the requests to a node that has died. */
  reset(node: string): readonly Completion[] {
    const lost = [...this.#byClient.values()].filter(({ op }) => op.node === node);
    for (const { message } of lost) this.#byClient.delete(message.src);
    return lost.map(({ op }) => failure(op, this.#service.isRead(op.f) ? 'fail' : 'info', 'connection-reset'));
  }
}
