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
export const GIVEN = 1;
/** The second op observes a value that only the first writes. */
export const READS_FROM = 2;
/** The first op writes a different value before `via` observes the value that only the second writes. */
export const OVERWRITTEN_BEFORE = 3;
/** The first op observes the value that only `via` writes, and the second writes a different value after `via`. */
export const OVERWRITES_AFTER = 4;

export interface Step {
  readonly from: number;
  readonly to: number;
  readonly why: number;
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
 * `inTime` adds the assumption that a write takes effect after every op that returned before its invocation. A
 * contradiction then proves nothing, but the edges help to find an order.
 *
 * Each op's predecessors are stored as a vector clock, so a round costs O(ops × chains). A few rounds usually suffice.
 * Returns undefined if the table would be too large.
 */
export function saturate(program: Program, inTime = false): Saturation | undefined {
  const ops = program.chains.reduce((sum, chain) => sum + chain.length, 0);
  if (ops * program.chains.length > tableMax) return undefined;
  return new ConstraintGraph(program, inTime ? barriersOf(program) : []).saturate();
}

/**
 * Returns the history index of each write invocation that directly follows a return. These are the real-time barriers
 * between returned ops and later writes.
 */
function barriersOf(program: Program): number[] {
  const { chains, leaves, line } = program;
  const ends: number[] = [];
  for (const chain of chains) {
    for (const op of chain) {
      if (leaves[op] !== NO_VALUE) ends.push(2 * line[op]!);
      const returned = returnLine(program, op);
      if (returned >= 0) ends.push(2 * returned + 1);
    }
  }
  ends.sort((a, b) => a - b);
  const isReturn = (end: number | undefined): boolean => end !== undefined && end % 2 === 1;
  return ends.filter((end, at) => !isReturn(end) && isReturn(ends[at - 1])).map((end) => end / 2);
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
  private readonly width: number;
  private readonly opOf: Int32Array;
  private readonly chainOf: Int32Array;
  private readonly firstOf: Int32Array;

  // Edges between chains. Each node has a linked list of incoming edges and one of outgoing edges.
  private from: number[] = [];
  private to: number[] = [];
  private why: number[] = [];
  private via: number[] = [];
  private readonly firstIn: Int32Array;
  private readonly firstOut: Int32Array;
  private nextIn: number[] = [];
  private nextOut: number[] = [];

  /** The vector clocks, one row per node: the number of nodes in each chain that precede it. */
  private readonly before: Int32Array;
  private readonly order: Int32Array;
  private readonly isChanged: Uint8Array;
  private readonly isTouched: Uint8Array;

  /**
   * The sole writer of the value that each node observes. BEGINNING for the initial value, and NOWHERE if there is no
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

  constructor(program: Program, moments: readonly number[]) {
    const { objects, object, leaves } = program;
    const chains = [...program.chains, ...(moments.length === 0 ? [] : [moments.map(() => BARRIER)])];
    const nodes = chains.reduce((sum, chain) => sum + chain.length, 0);
    this.program = program;
    this.nodes = nodes;
    this.width = chains.length;
    this.opOf = new Int32Array(nodes);
    this.chainOf = new Int32Array(nodes);
    this.firstOf = new Int32Array(chains.length + 1);
    this.firstIn = new Int32Array(nodes).fill(-1);
    this.firstOut = new Int32Array(nodes).fill(-1);
    this.before = new Int32Array(nodes * chains.length);
    this.order = new Int32Array(nodes);
    this.isChanged = new Uint8Array(nodes);
    this.isTouched = new Uint8Array(nodes).fill(1);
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
        if (op !== BARRIER && leaves[op] !== NO_VALUE) {
          const lists = this.writers[object[op]!]!;
          if (lists.at(-1)?.chain !== index) lists.push({ chain: index, nodes: [] });
          lists.at(-1)!.nodes.push(node);
        }
        node++;
      }
    });
    this.firstOf[chains.length] = node;
    for (const [first, second] of program.edges) this.add(nodeOf[first]!, nodeOf[second]!, GIVEN, -1);
    this.addBarriers(moments);
    this.addSources();
  }

  /** Orders each barrier after the ops that returned before it, and before the writes invoked after it. */
  private addBarriers(moments: readonly number[]): void {
    const { leaves, line, objects, object, call } = this.program;
    const ops = this.nodes - moments.length;
    for (let node = 0; node < ops && moments.length > 0; node++) {
      const op = this.opOf[node]!;
      const { calls } = objects[object[op]!]!;
      if (leaves[op] !== NO_VALUE) {
        const moment = lastUpTo(moments, line[op]!);
        if (moment >= 0) this.add(ops + moment, node, GIVEN, -1);
      }
      if (calls.fate[call[op]!] === CRASHED) continue;
      const moment = lastUpTo(moments, calls.completion[call[op]!]!) + 1;
      if (moment < moments.length) this.add(node, ops + moment, GIVEN, -1);
    }
  }

  private addSources(): void {
    const { objects, object, expects, leaves, values } = this.program;
    const producers = producersOf(this.program);
    const producer = new Int32Array(values).fill(NO_SOURCE);
    for (const { initial } of objects) if (initial !== NO_VALUE) producer[initial] = INITIAL_STATE;
    for (let node = 0; node < this.nodes; node++) {
      const op = this.opOf[node]!;
      if (op !== BARRIER && leaves[op] !== NO_VALUE) producer[leaves[op]!] = node;
    }
    for (let node = 0; node < this.nodes; node++) {
      const op = this.opOf[node]!;
      if (op === BARRIER || expects[op] === NO_VALUE || producers[expects[op]!] !== 1) continue;
      const source = producer[expects[op]!]!;
      this.source[node] = source;
      if (source === NO_SOURCE) continue;
      const lookers =
        source === INITIAL_STATE ? listOf(this.initialObservers, object[op]!) : listOf(this.observers, source);
      const last = lookers.at(-1);
      if (last !== undefined && this.chainOf[last] === this.chainOf[node]) lookers.pop();
      lookers.push(node);
      if (source >= 0) this.add(source, node, READS_FROM, -1);
    }
  }

  saturate(): Saturation {
    for (let round = 0; round < roundsMax; round++) {
      const sorted = this.sort();
      if (sorted < this.nodes) return { contradiction: this.contradiction(sorted), edges: [] };
      this.propagateClocks();
      const edges = this.from.length;
      for (let at = 0; at < this.nodes; at++) {
        const node = this.order[at]!;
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
      const changer = lastBelow(nodes, this.firstOf[chain]! + this.countBefore(node, chain));
      if (changer >= 0 && changer !== source && !this.isBefore(changer, source)) {
        this.add(changer, source, OVERWRITTEN_BEFORE, node);
      }
    }
  }

  /**
   * Applies "`w` before `v` implies `r` before `v`" with `node` as `v`. Only the last `w` in each chain matters,
   * because it implies the edges for the earlier ones.
   */
  private applyWriteRule(node: number): void {
    const op = this.opOf[node]!;
    if (op === BARRIER || this.program.leaves[op] === NO_VALUE) return;
    const object = this.program.object[op]!;
    const hold = (lookers: readonly number[] | undefined, via: number): void => {
      for (const looker of lookers ?? []) {
        if (looker !== node && !this.isBefore(looker, node)) this.add(looker, node, OVERWRITES_AFTER, via);
      }
    };
    let isFirst = true;
    for (const { chain, nodes } of this.writers[object]!) {
      const changer = lastBelow(nodes, this.firstOf[chain]! + this.countBefore(node, chain));
      if (changer < 0) continue;
      isFirst = false;
      hold(this.observers.get(changer), changer);
    }
    if (isFirst) hold(this.initialObservers.get(object), -1);
  }

  private countBefore(node: number, chain: number): number {
    return this.before[node * this.width + chain]!;
  }

  private isBefore(first: number, second: number): boolean {
    const chain = this.chainOf[first]!;
    return this.countBefore(second, chain) > first - this.firstOf[chain]!;
  }

  private add(from: number, to: number, why: number, via: number): void {
    const edge = this.from.length;
    this.from.push(from);
    this.to.push(to);
    this.why.push(why);
    this.via.push(via);
    this.nextIn.push(this.firstIn[to]!);
    this.nextOut.push(this.firstOut[from]!);
    this.firstIn[to] = edge;
    this.firstOut[from] = edge;
    this.isTouched[to] = 1;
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
    const waiting = new Int32Array(this.nodes);
    for (const to of this.to) waiting[to]!++;
    let sorted = 0;
    for (let node = 0; node < this.nodes; node++) {
      if (this.previous(node) >= 0) waiting[node]!++;
      if (waiting[node] === 0) this.order[sorted++] = node;
    }
    const free = (node: number): void => {
      if (--waiting[node]! === 0) this.order[sorted++] = node;
    };
    for (let at = 0; at < sorted; at++) {
      const node = this.order[at]!;
      const next = this.next(node);
      if (next >= 0) free(next);
      for (let edge = this.firstOut[node]!; edge >= 0; edge = this.nextOut[edge]!) free(this.to[edge]!);
    }
    return sorted;
  }

  /** Propagates the vector clocks and flags the nodes whose clock changed. */
  private propagateClocks(): void {
    this.isChanged.fill(0);
    for (let at = 0; at < this.nodes; at++) {
      const node = this.order[at]!;
      const isTouched = this.isTouched[node] === 1;
      this.isTouched[node] = 0;
      let isChanged = isTouched && this.previous(node) < 0 ? 1 : 0;
      const previous = this.previous(node);
      if (previous >= 0 && (isTouched || this.isChanged[previous] === 1)) isChanged |= this.mergeClock(node, previous);
      for (let edge = this.firstIn[node]!; edge >= 0; edge = this.nextIn[edge]!) {
        const from = this.from[edge]!;
        if (isTouched || this.isChanged[from] === 1) isChanged |= this.mergeClock(node, from);
      }
      this.isChanged[node] = isChanged;
    }
  }

  /** Merges `from` and its predecessors into the clock of `node`. Returns 1 if the clock changed. */
  private mergeClock(node: number, from: number): number {
    const { before, width } = this;
    const target = node * width;
    const origin = from * width;
    let isNews = 0;
    for (let chain = 0; chain < width; chain++) {
      const count = before[origin + chain]!;
      if (count <= before[target + chain]!) continue;
      before[target + chain] = count;
      isNews = 1;
    }
    const chain = this.chainOf[from]!;
    const own = from - this.firstOf[chain]! + 1;
    if (own > before[target + chain]!) {
      before[target + chain] = own;
      isNews = 1;
    }
    return isNews;
  }

  /** Returns the inferred edges that no other edges imply. */
  private edges(): (readonly [number, number])[] {
    const edges: (readonly [number, number])[] = [];
    for (let edge = 0; edge < this.from.length; edge++) {
      const [from, to] = [this.from[edge]!, this.to[edge]!];
      if (this.why[edge] !== GIVEN && !this.isImplied(from, to)) edges.push([this.opOf[from]!, this.opOf[to]!]);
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
    const open: (readonly number[])[] = [cycle];
    for (let path = open.pop(); path !== undefined; path = open.pop()) {
      for (const { from, to, edge } of this.merged(path)) {
        nodes.add(from).add(to);
        if (edge < 0 || justified.has(edge)) continue;
        justified.add(edge);
        if (this.via[edge]! >= 0) nodes.add(this.via[edge]!);
        open.push(this.reasons(edge));
      }
    }
    return Array.from(nodes, (node) => this.opOf[node]!);
  }

  /** Samples cycles among the unsorted nodes and returns the one whose proof involves the fewest ops. */
  private cycle(sorted: number): number[] {
    const isLeft = new Uint8Array(this.nodes).fill(1);
    for (let at = 0; at < sorted; at++) isLeft[this.order[at]!] = 0;
    const starts = new Set([this.onCycle(isLeft)]);
    const count = Math.max(startsMin, Math.min(startsMax, Math.floor(startsCost / (this.nodes - sorted))));
    for (let edge = this.from.length - 1; edge >= 0 && starts.size < count; edge--) {
      if (this.why[edge]! >= OVERWRITTEN_BEFORE && isLeft[this.to[edge]!] === 1) starts.add(this.to[edge]!);
    }
    let best: number[] = [];
    let bestSize = Number.POSITIVE_INFINITY;
    for (const start of starts) {
      const cycle = this.path(start, start, this.from.length, (node) => isLeft[node] === 1);
      if (cycle === undefined) continue;
      const size = this.core(cycle).length;
      if (size < bestSize) [best, bestSize] = [cycle, size];
    }
    return best;
  }

  /** Returns a node on a cycle. Every unsorted node has an unsorted predecessor, so walking backward must loop. */
  private onCycle(isLeft: Uint8Array): number {
    const seen = new Set<number>();
    let node = isLeft.indexOf(1);
    while (!seen.has(node)) {
      seen.add(node);
      node = this.leftBefore(node, isLeft);
    }
    return node;
  }

  private leftBefore(node: number, isLeft: Uint8Array): number {
    const previous = this.previous(node);
    if (previous >= 0 && isLeft[previous] === 1) return previous;
    let edge = this.firstIn[node]!;
    while (isLeft[this.from[edge]!] === 0) edge = this.nextIn[edge]!;
    return this.from[edge]!;
  }

  /**
   * Returns the non-empty path from `from` to `to` that is cheapest to explain, or undefined if there is none. Uses
   * only allowed nodes and edges added before `limit`. A step along a chain to node `n` is encoded as `-1 - n`.
   */
  private path(from: number, to: number, limit: number, isAllowed: (node: number) => boolean): number[] | undefined {
    // Search backward with a bucket queue (Dial 1969).
    const cameBy = new Map<number, number>();
    const costOf = new Map<number, number>();
    const byCost: number[][] = [[]];
    const reach = (node: number, by: number, cost: number): void => {
      if (!isAllowed(node) || (costOf.get(node) ?? Number.POSITIVE_INFINITY) <= cost) return;
      costOf.set(node, cost);
      cameBy.set(node, by);
      while (byCost.length <= cost) byCost.push([]);
      byCost[cost]!.push(node);
    };
    const expand = (node: number, cost: number): void => {
      for (let edge = this.firstIn[node]!; edge >= 0; edge = this.nextIn[edge]!) {
        if (edge < limit) reach(this.from[edge]!, edge, cost + costs[this.why[edge]!]!);
      }
      const previous = this.previous(node);
      if (previous >= 0) reach(previous, -1 - node, cost);
    };
    expand(to, 0);
    for (let cost = 0; cost < byCost.length && costOf.get(from) !== cost; cost++) {
      const list = byCost[cost]!;
      for (let node = list.pop(); node !== undefined; node = list.pop()) {
        if (costOf.get(node) === cost && node !== from) expand(node, cost);
      }
    }
    if (!cameBy.has(from)) return undefined;
    const path: number[] = [];
    for (let node = from; path.length === 0 || node !== to; ) {
      const by = cameBy.get(node)!;
      path.push(by);
      node = by < 0 ? -1 - by : this.to[by]!;
    }
    return path;
  }

  /** Expands a path into steps. Consecutive steps along one chain are merged into a single step with edge -1. */
  private merged(path: readonly number[]): { from: number; to: number; edge: number }[] {
    const steps: { from: number; to: number; edge: number }[] = [];
    for (const by of path) {
      const last = steps.at(-1);
      if (by >= 0) steps.push({ from: this.from[by]!, to: this.to[by]!, edge: by });
      else if (last?.edge === -1) last.to = -1 - by;
      else steps.push({ from: -2 - by, to: -1 - by, edge: -1 });
    }
    return steps;
  }

  /** Returns the path from which `edge` was inferred, or an empty path if it needs no justification. */
  private reasons(edge: number): number[] {
    const [from, to, why, via] = [this.from[edge]!, this.to[edge]!, this.why[edge]!, this.via[edge]!];
    if (via < 0) return [];
    const [first, last] = why === OVERWRITTEN_BEFORE ? [from, via] : [via, to];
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
      steps.push({ from: this.opOf[from]!, to: this.opOf[to]!, why: edge < 0 ? IN_PROCESS : this.why[edge]!, via });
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
