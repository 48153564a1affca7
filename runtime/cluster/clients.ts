/**
 * The Maelstrom clients of a run. Process p is the client c<p+1> and has at most one request in flight. A client's link
 * is never partitioned and closes when its node dies.
 */
import { getOrInsert } from '../../checkers/group-by.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { stringifyExact } from '../../node-contract/exact-json.ts';
import { isClientId, type Message } from '../../node-contract/message.ts';
import type { Service } from '../../node-contract/service.ts';

interface Client {
  nextMsgId: number;
  outstanding: Request | undefined;
}

/** A reply that matches no request, or that is not valid for the service. */
export interface UnexpectedReply {
  readonly node: string;
  readonly kind: 'unasked' | 'nonsense';
  readonly text: string;
}

interface Request {
  readonly op: Op;
  readonly msgId: number;
  readonly node: string;
  resolve(completion: Completion): void;
  reject(error: Error): void;
}

export class Clients {
  readonly #service: Service;
  readonly #clients = new Map<number, Client>();
  readonly #onUnexpected: (answer: UnexpectedReply) => void;

  /** @param onUnexpected Called for each unsolicited or invalid reply. */
  constructor(service: Service, onUnexpected: (answer: UnexpectedReply) => void = () => {}) {
    this.#service = service;
    this.#onUnexpected = onUnexpected;
  }

  /** Sends an op through `deliver` and resolves with its completion. May never settle. */
  request(op: Op, node: string, deliver: (message: Message) => void): Promise<Completion> {
    const process = op.process as number;
    const client = this.#client(process);
    const msgId = client.nextMsgId++;
    deliver({ src: `c${process + 1}`, dest: node, body: this.#service.request(op, msgId) });
    return new Promise((resolve, reject) => {
      // Any earlier request that is still unanswered has timed out, so it can be replaced.
      client.outstanding = { op, msgId, node, resolve, reject };
    });
  }

  /** Handles a node's reply to a client. A reply that no client is waiting for is dropped. */
  reply(message: Message, node = message.src): void {
    const process = clientProcess(message.dest);
    const client = this.#clients.get(process);
    const request = client?.outstanding;
    const { in_reply_to: msgId } = message.body;
    if (request === undefined || request.msgId !== msgId) {
      // A late reply to an earlier request is legitimate.
      if (request !== undefined && !(typeof msgId === 'number' && msgId > 0 && msgId < request.msgId)) {
        this.#onUnexpected({ node, kind: 'unasked', text: stringifyExact(message.body) });
      }
      return;
    }
    const outcome = this.#service.outcome(request.op, message.body);
    const { type, value = request.op.value, error } = outcome;
    if (outcome.isNonsense) this.#onUnexpected({ node, kind: 'nonsense', text: String(error) });
    this.#complete(request, { type, value: value as Value, error: error as Value | undefined });
  }

  /** Returns the op that a reply answers, or undefined if no client is waiting for it. */
  opAnsweredBy({ dest, body }: Message): Op | undefined {
    const request = this.#clients.get(clientProcess(dest))?.outstanding;
    return request?.msgId === body.in_reply_to ? request?.op : undefined;
  }

  /** Completes the pending ops of a node that died. Reads fail, and all other ops have an unknown outcome. */
  reset(node: string): void {
    for (const { outstanding } of this.#clients.values()) {
      if (outstanding?.node !== node) continue;
      const { f, value } = outstanding.op;
      this.#complete(outstanding, {
        type: this.#service.isRead(f) ? 'fail' : 'info',
        value,
        error: 'connection-reset',
      });
    }
  }

  /** Rejects all pending ops. */
  fail(error: Error): void {
    for (const { outstanding } of this.#clients.values()) outstanding?.reject(error);
  }

  #client(process: number): Client {
    return getOrInsert(this.#clients, process, () => ({ nextMsgId: 1, outstanding: undefined }));
  }

  #complete(
    { op, resolve }: Request,
    outcome: Pick<Completion, 'type' | 'value'> & { readonly error: Value | undefined },
  ): void {
    const process = op.process as number;
    // A process is retired after an `info`, and its successor is a new client.
    if (outcome.type === 'info') this.#clients.delete(process);
    else this.#client(process).outstanding = undefined;
    const { type, value, error } = outcome;
    resolve({ process, type, value, ...(error === undefined ? undefined : { error }) });
  }
}

/** Returns the process of a client id, or NaN if the id is not a client's. */
const clientProcess = (id: string): number => (isClientId(id) ? Number(id.slice(1)) - 1 : Number.NaN);
