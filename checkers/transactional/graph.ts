/**
 * Transaction dependency graphs in compressed sparse row form, at 9 bytes per edge and 4 per node.
 *
 * The nodes are transactions, followed by *junctions*. If every transaction in one set precedes every transaction in
 * another, the edges pass through a junction, which takes one edge per member instead of one per pair. A path between
 * two transactions through junctions counts as one step and has the kind of its first edge.
 */
import { int32Column, uint8Column } from '../columns.ts';
import type { Adjacency } from '../strong-components.ts';

/** The first transaction wrote a version that the second overwrote (Adya 1999, section 3.1). */
export const WW = 1;
/** The first transaction wrote a version that the second read. */
export const WR = 2;
/** The first transaction read a version that the second overwrote. */
export const RW = 4;
/** The same process executed the first transaction before the second. */
export const PROCESS = 8;
/** The first transaction completed before the second was invoked. */
export const REALTIME = 16;

/** A flag on WW, WR, or RW: the edge assumes process order (sequential keys). */
export const BY_PROCESS = 32;
/** A flag on WW, WR, or RW: the edge assumes real-time order (linearizable keys). */
export const BY_REALTIME = 64;

/**
 * A flag on WW, WR, or RW: the edge assumes that committed transactions read only committed data, which holds for
 * read-committed and above. A cycle with such an edge is never reported as G0.
 */
export const BY_COMMITTED_READS = 128;

/** The kind of an edge out of a junction. */
export const JUNCTION_EDGE = 0;

/** An exclusive upper bound on edge kinds. */
export const kindsEnd = 256;

export const NO_REASON = -1;

/** Parallel edges are allowed, even of the same kind. */
export interface Graph extends Adjacency {
  /** The number of transactions. Nodes from this id up are junctions. */
  readonly transactions: number;
  /** WW, WR, RW, PROCESS, REALTIME, or ONWARD, possibly with `BY_` flags. */
  readonly kind: Uint8Array;
  /** A caller-defined tag for each edge. See `GraphBuilder.add`. */
  readonly reason: Int32Array;
  /** An implicit order on the transactions, in addition to the edges. */
  readonly order: Order | undefined;
}

/**
 * Process order or real-time order, stored without edges. Transactions are grouped into lanes (one per process, or a
 * single lane for real time), and each precedes a suffix of its lane.
 */
export interface Order {
  /** PROCESS or REALTIME. */
  readonly kind: number;
  /** All transactions, grouped by lane and in invocation order within each lane. */
  readonly sequence: Int32Array;
  /** Each transaction's index in `sequence`. */
  readonly position: Int32Array;
  /** The start of the suffix that each transaction precedes, or the end of its lane if it precedes nothing. */
  readonly after: Int32Array;
  /** The exclusive end of each transaction's lane. */
  readonly end: Int32Array;
}

/** Whether transaction a precedes transaction b. */
export function precedes({ after, end, position }: Order, a: number, b: number): boolean {
  const index = position[b]!;
  return after[a]! <= index && index < end[a]!;
}

/** Edges are stored in chunks that double in size up to `chunkMax`. */
const firstChunk = 64;
const chunkMax = 1 << 18;

interface Chunk {
  readonly from: Int32Array;
  readonly to: Int32Array;
  readonly kind: Uint8Array;
  readonly reason: Int32Array;
}

const chunkOf = (length: number): Chunk => ({
  from: int32Column(length),
  to: int32Column(length),
  kind: uint8Column(length),
  reason: int32Column(length),
});

/** Builds a graph from edges added in any order. */
export class GraphBuilder {
  readonly transactions: number;
  private junctions = 0;
  private readonly chunks: Chunk[] = [];
  private used = 0;

  constructor(transactions: number) {
    this.transactions = transactions;
  }

  /**
   * Adds a junction node. Its outgoing edges must have kind ONWARD. A path from a transaction through a junction back
   * to itself does not count as a cycle, but it slows down the cycle search.
   */
  junction(): number {
    return this.transactions + this.junctions++;
  }

  /**
   * Adds an edge, unless it is a self-loop. `reason` is a caller-defined tag, such as a micro-op id, for explaining the
   * edge later. Each step of a cycle carries the tag of the edge that leaves its transaction.
   */
  add(from: number, to: number, kind: number, reason = NO_REASON): void {
    if (from === to) return;
    let chunk = this.chunks[this.chunks.length - 1];
    if (chunk === undefined || this.used === chunk.from.length) {
      chunk = chunkOf(chunk === undefined ? firstChunk : Math.min(2 * this.used, chunkMax));
      this.chunks.push(chunk);
      this.used = 0;
    }
    const index = this.used++;
    chunk.from[index] = from;
    chunk.to[index] = to;
    chunk.kind[index] = kind;
    chunk.reason[index] = reason;
  }

  /** Builds the graph from the edges added so far and an optional implicit order. Linear. */
  build(order?: Order): Graph {
    const { transactions } = this;
    const nodes = transactions + this.junctions;
    const start = int32Column(nodes + 1);
    this.chunks.forEach(({ from }, index) => {
      const end = this.endOf(index);
      for (let i = 0; i < end; i++) start[from[i]!]!++;
    });
    // Compute each node's end offset. Filling backward then turns it into the start offset.
    for (let node = 1; node <= nodes; node++) start[node]! += start[node - 1]!;
    const edges = start[nodes]!;
    const target = int32Column(edges);
    const kind = uint8Column(edges);
    const reason = int32Column(edges);
    this.chunks.forEach((chunk, index) => {
      const end = this.endOf(index);
      for (let i = 0; i < end; i++) {
        const edge = --start[chunk.from[i]!]!;
        target[edge] = chunk.to[i]!;
        kind[edge] = chunk.kind[i]!;
        reason[edge] = chunk.reason[i]!;
      }
    });
    return { transactions, nodes, start, target, kind, reason, order };
  }

  private endOf(chunk: number): number {
    return chunk === this.chunks.length - 1 ? this.used : this.chunks[chunk]!.from.length;
  }
}

/** Above this number of reader-writer pairs, the edges go through a junction. */
export const pairsMax = 16;

/**
 * Adds an edge from the transaction of each of `reads` to that of each of `writes`. Both are micro-ops. The reason of an
 * edge into a junction is its read, and `reason` selects that of a direct edge.
 */
export function linkReadsToWrites(
  graph: GraphBuilder,
  transaction: Int32Array,
  reads: Int32Array,
  writes: readonly number[],
  kind: number,
  reason: 'read' | 'write',
): void {
  const isFew = reads.length * writes.length <= Math.max(pairsMax, reads.length + writes.length);
  const junction = isFew ? -1 : graph.junction();
  const common = isFew ? -1 : onlyCommon(transaction, reads, writes);
  for (const read of reads) {
    const from = transaction[read]!;
    if (!isFew && from !== common) graph.add(from, junction, kind, read);
    else for (const write of writes) graph.add(from, transaction[write]!, kind, reason === 'read' ? read : write);
  }
  if (!isFew) for (const write of writes) graph.add(junction, transaction[write]!, JUNCTION_EDGE);
}

/**
 * Returns the only transaction that both reads and writes, or -1. A junction would give it a false self-loop. If there
 * are several such transactions, they form a real cycle anyway.
 */
function onlyCommon(transaction: Int32Array, reads: Int32Array, writes: readonly number[]): number {
  const writers = new Set(writes.map((write) => transaction[write]!));
  const common = new Set(reads.map((read) => transaction[read]!).filter((reader) => writers.has(reader)));
  return common.size === 1 ? [...common][0]! : -1;
}
