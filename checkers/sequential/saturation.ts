/**
 * Infers, from individual reads, ordering constraints that every legal order must satisfy, and finds cycles in them.
 */

import { lastUpTo } from '../binary-search.ts';
import { getOrInsert } from '../group-by.ts';
import { CRASHED } from '../models/calls.ts';
import { NO_VALUE, type Program } from './program.ts';
import { returnLine } from './schedule.ts';
import { producersOf } from './settle.ts';

/** Reasons why one op precedes another. This one is process order. */
export const IN_PROCESS = 0;
/** The edge is part of the input. */
export const FROM_INPUT = 1;
/** The second op observes a value that only the first writes. */
export const READS_FROM = 2;
/** The first op writes a different value before `via` observes the value that only the second writes. */
export const OVERWRITTEN_BEFORE = 3;
/** The first op observes the value that only `via` writes, and the second writes a different value after `via`. */
export const OVERWRITES_AFTER = 4;

export interface Step {
  readonly from: number;
  readonly to: number;
  readonly reason: number;
  /** The op that justifies the step, or -1 if there is none or it is the object's initial state. */
  readonly via: number;
}

export interface Saturation {
  /** Absent if no contradiction was found. */
  readonly contradiction?: Contradiction;
  /** The inferred `[before, after]` constraints, without those that other edges imply. */
  readonly edges: readonly (readonly [number, number])[];
}

/** A cycle of constraints, which proves that the program has no legal order. */
export interface Contradiction {
  /** Returns the ops involved in the proof, in ascending order. */
  core(): number[];
  /** Returns the steps of the cycle, each preceded by the steps that justify it. Intended for small cores. */
  cycle(): Step[];
}

/** The maximum number of entries in the table of vector clocks. Each takes 4 bytes. */
const tableMax = 1 << 26;

/** The number of rounds after which saturation stops with the edges found so far. */
const roundsMax = 200;

/**
 * Starts with process order and with an edge from the sole writer of a value to each op that observes it. Then applies
 * two rules until it reaches a fixed point. If `r` observes a value that only `w` writes, and `v` writes a different
 * value to the same object:
 * - `v` before `r` implies `v` before `w`;
 * - `w` before `v` implies `r` before `v`.
 *
 * Both rules hold in every legal order, so a cycle proves that there is none. The absence of a cycle proves nothing
 * because the problem is NP-complete (Gibbons and Korach 1997), although such programs usually have a legal order. The
 * rules come from TSOtool (Hangal et al. 2004) and gradual consistency checking (Zennou et al. 2019).
 *
 * `inRealTime` adds the assumption that a write takes effect after every op that returned before its invocation. A
 * contradiction then proves nothing, but the edges help to find an order.
 *
 * Each op's predecessors are stored as a vector clock, so a round costs O(ops × chains). A few rounds usually suffice.
 * Returns undefined if the table would be too large.
 */
export function saturate(program: Program, inRealTime = false): Saturation | undefined {
  const opCount = program.chains.reduce((sum, chain) => sum + chain.length, 0);
  if (opCount * program.chains.length > tableMax) return undefined;
  return new ConstraintGraph(program, inRealTime ? barriersOf(program) : []).saturate();
}

/**
 * Returns the history index of each write invocation that directly follows a return. These are the real-time barriers
 * between returned ops and later writes.
 */
function barriersOf(program: Program): number[] {
  const { chains, writes, line } = program;
  const endpoints: number[] = [];
  for (const chain of chains) {
    for (const op of chain) {
      if (writes[op] !== NO_VALUE) endpoints.push(2 * line[op]!);
      const returned = returnLine(program, op);
      if (returned >= 0) endpoints.push(2 * returned + 1);
    }
  }
  endpoints.sort((a, b) => a - b);
  const isReturn = (endpoint: number | undefined): boolean => endpoint !== undefined && endpoint % 2 === 1;
  return endpoints
    .filter((endpoint, index) => !isReturn(endpoint) && isReturn(endpoints[index - 1]))
    .map((endpoint) => endpoint / 2);
}

