/** The interface between a replication protocol and the state machine that interprets its commands. */
import { type Body, type ErrorName, errorCodes, type Json } from '../../../node-contract/message.ts';

/** A client request, and its reply without `in_reply_to`. Both are plain JSON because they are stored on disk. */
export type Request = { readonly type: string; readonly [field: string]: Json };
export type Reply = { readonly type: string; readonly [field: string]: Json };

/** A deterministic state machine: the same sequence of requests yields the same replies and state on every node. */
export interface StateMachine<State = unknown> {
  readonly name: string;
  init(): State;
  /** Classifies a request as a command (may write) or a query (read-only). Returns an error reply if it is invalid. */
  classify(request: Body): 'command' | 'query' | Reply;
  /** Applies a command that `classify` has accepted, mutating `state`. */
  apply(state: State, command: Request): Reply;
  query(state: State, query: Request): Reply;
  /** Returns the state as JSON. Later calls to `apply` must not mutate the result. */
  snapshot(state: State): Json;
  restore(snapshot: Json): State;
}

/** Copies a reply and adds `in_reply_to`. Uses a loop because object spread is ten times slower. */
export function inReplyTo(id: number, reply: Reply): Reply {
  const answer: Record<string, Json> & { type: string } = { type: reply.type, in_reply_to: id };
  for (const field in reply) answer[field] = reply[field] as Json;
  return answer;
}

/** Builds an error reply. */
export const errorReply = (error: ErrorName, text: string): Reply => ({
  type: 'error',
  code: errorCodes[error].code,
  text,
});
