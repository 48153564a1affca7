/** A precedence graph. It stores predecessors, because searches walk backward from the later node. */
import { int32Column, uint8Column } from '../../columns.ts';
import { GraphBuilder } from '../graph.ts';

/** An edge between the nodes of one transaction, or along the real-time chain. */
export const INNER = 0;
/** From a writer to its reader. The reason is the read. */
export const READ_OF = 1;
/** From a writer to the writer of the next version. The reason is the later write. */
export const NEXT = 2;
/** From a reader to the transaction that overwrote its version. The reason is the read. */
export const OVERWROTE = 3;
/** Process order or real-time order. */
export const TIME = 4;
/** A write order that list reads reveal. The reason is the pair's offset in `successions`. */
export const OBSERVED_ORDER = 5;
/** An inferred edge. The reason is defined by the caller. */
export const INFERRED = 6;
/** An edge chosen by the SAT solver. The reason is the variable. */
export const CHOSEN = 7;

/** An edge on a path or cycle. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
  readonly reason: number;
}

const NEW = 0;
const OPEN = 1;
const DONE = 2;

/** The default number of nodes after which a path search gives up. */
const pathNodesMax = 20_000;

export class PrecedenceGraph {
  readonly nodes: number;
  /** Each node's position in the most recent topological order. */
  readonly position: Int32Array;
  /** The nodes in that order. */
  order: Int32Array;
  private readonly placed: Int32Array;
  /** The total number of edges visited. */
  work = 0;
  private readonly builder: GraphBuilder;
  private start = new Int32Array(0);
  private source = new Int32Array(0);
  private kind = new Uint8Array(0);
  private reason = new Int32Array(0);
  /** Learned edges, which can be retracted. They form a linked list per node, with five numbers per edge. */
  private readonly learnedEdges: number[] = [];
  private readonly learnedHead: Int32Array;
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
    this.learnedHead = int32Column(nodes).fill(-1);
    this.state = uint8Column(nodes);
    this.cursor = int32Column(nodes);
    this.stack = int32Column(nodes);
    this.via = int32Column(nodes);
    this.visited = int32Column(nodes);
  }

  add(from: number, to: number, kind: number, reason = -1): void {
    this.builder.add(to, from, kind, reason);
  }

  /** Finalizes the graph. Call it after the last `add`. */
  build(): this {
    const { start, target, kind, reason } = this.builder.build();
    this.start = start as Int32Array<ArrayBuffer>;
    this.source = target as Int32Array<ArrayBuffer>;
    this.kind = kind as Uint8Array<ArrayBuffer>;
    this.reason = reason as Int32Array<ArrayBuffer>;
    return this;
  }

  /** Adds a retractable edge to the built graph. */
  learn(from: number, to: number, kind: number, reason: number): void {
    const edge = this.learnedEdges.push(from, to, kind, reason, this.learnedHead[to]!) - 5;
    this.learnedHead[to] = edge;
  }

  /** A checkpoint to pass to `retractTo`. */
  get checkpoint(): number {
    return this.learnedEdges.length;
  }

  retractTo(learned: number): void {
    while (this.learnedEdges.length > learned) {
      const next = this.learnedEdges.pop()!;
      this.learnedEdges.length -= 2;
      this.learnedHead[this.learnedEdges.pop()!] = next;
      this.learnedEdges.pop();
    }
  }

  /**
   * Sorts the roots and their ancestors topologically, staying as close to the order of `roots` as the edges allow.
   * `onCycle` receives each cycle's edges in order, and returns true to skip the closing edge or false to stop. Linear,
   * apart from handling cycles.
   */
  sortTopologically(roots: Int32Array, onCycle?: (cycle: readonly Link[]) => boolean): boolean {
    const { state, cursor, stack, start, source, position, placed: order } = this;
    state.fill(NEW);
    let placed = 0;
    for (let i = 0; i < roots.length; i++) {
      const root = roots[i]!;
      if (state[root] !== NEW) continue;
      let depth = 0;
      this.open(root, 0, -1);
      while (depth >= 0) {
        const node = stack[depth]!;
        const edge = cursor[node]!;
        const isBuiltEdge = edge >= 0;
        const isExhausted = isBuiltEdge ? edge === start[node + 1]! : edge === -1;
        if (isExhausted && isBuiltEdge) {
          cursor[node] = -2 - this.learnedHead[node]!;
          continue;
        }
        if (isExhausted) {
          state[node] = DONE;
          position[node] = placed;
          order[placed++] = node;
          depth--;
          continue;
        }
        this.work++;
        const from = isBuiltEdge ? source[edge]! : this.learnedEdges[-2 - edge]!;
        if (state[from] === NEW) {
          this.open(from, ++depth, edge);
          continue;
        }
        if (state[from] === OPEN && onCycle?.(this.cycleOf(from, node, edge, depth)) === false) return false;
        cursor[node] = isBuiltEdge ? edge + 1 : -2 - this.learnedEdges[-2 - edge + 4]!;
      }
    }
    this.order = order.subarray(0, placed);
    return true;
  }

  /** Sorts the graph like `sortTopologically`, or returns a cycle. */
  cycle(roots: Int32Array): readonly Link[] | undefined {
    let found: readonly Link[] | undefined;
    this.sortTopologically(roots, (cycle) => {
      found = cycle;
      return false;
    });
    return found;
  }

  /** Visits the sources of a node's edges, the most recently learned first. */
  forEachPredecessor(node: number, visit: (before: number) => void): void {
    const { learnedEdges, start, source } = this;
    for (let edge = this.learnedHead[node]!; edge >= 0; edge = learnedEdges[edge + 4]!) visit(learnedEdges[edge]!);
    for (let edge = start[node]!; edge < start[node + 1]!; edge++) visit(source[edge]!);
  }

  private open(node: number, depth: number, edge: number): void {
    this.state[node] = OPEN;
    this.cursor[node] = this.start[node]!;
    this.stack[depth] = node;
    this.via[depth] = edge;
  }

  private linkOf(edge: number, to: number): Link {
    if (edge >= 0) return { from: this.source[edge]!, to, kind: this.kind[edge]!, reason: this.reason[edge]! };
    const index = -2 - edge;
    return {
      from: this.learnedEdges[index]!,
      to,
      kind: this.learnedEdges[index + 2]!,
      reason: this.learnedEdges[index + 3]!,
    };
  }

  /** Returns a cycle through `edge`, which leads from the open node `from` to the top of the stack. */
  private cycleOf(from: number, last: number, edge: number, depth: number): Link[] {
    const closing = this.linkOf(edge, last);
    const returnPath = this.path(last, from, -1);
    if (returnPath !== undefined) return [closing, ...returnPath];
    const links = [closing];
    for (let index = depth; this.stack[index] !== from; index--)
      links.push(this.linkOf(this.via[index]!, this.stack[index - 1]!));
    return links;
  }

  /**
   * Returns a shortest path through nodes positioned after `after`. Returns undefined if there is none or the search
   * exceeds `nodesMax` nodes. Ignores the edges that were learned after the checkpoint `checkpoint`.
   */
  path(
    from: number,
    to: number,
    after: number,
    nodesMax = pathNodesMax,
    learned = this.checkpoint,
  ): Link[] | undefined {
    if (from === to) return [];
    const { visited, start, source, position, learnedEdges } = this;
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
          edge = -2 - this.learnedHead[node]!;
          while (-2 - edge >= learned) edge = -2 - learnedEdges[-2 - edge + 4]!;
          if (edge === -1) break;
          if (edge >= 0) throw new Error('invalid index for a learned edge');
        }
        this.work++;
        const before = edge >= 0 ? source[edge]! : learnedEdges[-2 - edge]!;
        if (before === from) return this.links(edge, i, queue, edges, next);
        if (visited[before] !== visit && (after < 0 || position[before]! > after)) {
          visited[before] = visit;
          queue.push(before);
          edges.push(edge);
          next.push(i);
        }
        edge = edge >= 0 ? edge + 1 : -2 - learnedEdges[-2 - edge + 4]!;
      }
    }
    return undefined;
  }

  private links(
    edge: number,
    index: number,
    queue: readonly number[],
    edges: readonly number[],
    next: readonly number[],
  ): Link[] {
    const links = [this.linkOf(edge, queue[index]!)];
    for (let i = index; next[i]! >= 0; i = next[i]!) links.push(this.linkOf(edges[i]!, queue[next[i]!]!));
    return links;
  }
}

/** Joins consecutive steps of process order, which is transitive, so that the evidence names fewer transactions. */
export function joinTimeSteps(links: readonly Link[]): Link[] {
  const joined: Link[] = [];
  for (const link of links) {
    const last = joined.at(-1);
    if (link.kind === TIME && last?.kind === TIME) joined[joined.length - 1] = { ...last, to: link.to };
    else joined.push(link);
  }
  return joined;
}