/** The ops in one chain that modify one object, in ascending order. */
interface ChainWriters {
  readonly chain: number;
  readonly nodes: number[];
}

/** The constraint graph. Its nodes are ops, numbered chain by chain. */
class ConstraintGraph {
  private readonly program: Program;
  private readonly nodes: number;
  private readonly chainCount: number;
  private readonly opOf: Int32Array;
  private readonly chainOf: Int32Array;
  private readonly firstOf: Int32Array;

  // Edges between chains. Each node has a linked list of incoming edges and one of outgoing edges.
  private from: number[] = [];
  private to: number[] = [];
  private reason: number[] = [];
  private via: number[] = [];
  private readonly firstIn: Int32Array;
  private readonly firstOut: Int32Array;
  private nextIn: number[] = [];
  private nextOut: number[] = [];

  /** The vector clocks, one row per node: the number of nodes in each chain that precede it. */
  private readonly clocks: Int32Array;
  private readonly order: Int32Array;
  private readonly isChanged: Uint8Array;
  private readonly hasNewEdge: Uint8Array;

  /**
   * The sole writer of the value that each node observes. INITIAL_STATE for the initial value, and NO_SOURCE if there is no
   * writer or more than one.
   */
  private readonly source: Int32Array;
  /**
   * For each sole writer, the last node in each chain that observes its value. `initialObservers` holds the same for each
   * object's initial value.
   */
  private readonly observers = new Map<number, number[]>();
  private readonly initialObservers = new Map<number, number[]>();
  private readonly writers: ChainWriters[][];

  constructor(program: Program, barriers: readonly number[]) {
    const { objects, object, writes } = program;
    const chains = [...program.chains, ...(barriers.length === 0 ? [] : [barriers.map(() => BARRIER)])];
    const nodes = chains.reduce((sum, chain) => sum + chain.length, 0);
    this.program = program;
    this.nodes = nodes;
    this.chainCount = chains.length;
    this.opOf = new Int32Array(nodes);
    this.chainOf = new Int32Array(nodes);
    this.firstOf = new Int32Array(chains.length + 1);
    this.firstIn = new Int32Array(nodes).fill(-1);
    this.firstOut = new Int32Array(nodes).fill(-1);
    this.clocks = new Int32Array(nodes * chains.length);
    this.order = new Int32Array(nodes);
    this.isChanged = new Uint8Array(nodes);
    this.hasNewEdge = new Uint8Array(nodes).fill(1);
    this.source = new Int32Array(nodes).fill(NO_SOURCE);
    this.writers = objects.map(() => []);
    const nodeOf = new Int32Array(program.length).fill(-1);
    let node = 0;
    chains.forEach((chain, index) => {
      this.firstOf[index] = node;
      for (const op of chain) {
        this.opOf[node] = op;
        this.chainOf[node] = index;
        if (op !== BARRIER) nodeOf[op] = node;
        if (op !== BARRIER && writes[op] !== NO_VALUE) {
          const lists = this.writers[object[op]!]!;
          if (lists.at(-1)?.chain !== index) lists.push({ chain: index, nodes: [] });
          lists.at(-1)!.nodes.push(node);
        }
        node++;
      }
    });
    this.firstOf[chains.length] = node;
    for (const [first, second] of program.edges) this.add(nodeOf[first]!, nodeOf[second]!, FROM_INPUT, -1);
    this.addBarriers(barriers);
    this.addSources();
  }

