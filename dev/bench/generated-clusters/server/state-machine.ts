/** The commands of clients, and the keys and the queue on which they act. */

import type { Design } from '../design.ts';

/** The fields that an op does not use are empty. */
export interface Command {
  readonly op: 'read' | 'write' | 'delete' | 'cas' | 'enqueue' | 'dequeue';
  readonly key: string;
  readonly value: string;
  readonly expected: string;
}

/** A command whose outcome is `unavailable` may still take effect. */
export type Outcome =
  | { readonly kind: 'ok' | 'missing' | 'mismatch' | 'not-leader' | 'unavailable' }
  | { readonly kind: 'value'; readonly value: string };

export const unavailable: Outcome = { kind: 'unavailable' };

export const outcomeOfRead = (value: string | undefined): Outcome =>
  value === undefined ? { kind: 'missing' } : { kind: 'value', value };

export class StateMachine {
  readonly #design: Design;
  readonly #values = new Map<string, string>();
  readonly #queue: string[] = [];

  constructor(design: Design) {
    this.#design = design;
  }

  read(key: string): Outcome {
    return outcomeOfRead(this.#values.get(key));
  }

  apply({ op, key, value, expected }: Command): Outcome {
    switch (op) {
      case 'read':
        return this.read(key);
      case 'dequeue':
        return outcomeOfRead(this.#queue.shift());
      case 'write':
        this.#values.set(key, value);
        break;
      case 'delete':
        this.#values.delete(key);
        break;
      case 'enqueue':
        this.#queue.push(value);
        break;
      case 'cas': {
        const matches =
          this.#design.bug === 'unchecked-cas' ? this.#values.has(key) : this.#values.get(key) === expected;
        if (!matches) return { kind: 'mismatch' };
        this.#values.set(key, value);
      }
    }
    return { kind: 'ok' };
  }
}
