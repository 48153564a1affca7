/** The graph of ordering constraints between versions, with cycle detection. */
import { shortCycle } from '../short-cycle.ts';

/**
 * The justification for ordering `version` before another: one process made the calls `earlier` and `later` in that
 * order, and `later` read the other version.
 */
export interface Reason {
  readonly version: number;
  readonly earlier: number;
  readonly later: number;
}

const NO_CALL = -1;
const NO_VERSION = -1;

/** The maximum number of start nodes tried when looking for a short cycle. */
const startsMax = 32;

/**
 * A directed graph of versions and of auxiliary nodes that each represent a group of versions. An edge records the
 * calls that justify it, unless it leads into an auxiliary node. Cycle detection takes linear time.
 */
export class VersionGraph {
  private nodes: number;
  private readonly from: number[] = [];
  private readonly to: number[] = [];
  private readonly earlier: number[] = [];
  private readonly later: number[] = [];

  constructor(versions: number) {
    this.nodes = versions;
  }

  /** Adds an auxiliary node that represents the union of two nodes. */
  union(one: number, other: number): number {
    const node = this.nodes++;
    this.add(one, node, NO_CALL, NO_CALL);
    this.add(other, node, NO_CALL, NO_CALL);
    return node;
  }

  /** Adds an edge. `earlier` may be -1 to mean the writer of the version from which this edge was reached. */
  add(from: number, to: number, earlier: number, later: number): void {
    this.from.push(from);
    this.to.push(to);
    this.earlier.push(earlier);
    this.later.push(later);
  }

  /** Returns the steps of a short cycle, or undefined if the graph is acyclic. */
  cycle(): readonly Reason[] | undefined {
    const edges = shortCycle({ nodes: this.nodes, from: this.from, to: this.to }, startsMax);
    return edges && this.reasons(edges);
  }

  private reasons(cycle: readonly number[]): Reason[] {
    // Rotate the cycle to start at a version, so that no step is split across its ends.
    const first = cycle.findIndex((_, index) => this.later[cycle.at(index - 1)!] !== NO_CALL);
    const rotated = [...cycle.slice(first), ...cycle.slice(0, first)];
    const reasons: Reason[] = [];
    let version = NO_VERSION;
    for (const edge of rotated) {
      if (version === NO_VERSION) version = this.from[edge]!;
      if (this.later[edge] === NO_CALL) continue;
      reasons.push({ version, earlier: this.earlier[edge]!, later: this.later[edge]! });
      version = NO_VERSION;
    }
    return reasons;
  }
}