  /** Orders each barrier after the ops that returned before it, and before the writes invoked after it. */
  private addBarriers(barriers: readonly number[]): void {
    const { writes, line, objects, object, call } = this.program;
    const opCount = this.nodes - barriers.length;
    for (let node = 0; node < opCount && barriers.length > 0; node++) {
      const op = this.opOf[node]!;
      const { calls } = objects[object[op]!]!;
      if (writes[op] !== NO_VALUE) {
        const barrierIndex = lastUpTo(barriers, line[op]!);
        if (barrierIndex >= 0) this.add(opCount + barrierIndex, node, FROM_INPUT, -1);
      }
      if (calls.fate[call[op]!] === CRASHED) continue;
      const barrier = lastUpTo(barriers, calls.completion[call[op]!]!) + 1;
      if (barrier < barriers.length) this.add(node, opCount + barrier, FROM_INPUT, -1);
    }
  }

  private addSources(): void {
    const { objects, object, expects, writes, values } = this.program;
    const producers = producersOf(this.program);
    const producer = new Int32Array(values).fill(NO_SOURCE);
    for (const { initial } of objects) if (initial !== NO_VALUE) producer[initial] = INITIAL_STATE;
    for (let node = 0; node < this.nodes; node++) {
      const op = this.opOf[node]!;
      if (op !== BARRIER && writes[op] !== NO_VALUE) producer[writes[op]!] = node;
    }
    for (let node = 0; node < this.nodes; node++) {
      const op = this.opOf[node]!;
      if (op === BARRIER || expects[op] === NO_VALUE || producers[expects[op]!] !== 1) continue;
      const source = producer[expects[op]!]!;
      this.source[node] = source;
      if (source === NO_SOURCE) continue;
      const observers =
        source === INITIAL_STATE ? listOf(this.initialObservers, object[op]!) : listOf(this.observers, source);
      const last = observers.at(-1);
      if (last !== undefined && this.chainOf[last] === this.chainOf[node]) observers.pop();
      observers.push(node);
      if (source >= 0) this.add(source, node, READS_FROM, -1);
    }
  }

  saturate(): Saturation {
    for (let round = 0; round < roundsMax; round++) {
      const sorted = this.sort();
      if (sorted < this.nodes) return { contradiction: this.contradiction(sorted), edges: [] };
      this.propagateClocks();
      const edges = this.from.length;
      for (let index = 0; index < this.nodes; index++) {
        const node = this.order[index]!;
        if (this.isChanged[node] === 0) continue;
        this.applyReadRule(node);
        this.applyWriteRule(node);
      }
      if (this.from.length === edges) break;
    }
    return { edges: this.edges() };
  }

  private contradiction(sorted: number): Contradiction {
    return {
      core: () => this.core(this.cycle(sorted)).sort((a, b) => a - b),
      cycle: () => this.steps(this.cycle(sorted)),
    };
  }

  /** Applies "`v` before `r` implies `v` before `w`" with `node` as `r`. */
  private applyReadRule(node: number): void {
    const source = this.source[node]!;
    if (source < 0) return;
    const object = this.program.object[this.opOf[node]!]!;
    for (const { chain, nodes } of this.writers[object]!) {
      const writer = lastBelow(nodes, this.firstOf[chain]! + this.countBefore(node, chain));
      if (writer >= 0 && writer !== source && !this.isBefore(writer, source)) {
        this.add(writer, source, OVERWRITTEN_BEFORE, node);
      }
    }
  }

  /**
   * Applies "`w` before `v` implies `r` before `v`" with `node` as `v`. Only the last `w` in each chain matters,
   * because it implies the edges for the earlier ones.
   */
  private applyWriteRule(node: number): void {
    const op = this.opOf[node]!;
    if (op === BARRIER || this.program.writes[op] === NO_VALUE) return;
    const object = this.program.object[op]!;
    const orderBefore = (observers: readonly number[] | undefined, via: number): void => {
      for (const observer of observers ?? []) {
        if (observer !== node && !this.isBefore(observer, node)) this.add(observer, node, OVERWRITES_AFTER, via);
      }
    };
    let isFirst = true;
    for (const { chain, nodes } of this.writers[object]!) {
      const writer = lastBelow(nodes, this.firstOf[chain]! + this.countBefore(node, chain));
      if (writer < 0) continue;
      isFirst = false;
      orderBefore(this.observers.get(writer), writer);
    }
    if (isFirst) orderBefore(this.initialObservers.get(object), -1);
  }

