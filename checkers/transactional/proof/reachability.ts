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

export function reachabilityIn(graph: PrecedenceGraph, covers: (node: number) => boolean) {
  let entries = int32Column(0);
  /** Each covered node's chain, and its place there, from 1. */
  const chainOf = int32Column(graph.nodes);
  const rank = int32Column(graph.nodes);
  /** A node's clock has `width[node]` entries from `start[node]`: one for each chain that existed at its turn. */
  const start = int32Column(graph.nodes);
  const width = int32Column(graph.nodes);
  return { chainOf, rank, update, lastBefore, reaches };

  /**
   * Computes the clocks of a sorted graph, in O(edges × chains). Returns false if they would be too large, or if the
   * graph's work exceeds `workMax`.
   */
  function update(workMax: number): boolean {
    const lengths: number[] = [];
    let used = 0;
    for (const node of graph.order) {
      const row = used;
      used += lengths.length + 1;
      if (used > entriesMax || graph.work > workMax) return false;
      if (used > entries.length) {
        const larger = int32Column(Math.min(2 * used, entriesMax));
        larger.set(entries);
        entries = larger;
      }
      const clocks = entries.fill(0, row, used);
      start[node] = row;
      width[node] = lengths.length + 1;
      graph.forEachPredecessor(node, (before) => {
        // A predecessor that is already in the past adds nothing.
        if (covers(before) && reaches(before, node)) return;
        const [from, count] = [start[before]!, width[before]!];
        for (let c = 0; c < count; c++) if (clocks[from + c]! > clocks[row + c]!) clocks[row + c] = clocks[from + c]!;
        graph.work += Math.ceil(count / entriesPerVisit);
      });
      chainOf[node] = NONE;
      if (!covers(node)) continue;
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
  function lastBefore(chain: number, node: number): number {
    return chain < width[node]! ? entries[start[node]! + chain]! : 0;
  }

  /** Whether the covered node `from` precedes or equals `to`. */
  function reaches(from: number, to: number): boolean {
    return lastBefore(chainOf[from]!, to) >= rank[from]!;
  }
}
