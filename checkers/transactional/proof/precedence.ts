/** A graph of what must come before what, by predecessors, so that it is walked back from what came later. */
import { int32Column, uint8Column } from '../columns.ts';
import { GraphBuilder } from '../graph.ts';

/** Leads on within what stands for one transaction, or along time. */
export const INNER = 0;
/** Who read it. The reason is the read. */
export const READ_OF = 1;
/** Who wrote the next version. The reason is the write. */
export const NEXT = 2;
/** Who overwrote what was read. The reason is the read. */
export const OVERWROTE = 3;
/** Who came later in time. */
export const TIME = 4;
/** Who wrote later, as reads of lists show. The reason is the write. */
export const SUCCEEDED = 5;
/** What follows from something else. The reason is what the caller knows it by. */
export const FOLLOWS = 6;
/** What was chosen. The reason is the choice. */
export const CHOSEN = 7;

/** An edge of the graph as it was met. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
  readonly reason: number;
}

const NEW = 0;
const OPEN = 1;
const DONE = 2;

/** Searches for a way back that take longer than so many edges are given up. */
const wayMax = 20_000;

export class Precedence {
  readonly nodes: number;
  /** By node, its place in the order that was found last. */
  readonly position: Int32Array;
  /** The nodes in that order. */
  order: Int32Array;
  private readonly placed: Int32Array;
  /** Edges looked at, in all. */
  work = 0;
  private readonly builder: GraphBuilder;
  private start = new Int32Array(0);
  private source = new Int32Array(0);
  private kind = new Uint8Array(0);
  private reason = new Int32Array(0);
  /** Edges that came later, in a list for each node: those learned, which can be taken back. */
  private readonly late: number[] = [];
  private readonly lateHead: Int32Array;
  private readonly state: Uint8Array;
  private readonly cursor: Int32Array;
  private readonly stack: Int32Array;
  private readonly via: Int32Array;
  private readonly visited: Int32Array;
  private visit = 0;

  constructor(nodes: number) {
    this.nodes = nodes;
    this.builder = new GraphBuilder(nodes);
    this.position = int32Column(nodes);
    this.placed = int32Column(nodes);
    this.order = this.placed;
    this.lateHead = int32Column(nodes).fill(-1);
    this.state = uint8Column(nodes);
    this.cursor = int32Column(nodes);
    this.stack = int32Column(nodes);
    this.via = int32Column(nodes);
    this.visited = int32Column(nodes);
  }

  add(from: number, to: number, kind: number, reason = -1): void {
    this.builder.add(to, from, kind, reason);
  }

  /** To be called once all edges are there. */
  build(): this {
    const { start, target, kind, reason } = this.builder.build();
    this.start = start as Int32Array<ArrayBuffer>;
    this.source = target as Int32Array<ArrayBuffer>;
    this.kind = kind as Uint8Array<ArrayBuffer>;
    this.reason = reason as Int32Array<ArrayBuffer>;
    return this;
  }

  /** One more edge. */
  learn(from: number, to: number, kind: number, reason: number): void {
    const edge = this.late.push(from, to, kind, reason, this.lateHead[to]!) - 5;
    this.lateHead[to] = edge;
  }

  /** How many were learned, to go back to. */
  get learned(): number {
    return this.late.length;
  }

  forget(learned: number): void {
    while (this.late.length > learned) {
      const next = this.late.pop()!;
      this.late.length -= 2;
      this.lateHead[this.late.pop()!] = next;
      this.late.pop();
    }
  }

  /**
   * Puts all nodes that lead to the roots in an order that keeps to the edges, as near to that of the roots as they allow. Told of a cycle, its
   * edges in their order, `onCycle` says whether to go on without the last of them. Linear but for what it does.
   */
  arrange(roots: Int32Array, onCycle: (cycle: readonly Link[]) => boolean): boolean {
    const { state, cursor, stack, start, source, position, placed: order } = this;
    state.fill(NEW);
    let placed = 0;
    for (const root of roots) {
      if (state[root] !== NEW) continue;
      let depth = 0;
      this.open(root, 0, -1);
      while (depth >= 0) {
        const node = stack[depth]!;
        const edge = cursor[node]!;
        const isEarly = edge >= 0;
        const isOver = isEarly ? edge === start[node + 1]! : edge === -1;
        if (isOver && isEarly) {
          cursor[node] = -2 - this.lateHead[node]!;
          continue;
        }
        if (isOver) {
          state[node] = DONE;
          position[node] = placed;
          order[placed++] = node;
          depth--;
          continue;
        }
        this.work++;
        const from = isEarly ? source[edge]! : this.late[-2 - edge]!;
        if (state[from] === NEW) {
          this.open(from, ++depth, edge);
          continue;
        }
        if (state[from] === OPEN && !onCycle(this.cycleOf(from, node, edge, depth))) return false;
        cursor[node] = isEarly ? edge + 1 : -2 - this.late[-2 - edge + 4]!;
      }
    }
    this.order = order.subarray(0, placed);
    return true;
  }

  private open(node: number, depth: number, edge: number): void {
    this.state[node] = OPEN;
    this.cursor[node] = this.start[node]!;
    this.stack[depth] = node;
    this.via[depth] = edge;
  }

  private linkOf(edge: number, to: number): Link {
    if (edge >= 0) return { from: this.source[edge]!, to, kind: this.kind[edge]!, reason: this.reason[edge]! };
    const at = -2 - edge;
    return { from: this.late[at]!, to, kind: this.late[at + 2]!, reason: this.late[at + 3]! };
  }

  /** The edge leads from an open node to the last one, and from there back to it. */
  private cycleOf(from: number, last: number, edge: number, depth: number): Link[] {
    const closing = this.linkOf(edge, last);
    const back = this.way(last, from, -1);
    if (back !== undefined) return [closing, ...back];
    const links = [closing];
    for (let at = depth; this.stack[at] !== from; at--) links.push(this.linkOf(this.via[at]!, this.stack[at - 1]!));
    return links;
  }

  /**
   * The shortest way from one node to another, over nodes that have their place after `after`; undefined where there is none, or it takes too
   * long to find.
   */
  way(from: number, to: number, after: number, nodesMax = wayMax): Link[] | undefined {
    if (from === to) return [];
    const { visited, start, source, position, late } = this;
    const visit = ++this.visit;
    const queue = [to];
    const edges: number[] = [-1];
    const next: number[] = [-1];
    visited[to] = visit;
    for (let i = 0; i < queue.length && i < nodesMax; i++) {
      const node = queue[i]!;
      const end = start[node + 1]!;
      for (let edge = start[node]!; edge !== -1; ) {
        if (edge === end) {
          edge = -2 - this.lateHead[node]!;
          if (edge === -1) break;
          if (edge >= 0) throw new Error('a learned edge has no place');
        }
        this.work++;
        const before = edge >= 0 ? source[edge]! : late[-2 - edge]!;
        if (before === from) return this.links(edge, i, queue, edges, next);
        if (visited[before] !== visit && (after < 0 || position[before]! > after)) {
          visited[before] = visit;
          queue.push(before);
          edges.push(edge);
          next.push(i);
        }
        edge = edge >= 0 ? edge + 1 : -2 - late[-2 - edge + 4]!;
      }
    }
    return undefined;
  }

  private links(
    edge: number,
    at: number,
    queue: readonly number[],
    edges: readonly number[],
    next: readonly number[],
  ): Link[] {
    const links = [this.linkOf(edge, queue[at]!)];
    for (let i = at; next[i]! >= 0; i = next[i]!) links.push(this.linkOf(edges[i]!, queue[next[i]!]!));
    return links;
  }
}