  private countBefore(node: number, chain: number): number {
    return this.clocks[node * this.chainCount + chain]!;
  }

  private isBefore(first: number, second: number): boolean {
    const chain = this.chainOf[first]!;
    return this.countBefore(second, chain) > first - this.firstOf[chain]!;
  }

  private add(from: number, to: number, reason: number, via: number): void {
    const edge = this.from.length;
    this.from.push(from);
    this.to.push(to);
    this.reason.push(reason);
    this.via.push(via);
    this.nextIn.push(this.firstIn[to]!);
    this.nextOut.push(this.firstOut[from]!);
    this.firstIn[to] = edge;
    this.firstOut[from] = edge;
    this.hasNewEdge[to] = 1;
  }

  /** Returns the previous node in the chain, or -1. */
  private previous(node: number): number {
    return node > this.firstOf[this.chainOf[node]!]! ? node - 1 : -1;
  }

  /** Returns the next node in the chain, or -1. */
  private next(node: number): number {
    return node + 1 < this.firstOf[this.chainOf[node]! + 1]! ? node + 1 : -1;
  }

  /** Sorts topologically into `order` (Kahn 1962) and returns the count. Unsorted nodes are on or after a cycle. */
  private sort(): number {
    const inDegree = new Int32Array(this.nodes);
    for (const to of this.to) inDegree[to]!++;
    let sorted = 0;
    for (let node = 0; node < this.nodes; node++) {
      if (this.previous(node) >= 0) inDegree[node]!++;
      if (inDegree[node] === 0) this.order[sorted++] = node;
    }
    const release = (node: number): void => {
      if (--inDegree[node]! === 0) this.order[sorted++] = node;
    };
    for (let index = 0; index < sorted; index++) {
      const node = this.order[index]!;
      const next = this.next(node);
      if (next >= 0) release(next);
      for (let edge = this.firstOut[node]!; edge >= 0; edge = this.nextOut[edge]!) release(this.to[edge]!);
    }
    return sorted;
  }

  /** Propagates the vector clocks and flags the nodes whose clock changed. */
  private propagateClocks(): void {
    this.isChanged.fill(0);
    for (let index = 0; index < this.nodes; index++) {
      const node = this.order[index]!;
      const hasNewEdge = this.hasNewEdge[node] === 1;
      this.hasNewEdge[node] = 0;
      let isChanged = hasNewEdge && this.previous(node) < 0 ? 1 : 0;
      const previous = this.previous(node);
      if (previous >= 0 && (hasNewEdge || this.isChanged[previous] === 1)) isChanged |= this.mergeClock(node, previous);
      for (let edge = this.firstIn[node]!; edge >= 0; edge = this.nextIn[edge]!) {
        const from = this.from[edge]!;
        if (hasNewEdge || this.isChanged[from] === 1) isChanged |= this.mergeClock(node, from);
      }
      this.isChanged[node] = isChanged;
    }
  }

  /** Merges `from` and its predecessors into the clock of `node`. Returns 1 if the clock changed. */
  private mergeClock(node: number, from: number): number {
    const { clocks, chainCount } = this;
    const target = node * chainCount;
    const origin = from * chainCount;
    let changed = 0;
    for (let chain = 0; chain < chainCount; chain++) {
      const count = clocks[origin + chain]!;
      if (count <= clocks[target + chain]!) continue;
      clocks[target + chain] = count;
      changed = 1;
    }
    const chain = this.chainOf[from]!;
    const ownCount = from - this.firstOf[chain]! + 1;
    if (ownCount > clocks[target + chain]!) {
      clocks[target + chain] = ownCount;
      changed = 1;
    }
    return changed;
  }

