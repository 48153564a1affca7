/** Drives the membership operator in real time by polling the cluster. */

import type { Test } from '../../harness/parts/test.ts';
import type { Message } from '../../node-contract/message.ts';
import { type MembershipFault, Operator } from '../operator.ts';
import type { ObservedNode } from './real-nodes.ts';

const pollIntervalMs = 50;

export function createRealOperator<Node extends ObservedNode>(
  test: Test,
  nodes: () => Iterable<Node>,
  send: (node: Node, message: Message) => void,
) {
  let operator: Operator | undefined;
  let timer: NodeJS.Timeout | undefined;

  function poll(): void {
    for (const node of nodes()) {
      const { id, up, paused, description: { term = 0, primary = false, members } = {} } = node;
      if (!up || paused || members === undefined) continue;
      const message = operator?.requestTo({ id, term, primary, members }, performance.now());
      if (message !== undefined) send(node, message);
    }
  }

  return {
    /** Applies a membership fault. The first one starts the polling. */
    apply(fault: MembershipFault): void {
      operator ??= new Operator(test);
      operator.apply(fault);
      timer ??= setInterval(() => poll(), pollIntervalMs).unref();
    },

    /** Stops the polling. */
    end(): void {
      clearInterval(timer);
    },
  };
}

export type RealOperator = ReturnType<typeof createRealOperator>;
