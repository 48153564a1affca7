/**
 * Maelstrom's services for nodes. A node sends a request to a service such as `lin-kv` and gets a reply as if from
 * another node. Each service is in memory and replies immediately; the network adds any latency or loss.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/services.md
 */
import type { Random } from '../../harness/support/random.ts';
import { type Body, errorBody, type Json } from '../../node-contract/message.ts';

export interface ProvidedService {
  /** @param client The id of the requesting node. */
  answer(client: string, request: Body, random: Random): Body;
}

/** A reply body without its `in_reply_to`. */
export type Answer = Readonly<Record<string, Json>> & { readonly type: string };

const replyTo = ({ msg_id }: Body): { readonly in_reply_to?: number } =>
  msg_id === undefined ? {} : { in_reply_to: msg_id };

export const replyWith = (request: Body, answer: Answer): Body => ({ ...answer, ...replyTo(request) }) as Body;

export const unsupported = (service: string, request: Body): Body => ({
  ...errorBody(0, 'notSupported', `${service} does not support ${request.type}`),
  ...replyTo(request),
});
