/** The paths to configurations, stored as a tree. Each node is a call that was linearized after its ancestors. */
import { type Problem, UNCONSTRAINED } from '../models/automaton.ts';

export class Trace {
  private readonly parent: number[] = [];
  private readonly call: number[] = [];
  /** The position of the event before which each call was linearized. */
  private readonly linearizedAt: number[] = [];

  add(parent: number, call: number, linearizedAt: number): number {
    this.parent.push(parent);
    this.call.push(call);
    return this.linearizedAt.push(linearizedAt) - 1;
  }

  /**
   * Returns the calls on the path to the node `last`. A call that returned before the event `position` but is not on the path
   * took effect unobserved, and is inserted just before the first overwrite that it can precede. `invoked` and
   * `returned` hold event positions. Optional calls are not inserted.
   */
  orderOf(
    last: number,
    position: number,
    { automaton, op }: Problem,
    invoked: Int32Array,
    returned: Int32Array,
    optional: Uint8Array | undefined,
  ): number[] {
    const { parent, call: callOf, linearizedAt } = this;
    const nodes: number[] = [];
    for (let node = last; node >= 0; node = parent[node]!) nodes.push(node);
    nodes.reverse();
    const onPath = new Set(nodes.map((node) => callOf[node]!));
    const unobserved: number[] = [];
    for (let call = 0; call < op.length; call++) {
      if (returned[call]! >= position || op[call] === UNCONSTRAINED || optional?.[call] === 1) continue;
      if (!onPath.has(call)) unobserved.push(call);
    }
    unobserved.sort((a, b) => invoked[a]! - invoked[b]!);
    const order: number[] = [];
    let next = 0;
    for (const node of nodes) {
      const call = callOf[node]!;
      if (automaton.overwrites(op[call]!)) {
        while (next < unobserved.length && invoked[unobserved[next]!]! < linearizedAt[node]!)
          order.push(unobserved[next++]!);
      }
      order.push(call);
    }
    return order;
  }
}
