/** An observer of every simulator step. All times are in nanoseconds since the run began. */
import type { Body, Message } from '../../node-contract/message.ts';
import type { Description, Effect, Event } from '../../node-contract/node.ts';

/** The outcome of an in-flight message. A delayed message is reported as sent again. */
export type Delivery = 'arrived' | 'cut' | 'down' | 'lost' | 'delayed';

export type Write = Extract<Effect, { readonly type: 'put' | 'append' | 'truncate' | 'compact' }>;

export interface Trace {
  /**
   * Called after a node has handled an event, before any of its effects are executed. The event and the effects are
   * immutable. The description may be a live object, so it must be read immediately.
   */
  stepped(atNs: number, node: string, event: Event, effects: readonly Effect[], description: Description): void;
  /** Called when a node hands a message to the network, if the network may drop it before `left`. */
  sent?(message: Message): void;
  /** Called when a client accepts a reply to the op with this history index. */
  answered?(atNs: number, invocation: number, reply: Body): void;
  /** Called when a message between nodes is sent. `dueNs` is its arrival time, or Infinity if a later step decides. */
  left(atNs: number, message: Message, dueNs: number): void;
  /** Called when the message is no longer in flight. `dueNs` distinguishes it from its duplicates. */
  ended(atNs: number, message: Message, dueNs: number, outcome: Delivery): void;
  /** Called when a write becomes durable. A write that a crash has torn is a shortened copy of the effect. */
  stored?(atNs: number, node: string, write: Write): void;
}
