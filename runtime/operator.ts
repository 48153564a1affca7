/**
 * Who adds nodes to the cluster and removes them, as an operator does: knows which ones it is to have, and asks those that
 * take themselves for its leader, or any node where there is none, for one change after the other, until it has them. What a
 * fault holds up comes later.
 */

import type { Fault, FaultName } from '../harness/fault.ts';
import { nodeSystemOf, type Test } from '../harness/resolved-test.ts';
import type { TestedSystem } from '../harness/systems/target-kind.ts';
import type { Body, Message } from '../protocol/message.ts';
import type { Description } from '../protocol/node.ts';
import type { Membership } from '../protocol/system.ts';

export type MembershipFault = Extract<Fault, { readonly f: 'add' | 'remove' }>;

export const isOfMembership = (fault: Fault): fault is MembershipFault => fault.f === 'add' || fault.f === 'remove';

/** Why nodes of this system cannot come and go; of ftest's own in general, where none is given, some can. */
export const refusalOfMembership = (fault: FaultName, system: TestedSystem | undefined): string | undefined =>
  (fault === 'add' || fault === 'remove') &&
  system !== undefined &&
  !((system.kind === 'state-machine' || system.kind === 'server') && system.membership !== undefined)
    ? `all nodes of ${system.name} always belong to the cluster`
    : undefined;

/** A node that is up, with those who belong to the cluster as it knows it. */
export interface AskedNode {
  readonly id: string;
  readonly term: number;
  readonly primary: boolean;
  readonly members: readonly string[];
}

/** How long it asks for one change before it tries another. */
const turnMs = 1000;

export class Operator {
  readonly #membership: Membership<Description>;
  readonly #nodeIds: readonly string[];
  readonly #removed = new Set<string>();

  constructor(test: Test) {
    const { membership, name } = nodeSystemOf(test);
    if (membership === undefined) throw new Error(`all nodes of ${name} always belong to it`);
    this.#membership = membership;
    this.#nodeIds = test.nodeIds;
  }

  /** Knows from now on; the rest is a matter of time. */
  carryOut(fault: MembershipFault): void {
    if (fault.f === 'remove') this.#removed.add(fault.node);
    else if (fault.node === undefined) this.#removed.clear();
    else this.#removed.delete(fault.node);
  }

  /**
   * What is to be asked of a node next, of several changes another one in each turn and term: one of them may be
   * impossible, as long as a node is down. Undefined where its cluster is as it should be, and of a node that is not to be
   * asked: all who take themselves for the leader are, or where any node will do, another one in each turn. A cluster always
   * keeps a majority of all nodes.
   */
  requestTo({ id, term, primary, members }: AskedNode, nowMs: number): Message | undefined {
    const turn = Math.floor(nowMs / turnMs);
    const isAsked = this.#membership.byAnyNode ? id === this.#nodeIds[turn % this.#nodeIds.length] : primary;
    if (!isAsked) return undefined;
    const mayShrink = (members.length - 1) * 2 > this.#nodeIds.length;
    const due = this.#nodeIds.filter((node) =>
      members.includes(node) ? mayShrink && this.#removed.has(node) : !this.#removed.has(node),
    );
    const node = due[(term + turn) % due.length];
    if (node === undefined) return undefined;
    const body: Body = this.#membership.request(members.includes(node) ? 'remove' : 'add', node);
    return { src: 'operator', dest: id, body };
  }
}
