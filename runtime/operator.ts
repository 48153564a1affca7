/**
 * Simulates an operator who adds and removes cluster members. The operator tracks the desired membership and requests
 * one change at a time until the cluster matches it, so a change that a fault blocks is retried later. Requests go to
 * the nodes that believe they are the leader, or to any node if the system allows that.
 */

import { nodeSystemOf, type Test } from '../harness/parts/test.ts';
import type { Fault } from '../harness/spec/fault.ts';
import type { Body, Message } from '../node-contract/message.ts';
import type { Description } from '../node-contract/node.ts';
import type { Membership } from '../node-contract/system.ts';

export type MembershipFault = Extract<Fault, { readonly f: 'add' | 'remove' }>;

export const isMembershipFault = (fault: Fault): fault is MembershipFault => fault.f === 'add' || fault.f === 'remove';

/** A running node and its view of the cluster's membership. */
export interface NodeStatus {
  readonly id: string;
  readonly term: number;
  readonly primary: boolean;
  readonly members: readonly string[];
}

/** How long the operator retries one change before it tries another. */
const retryTurnMs = 1000;

export class Operator {
  readonly #membership: Membership<Description>;
  readonly #nodeIds: readonly string[];
  readonly #removed = new Set<string>();

  constructor(test: Test) {
    const { membership, name } = nodeSystemOf(test);
    if (membership === undefined) throw new Error(`${name} does not support membership changes`);
    this.#membership = membership;
    this.#nodeIds = test.nodeIds;
  }

  /** Updates the desired membership. The change takes effect later, through `requestTo`. */
  apply(fault: MembershipFault): void {
    if (fault.f === 'remove') this.#removed.add(fault.node);
    else if (fault.node === undefined) this.#removed.clear();
    else this.#removed.delete(fault.node);
  }

  /**
   * Returns the next membership request for a node, or undefined if there is nothing to send to it.
   *
   * Requests go to every node that believes it is the leader or, with `byAnyNode`, to a different node in each turn.
   * Pending changes rotate by turn and term, because one of them may be impossible while a node is down. The membership
   * never shrinks below a majority of all nodes.
   */
  requestTo({ id, term, primary, members }: NodeStatus, nowMs: number): Message | undefined {
    const turn = Math.floor(nowMs / retryTurnMs);
    const isRecipient = this.#membership.byAnyNode ? id === this.#nodeIds[turn % this.#nodeIds.length] : primary;
    if (!isRecipient) return undefined;
    const mayShrink = (members.length - 1) * 2 > this.#nodeIds.length;
    const pending = this.#nodeIds.filter((node) =>
      members.includes(node) ? mayShrink && this.#removed.has(node) : !this.#removed.has(node),
    );
    const node = pending[(term + turn) % pending.length];
    if (node === undefined) return undefined;
    const body: Body = this.#membership.request(members.includes(node) ? 'remove' : 'add', node);
    return { src: 'operator', dest: id, body };
  }
}
