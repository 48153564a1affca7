/**
 * Services that a run provides to nodes, as Maelstrom does: a node sends a request to `lin-kv`, and gets an answer as from
 * another node. Each is a state in memory that answers at once; what lies between is the network's business.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/services.md
 */
import type { Random } from '../../harness/random.ts';
import { type Body, errorBody, type Json } from '../../protocol/message.ts';

export interface ProvidedService {
  /** @param client the node that asks. */
  answer(client: string, request: Body, random: Random): Body;
}

/** An answer that is still to say to which request. */
export type Answer = Readonly<Record<string, Json>> & { readonly type: string };

const replyTo = ({ msg_id }: Body): { readonly in_reply_to?: number } =>
  msg_id === undefined ? {} : { in_reply_to: msg_id };

export const answered = (request: Body, answer: Answer): Body => ({ ...answer, ...replyTo(request) }) as Body;

export const unsupported = (service: string, request: Body): Body => ({
  ...errorBody(0, 'notSupported', `${service} does not know ${request.type}`),
  ...replyTo(request),
});