  /** Returns the inferred edges that no other edges imply. */
  private edges(): (readonly [number, number])[] {
    const edges: (readonly [number, number])[] = [];
    for (let edge = 0; edge < this.from.length; edge++) {
      const [from, to] = [this.from[edge]!, this.to[edge]!];
      if (this.reason[edge] !== FROM_INPUT && !this.isImplied(from, to)) edges.push([this.opOf[from]!, this.opOf[to]!]);
    }
    return edges;
  }

  private isImplied(from: number, to: number): boolean {
    const previous = this.previous(to);
    if (previous >= 0 && (previous === from || this.isBefore(from, previous))) return true;
    for (let edge = this.firstIn[to]!; edge >= 0; edge = this.nextIn[edge]!) {
      const other = this.from[edge]!;
      if (other !== from && this.isBefore(from, other)) return true;
    }
    return false;
  }

  private core(cycle: readonly number[]): number[] {
    const nodes = new Set<number>();
    const justified = new Set<number>();
    const worklist: (readonly number[])[] = [cycle];
    for (let path = worklist.pop(); path !== undefined; path = worklist.pop()) {
      for (const { from, to, edge } of this.merged(path)) {
        nodes.add(from).add(to);
        if (edge < 0 || justified.has(edge)) continue;
        justified.add(edge);
        if (this.via[edge]! >= 0) nodes.add(this.via[edge]!);
        worklist.push(this.reasons(edge));
      }
    }
    return Array.from(nodes, (node) => this.opOf[node]!);
  }

  /** Samples cycles among the unsorted nodes and returns the one whose proof involves the fewest ops. */
  private cycle(sorted: number): number[] {
    const isUnsorted = new Uint8Array(this.nodes).fill(1);
    for (let index = 0; index < sorted; index++) isUnsorted[this.order[index]!] = 0;
    const starts = new Set([this.onCycle(isUnsorted)]);
    const count = Math.max(startsMin, Math.min(startsMax, Math.floor(startsCost / (this.nodes - sorted))));
    for (let edge = this.from.length - 1; edge >= 0 && starts.size < count; edge--) {
      if (this.reason[edge]! >= OVERWRITTEN_BEFORE && isUnsorted[this.to[edge]!] === 1) starts.add(this.to[edge]!);
    }
    let best: number[] = [];
    let bestSize = Number.POSITIVE_INFINITY;
    for (const start of starts) {
      const cycle = this.path(start, start, this.from.length, (node) => isUnsorted[node] === 1);
      if (cycle === undefined) continue;
      const size = this.core(cycle).length;
      if (size < bestSize) [best, bestSize] = [cycle, size];
    }
    return best;
  }

  /** Returns a node on a cycle. Every unsorted node has an unsorted predecessor, so walking backward must loop. */
  private onCycle(isUnsorted: Uint8Array): number {
    const seen = new Set<number>();
    let node = isUnsorted.indexOf(1);
    while (!seen.has(node)) {
      seen.add(node);
      node = this.unsortedPredecessor(node, isUnsorted);
    }
    return node;
  }

  private unsortedPredecessor(node: number, isUnsorted: Uint8Array): number {
    const previous = this.previous(node);
    if (previous >= 0 && isUnsorted[previous] === 1) return previous;
    let edge = this.firstIn[node]!;
    while (isUnsorted[this.from[edge]!] === 0) edge = this.nextIn[edge]!;
    return this.from[edge]!;
  }

