/**
 * Tracks client requests that a node must forward to other nodes, and retries them until they time out. A query that
 * times out fails. Any other request may have taken effect, so it is dropped without a reply.
 */
import type { Outbox } from '../../node-contract/outbox.ts';
import { errorReply, inReplyTo, type Reply, type Request } from './machines/machine.ts';

/** Identifies a request by its client and `msg_id`. */
export type Origin = { readonly client: string; readonly id: number };

interface RequestPolicy {
  isQuery(request: Request): boolean;
  /** Sends or resends a request. `age` is the number of retry ticks since it arrived. */
  submit(origin: Origin, request: Request, age: number): void;
  /** The number of retry ticks after which a query fails. */
  readonly unavailableAfter: number;
  readonly unavailableMessage: string;
  readonly forgottenAfter: number;
}

interface Outstanding {
  readonly id: number;
  readonly request: Request;
  age: number;
}

export class OutstandingRequests {
  readonly #out: Outbox;
  readonly #policy: RequestPolicy;
  /** Keyed by client, because a client has at most one request outstanding. */
  readonly #requests = new Map<string, Outstanding>();

  constructor(out: Outbox, policy: RequestPolicy) {
    this.#out = out;
    this.#policy = policy;
  }

  get size(): number {
    return this.#requests.size;
  }

  submit(origin: Origin, request: Request): void {
    this.#requests.set(origin.client, { id: origin.id, request, age: 0 });
    this.#policy.submit(origin, request, 0);
  }

  /** Replies to the client, unless it already has a reply or sent the request to an earlier incarnation. */
  answer({ client, id }: Origin, reply: Reply): void {
    if (this.#requests.get(client)?.id !== id) return;
    this.#requests.delete(client);
    this.#out.send(client, inReplyTo(id, reply));
  }

  tick(): void {
    const { isQuery, unavailableAfter, unavailableMessage, forgottenAfter } = this.#policy;
    for (const [client, outstanding] of this.#requests) {
      const { id, request } = outstanding;
      outstanding.age++;
      if (isQuery(request) && outstanding.age >= unavailableAfter) {
        this.#out.cover('unavailable');
        this.answer({ client, id }, errorReply('temporarilyUnavailable', unavailableMessage));
      } else if (outstanding.age >= forgottenAfter) this.#requests.delete(client);
      else if (outstanding.age > 1) this.#policy.submit({ client, id }, request, outstanding.age);
    }
  }
}
