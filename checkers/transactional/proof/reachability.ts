/**
 * Answers in constant time whether one node of an acyclic graph precedes another. It covers the nodes that may be asked
 * about with chains, and gives each node a vector clock over them (Jagadish, TODS 1990).
 */
import { int32Column } from '../../columns.ts';
import type { PrecedenceGraph } from './precedence.ts';
import { NONE } from './version-orders.ts';

/** The most clock entries, of four bytes each. */
const entriesMax = 64_000_000;

/** This many clock entries cost as much as one edge visit, because they are adjacent in memory. */
const entriesPerVisit = 8;

export class Reachability {
  /** Each covered node's chain, and its place there, from 1. */
  readonly chainOf: Int32Array;
  readonly rank: Int32Array;
  private readonly graph: PrecedenceGraph;
  private readonly covers: (node: number) => boolean;
  /** A node's clock has `width[node]` entries from `start[node]`: one for each chain that existed at its turn. */
  private readonly start: Int32Array;
  private readonly width: Int32Array;
  private clocks = int32Column(0);

  constructor(graph: PrecedenceGraph, covers: (node: number) => boolean) {
    this.graph = graph;
    this.covers = covers;
    this.chainOf = int32Column(graph.nodes);
    this.rank = int32Column(graph.nodes);
    this.start = int32Column(graph.nodes);
    this.width = int32Column(graph.nodes);
  }

  /**
   * Computes the clocks of a sorted graph, in O(edges × chains). Returns false if they would be too large, or if the
   * graph's work exceeds `workMax`.
   */
  update(workMax: number): boolean {
    const { graph, start, width, chainOf, rank } = this;
    const lengths: number[] = [];
    let used = 0;
    for (const node of graph.order) {
      const row = used;
      used += lengths.length + 1;
      if (used > entriesMax || graph.work > workMax) return false;
      if (used > this.clocks.length) {
        const larger = int32Column(Math.min(2 * used, entriesMax));
        larger.set(this.clocks);
        this.clocks = larger;
      }
      const clocks = this.clocks.fill(0, row, used);
      start[node] = row;
      width[node] = lengths.length + 1;
      graph.forEachPredecessor(node, (before) => {
        // A predecessor that is already in the past adds nothing.
        if (this.covers(before) && this.reaches(before, node)) return;
        const [from, count] = [start[before]!, width[before]!];
        for (let c = 0; c < count; c++) if (clocks[from + c]! > clocks[row + c]!) clocks[row + c] = clocks[from + c]!;
        graph.work += Math.ceil(count / entriesPerVisit);
      });
      chainOf[node] = NONE;
      if (!this.covers(node)) continue;
      // Continuing the longest chain keeps the sessions intact, and so the chains few.
      let chain = lengths.length;
      for (let c = 0; c < lengths.length; c++) {
        if (clocks[row + c] === lengths[c] && lengths[c]! > (lengths[chain] ?? 0)) chain = c;
      }
      chainOf[node] = chain;
      clocks[row + chain] = rank[node] = lengths[chain] = (lengths[chain] ?? 0) + 1;
    }
    return true;
  }

  /** Returns the rank of a chain's last node that precedes or equals `node`, or 0. */
  lastBefore(chain: number, node: number): number {
    return chain < this.width[node]! ? this.clocks[this.start[node]! + chain]! : 0;
  }

  /** Whether the covered node `from` precedes or equals `to`. */
  reaches(from: number, to: number): boolean {
    return this.lastBefore(this.chainOf[from]!, to) >= this.rank[from]!;
  }
}
