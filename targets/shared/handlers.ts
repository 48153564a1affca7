/** Typed dispatch of the messages that the nodes of a reference target send each other. */
import type { Body } from '../../node-contract/message.ts';

/** Turns a table of the fields of each type of message into a table of the messages, which are read-only. */
export type MessageTable<Fields> = { readonly [Type in keyof Fields]: Readonly<{ type: Type } & Fields[Type]> };

/** The fields of a message that has only a type. */
export type NoFields = Record<never, never>;

type Handler<B> = (src: string, body: B) => void;

/** One handler for each type of message in the union `M`. */
export type Handlers<M extends { readonly type: string }> = {
  readonly [Type in M['type']]: Handler<M & { readonly type: Type }>;
};

/** Passes a message to the handler for its type. Returns false if there is none. */
export function deliver(handlers: Readonly<Record<string, Handler<never>>>, src: string, body: Body): boolean {
  const handler = handlers[body.type] as Handler<Body> | undefined;
  handler?.(src, body);
  return handler !== undefined;
}
