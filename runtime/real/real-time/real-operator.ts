/** Drives the membership operator in real time by polling the cluster. */

import type { Test } from '../../../harness/resolved-test.ts';
import type { Message } from '../../../node-contract/message.ts';
import { type MembershipFault, Operator } from '../../operator.ts';
import type { ObservedNode } from './real-nodes.ts';

const pollIntervalMs = 50;

export class RealOperator<Node extends ObservedNode> {
  readonly #test: Test;
  readonly #nodes: () => Iterable<Node>;
  readonly #send: (node: Node, message: Message) => void;
  #operator: Operator | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(test: Test, nodes: () => Iterable<Node>, send: (node: Node, message: Message) => void) {
    this.#test = test;
    this.#nodes = nodes;
    this.#send = send;
  }

  /** Applies a membership fault. The first one starts the polling. */
  apply(fault: MembershipFault): void {
    this.#operator ??= new Operator(this.#test);
    this.#operator.apply(fault);
    this.#timer ??= setInterval(() => this.#poll(), pollIntervalMs).unref();
  }

  /** Stops the polling. */
  end(): void {
    clearInterval(this.#timer);
  }

  #poll(): void {
    for (const node of this.#nodes()) {
      const { id, up, paused, description: { term = 0, primary = false, members } = {} } = node;
      if (!up || paused || members === undefined) continue;
      const message = this.#operator?.requestTo({ id, term, primary, members }, performance.now());
      if (message !== undefined) this.#send(node, message);
    }
  }
}