  /**
   * Returns the non-empty path from `from` to `to` that is cheapest to explain, or undefined if there is none. Uses
   * only allowed nodes and edges added before `limit`. A step along a chain to node `n` is encoded as `-1 - n`.
   */
  private path(from: number, to: number, limit: number, isAllowed: (node: number) => boolean): number[] | undefined {
    // Search backward with a bucket queue (Dial 1969).
    const stepTo = new Map<number, number>();
    const costOf = new Map<number, number>();
    const byCost: number[][] = [[]];
    const relax = (node: number, step: number, cost: number): void => {
      if (!isAllowed(node) || (costOf.get(node) ?? Number.POSITIVE_INFINITY) <= cost) return;
      costOf.set(node, cost);
      stepTo.set(node, step);
      while (byCost.length <= cost) byCost.push([]);
      byCost[cost]!.push(node);
    };
    const expand = (node: number, cost: number): void => {
      for (let edge = this.firstIn[node]!; edge >= 0; edge = this.nextIn[edge]!) {
        if (edge < limit) relax(this.from[edge]!, edge, cost + costs[this.reason[edge]!]!);
      }
      const previous = this.previous(node);
      if (previous >= 0) relax(previous, -1 - node, cost);
    };
    expand(to, 0);
    for (let cost = 0; cost < byCost.length && costOf.get(from) !== cost; cost++) {
      const list = byCost[cost]!;
      for (let node = list.pop(); node !== undefined; node = list.pop()) {
        if (costOf.get(node) === cost && node !== from) expand(node, cost);
      }
    }
    if (!stepTo.has(from)) return undefined;
    const path: number[] = [];
    for (let node = from; path.length === 0 || node !== to; ) {
      const step = stepTo.get(node)!;
      path.push(step);
      node = step < 0 ? -1 - step : this.to[step]!;
    }
    return path;
  }

  /** Expands a path into steps. Consecutive steps along one chain are merged into a single step with edge -1. */
  private merged(path: readonly number[]): { from: number; to: number; edge: number }[] {
    const steps: { from: number; to: number; edge: number }[] = [];
    for (const step of path) {
      const last = steps.at(-1);
      if (step >= 0) steps.push({ from: this.from[step]!, to: this.to[step]!, edge: step });
      else if (last?.edge === -1) last.to = -1 - step;
      else steps.push({ from: -2 - step, to: -1 - step, edge: -1 });
    }
    return steps;
  }

  /** Returns the path from which `edge` was inferred, or an empty path if it needs no justification. */
  private reasons(edge: number): number[] {
    const [from, to, reason, via] = [this.from[edge]!, this.to[edge]!, this.reason[edge]!, this.via[edge]!];
    if (via < 0) return [];
    const [first, last] = reason === OVERWRITTEN_BEFORE ? [from, via] : [via, to];
    return this.path(first, last, edge, (node) => node === first || this.isBefore(first, node))!;
  }

  /** The steps of a path, each preceded by the steps that justify it unless those are already listed. */
  private steps(path: readonly number[]): Step[] {
    const steps: Step[] = [];
    const justified = new Set<number>();
    const pending = this.merged(path).reverse();
    while (pending.length > 0) {
      const { from, to, edge } = pending.at(-1)!;
      if (edge >= 0 && !justified.has(edge)) {
        justified.add(edge);
        for (const reason of this.merged(this.reasons(edge)).reverse()) pending.push(reason);
        continue;
      }
      pending.pop();
      const via = edge < 0 || this.via[edge]! < 0 ? -1 : this.opOf[this.via[edge]!]!;
      steps.push({
        from: this.opOf[from]!,
        to: this.opOf[to]!,
        reason: edge < 0 ? IN_PROCESS : this.reason[edge]!,
        via,
      });
    }
    return steps;
  }
}

/** The op id of a barrier node. */
const BARRIER = -1;

/** Sentinel node ids. */
const NO_SOURCE = -1;
const INITIAL_STATE = -2;

/** The cost of each kind of step, which reflects how much text it takes to explain. */
const costs = [0, 1, 1, 3, 3];

/** Limits on the number of start nodes for the cycle search. Larger graphs get fewer. */
const startsMin = 4;
const startsMax = 64;
const startsCost = 2_000_000;

const listOf = (lists: Map<number, number[]>, index: number): number[] => getOrInsert(lists, index, () => []);

/** Returns the largest element below `limit`, or -1. */
function lastBelow(ascending: readonly number[], limit: number): number {
  return ascending[lastUpTo(ascending, limit - 1)] ?? -1;
}
