import type { Body, Json } from './message.ts';
import type { Effect } from './node.ts';

type Put = Extract<Effect, { readonly type: 'put' }>;
type Write = Put | Extract<Effect, { readonly type: 'append' | 'truncate' | 'compact' }>;

const noEffects: readonly never[] = [];
const sync: Effect = { type: 'sync' };

/**
 * Collects the effects of a step and inserts the syncs between them. A message leaves only when everything written
 * before it is durable, so a node can write and then send without waiting.
 *
 * @example
 *   out.save('promised', ballot);
 *   out.send(proposer, { type: 'promise', ballot });
 *   return out.take(); // put, sync, send
 */
export class Outbox<Message extends Body = Body> {
  #effects: Effect<Message>[] | undefined;
  /** The latest `save`, held back in case the same key is saved again. */
  #saved: Put | undefined;
  #syncDue = false;

  /** Sends a message once everything written and saved before it is durable. */
  send(to: string, body: Message): void {
    if (this.#saved !== undefined) this.#writeSaved();
    if (this.#syncDue) this.#sync();
    this.#add({ type: 'send', to, body });
  }

  /** Sends a message without adding a sync first. Use it only if the message does not depend on this step's writes. */
  sendAhead(to: string, body: Message): void {
    this.#add({ type: 'send', to, body });
  }

  /** Queues a `put`, `append`, `truncate`, or `compact`. Later messages wait until it is durable. */
  write(write: Write): void {
    if (this.#saved !== undefined) this.#writeSaved();
    this.#syncDue = true;
    this.#add(write);
  }

  /**
   * Stores a value that may change again in this step, such as a term. Consecutive saves of one key are merged into one
   * `put`, which precedes the next `write` or `send`.
   */
  save(key: string, value: Json): void {
    if (this.#saved !== undefined && this.#saved.key !== key) this.#writeSaved();
    this.#saved = { type: 'put', key, value };
  }

  /**
   * Queues a write without requesting a sync, so a crash may lose it. Use it for data that can be rebuilt, such as a
   * snapshot of the log.
   */
  writeLazily(write: Write): void {
    this.#add(write);
  }

  /** Sets a timer that fires once, after `minMs` to `maxMs` inclusive. It replaces any pending timer of that name. */
  setTimer(name: string, minMs: number, maxMs: number = minMs): void {
    this.#add({ type: 'set-timer', name, minMs, maxMs });
  }

  /** Cancels the timer if it is pending. */
  clearTimer(name: string): void {
    this.#add({ type: 'clear-timer', name });
  }

  /** Records that a coverage point was reached. The target lists its coverage points in `coveragePoints`. */
  cover(name: string): void {
    this.#add({ type: 'mark', name });
  }

  /** @deprecated Use `cover`. */
  mark(name: string): void {
    this.cover(name);
  }

  /** Writes a line to the node's log file. */
  log(text: string): void {
    this.#add({ type: 'log', text });
  }

  /**
   * Returns the collected effects, with a final sync if one is needed, and empties the outbox. Return them from `step`.
   */
  take(): readonly Effect<Message>[] {
    if (this.#saved !== undefined) this.#writeSaved();
    if (this.#syncDue) this.#sync();
    const effects = this.#effects;
    this.#effects = undefined;
    return effects ?? noEffects;
  }

  #add(effect: Effect<Message>): void {
    if (this.#effects === undefined) this.#effects = [effect];
    else this.#effects.push(effect);
  }

  #sync(): void {
    this.#syncDue = false;
    this.#add(sync as Effect<Message>);
  }

  #writeSaved(): void {
    this.#add(this.#saved as Put);
    this.#saved = undefined;
    this.#syncDue = true;
  }
}
