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
  return saturateGraph(program, inRealTime ? barriersOf(program) : []);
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

/** Builds the constraint graph and saturates it. Its nodes are ops, numbered chain by chain. */
function saturateGraph(program: Program, barriers: readonly number[]): Saturation {
  const { objects, object, writes, line, call, expects, values } = program;

  // Edges between chains. Each node has a linked list of incoming edges and one of outgoing edges.
  const edgeFrom: number[] = [];
  const edgeTo: number[] = [];
  const edgeReason: number[] = [];
  const edgeVia: number[] = [];
  const nextIn: number[] = [];
  const nextOut: number[] = [];
  /**
   * For each sole writer, the last node in each chain that observes its value. `initialObservers` holds the same for each
   * object's initial value.
   */
  const observersOf = new Map<number, number[]>();
  const initialObservers = new Map<number, number[]>();
  const chains = [...program.chains, ...(barriers.length === 0 ? [] : [barriers.map(() => BARRIER)])];
  const nodes = chains.reduce((sum, chain) => sum + chain.length, 0);
  const chainCount = chains.length;
  const opOf = new Int32Array(nodes);
  const chainOf = new Int32Array(nodes);
  const firstOf = new Int32Array(chains.length + 1);
  const firstIn = new Int32Array(nodes).fill(-1);
  const firstOut = new Int32Array(nodes).fill(-1);
  /** The vector clocks, one row per node: the number of nodes in each chain that precede it. */
  const clocks = new Int32Array(nodes * chains.length);
  const order = new Int32Array(nodes);
  const changedFlags = new Uint8Array(nodes);
  const newEdgeFlags = new Uint8Array(nodes).fill(1);
  /**
   * The sole writer of the value that each node observes. INITIAL_STATE for the initial value, and NO_SOURCE if there is no
   * writer or more than one.
   */
  const sourceOf = new Int32Array(nodes).fill(NO_SOURCE);
  const writers: ChainWriters[][] = objects.map(() => []);
  const nodeOf = new Int32Array(program.length).fill(-1);
  let node = 0;
  chains.forEach((chain, index) => {
    firstOf[index] = node;
    for (const op of chain) {
      opOf[node] = op;
      chainOf[node] = index;
      if (op !== BARRIER) nodeOf[op] = node;
      if (op !== BARRIER && writes[op] !== NO_VALUE) {
        const lists = writers[object[op]!]!;
        if (lists.at(-1)?.chain !== index) lists.push({ chain: index, nodes: [] });
        lists.at(-1)!.nodes.push(node);
      }
      node++;
    }
  });
  firstOf[chains.length] = node;
  for (const [first, second] of program.edges) add(nodeOf[first]!, nodeOf[second]!, FROM_INPUT, -1);
  addBarriers(barriers);
  addSources();

  for (let round = 0; round < roundsMax; round++) {
    const sorted = sort();
    if (sorted < nodes) return { contradiction: contradiction(sorted), edges: [] };
    propagateClocks();
    const edges = edgeFrom.length;
    for (let index = 0; index < nodes; index++) {
      const node = order[index]!;
      if (changedFlags[node] === 0) continue;
      applyReadRule(node);
      applyWriteRule(node);
    }
    if (edgeFrom.length === edges) break;
  }
  return { edges: edges() };

  /** Orders each barrier after the ops that returned before it, and before the writes invoked after it. */
  function addBarriers(barriers: readonly number[]): void {
    const opCount = nodes - barriers.length;
    for (let node = 0; node < opCount && barriers.length > 0; node++) {
      const op = opOf[node]!;
      const { calls } = objects[object[op]!]!;
      if (writes[op] !== NO_VALUE) {
        const barrierIndex = lastUpTo(barriers, line[op]!);
        if (barrierIndex >= 0) add(opCount + barrierIndex, node, FROM_INPUT, -1);
      }
      if (calls.fate[call[op]!] === CRASHED) continue;
      const barrier = lastUpTo(barriers, calls.completion[call[op]!]!) + 1;
      if (barrier < barriers.length) add(node, opCount + barrier, FROM_INPUT, -1);
    }
  }

  function addSources(): void {
    const producers = producersOf(program);
    const producer = new Int32Array(values).fill(NO_SOURCE);
    for (const { initial } of objects) if (initial !== NO_VALUE) producer[initial] = INITIAL_STATE;
    for (let node = 0; node < nodes; node++) {
      const op = opOf[node]!;
      if (op !== BARRIER && writes[op] !== NO_VALUE) producer[writes[op]!] = node;
    }
    for (let node = 0; node < nodes; node++) {
      const op = opOf[node]!;
      if (op === BARRIER || expects[op] === NO_VALUE || producers[expects[op]!] !== 1) continue;
      const source = producer[expects[op]!]!;
      sourceOf[node] = source;
      if (source === NO_SOURCE) continue;
      const observers = source === INITIAL_STATE ? listOf(initialObservers, object[op]!) : listOf(observersOf, source);
      const last = observers.at(-1);
      if (last !== undefined && chainOf[last] === chainOf[node]) observers.pop();
      observers.push(node);
      if (source >= 0) add(source, node, READS_FROM, -1);
    }
  }

  function contradiction(sorted: number): Contradiction {
    return {
      core: () => core(cycle(sorted)).sort((a, b) => a - b),
      cycle: () => steps(cycle(sorted)),
    };
  }

  /** Applies "`v` before `r` implies `v` before `w`" with `node` as `r`. */
  function applyReadRule(node: number): void {
    const source = sourceOf[node]!;
    if (source < 0) return;
    const object = program.object[opOf[node]!]!;
    for (const { chain, nodes } of writers[object]!) {
      const writer = lastBelow(nodes, firstOf[chain]! + countBefore(node, chain));
      if (writer >= 0 && writer !== source && !isBefore(writer, source)) {
        add(writer, source, OVERWRITTEN_BEFORE, node);
      }
    }
  }

  /**
   * Applies "`w` before `v` implies `r` before `v`" with `node` as `v`. Only the last `w` in each chain matters,
   * because it implies the edges for the earlier ones.
   */
  function applyWriteRule(node: number): void {
    const op = opOf[node]!;
    if (op === BARRIER || program.writes[op] === NO_VALUE) return;
    const object = program.object[op]!;
    const orderBefore = (observers: readonly number[] | undefined, via: number): void => {
      for (const observer of observers ?? []) {
        if (observer !== node && !isBefore(observer, node)) add(observer, node, OVERWRITES_AFTER, via);
      }
    };
    let isFirst = true;
    for (const { chain, nodes } of writers[object]!) {
      const writer = lastBelow(nodes, firstOf[chain]! + countBefore(node, chain));
      if (writer < 0) continue;
      isFirst = false;
      orderBefore(observersOf.get(writer), writer);
    }
    if (isFirst) orderBefore(initialObservers.get(object), -1);
  }

  function countBefore(node: number, chain: number): number {
    return clocks[node * chainCount + chain]!;
  }

  function isBefore(first: number, second: number): boolean {
    const chain = chainOf[first]!;
    return countBefore(second, chain) > first - firstOf[chain]!;
  }

  function add(from: number, to: number, reason: number, via: number): void {
    const edge = edgeFrom.length;
    edgeFrom.push(from);
    edgeTo.push(to);
    edgeReason.push(reason);
    edgeVia.push(via);
    nextIn.push(firstIn[to]!);
    nextOut.push(firstOut[from]!);
    firstIn[to] = edge;
    firstOut[from] = edge;
    newEdgeFlags[to] = 1;
  }

  /** Returns the previous node in the chain, or -1. */
  function previousInChain(node: number): number {
    return node > firstOf[chainOf[node]!]! ? node - 1 : -1;
  }

  /** Returns the next node in the chain, or -1. */
  function nextInChain(node: number): number {
    return node + 1 < firstOf[chainOf[node]! + 1]! ? node + 1 : -1;
  }

  /** Sorts topologically into `order` (Kahn 1962) and returns the count. Unsorted nodes are on or after a cycle. */
  function sort(): number {
    const inDegree = new Int32Array(nodes);
    for (const to of edgeTo) inDegree[to]!++;
    let sorted = 0;
    for (let node = 0; node < nodes; node++) {
      if (previousInChain(node) >= 0) inDegree[node]!++;
      if (inDegree[node] === 0) order[sorted++] = node;
    }
    const release = (node: number): void => {
      if (--inDegree[node]! === 0) order[sorted++] = node;
    };
    for (let index = 0; index < sorted; index++) {
      const node = order[index]!;
      const next = nextInChain(node);
      if (next >= 0) release(next);
      for (let edge = firstOut[node]!; edge >= 0; edge = nextOut[edge]!) release(edgeTo[edge]!);
    }
    return sorted;
  }

  /** Propagates the vector clocks and flags the nodes whose clock changed. */
  function propagateClocks(): void {
    changedFlags.fill(0);
    for (let index = 0; index < nodes; index++) {
      const node = order[index]!;
      const hasNewEdge = newEdgeFlags[node] === 1;
      newEdgeFlags[node] = 0;
      let isChanged = hasNewEdge && previousInChain(node) < 0 ? 1 : 0;
      const previous = previousInChain(node);
      if (previous >= 0 && (hasNewEdge || changedFlags[previous] === 1)) isChanged |= mergeClock(node, previous);
      for (let edge = firstIn[node]!; edge >= 0; edge = nextIn[edge]!) {
        const from = edgeFrom[edge]!;
        if (hasNewEdge || changedFlags[from] === 1) isChanged |= mergeClock(node, from);
      }
      changedFlags[node] = isChanged;
    }
  }

  /** Merges `from` and its predecessors into the clock of `node`. Returns 1 if the clock changed. */
  function mergeClock(node: number, from: number): number {
    const target = node * chainCount;
    const origin = from * chainCount;
    let changed = 0;
    for (let chain = 0; chain < chainCount; chain++) {
      const count = clocks[origin + chain]!;
      if (count <= clocks[target + chain]!) continue;
      clocks[target + chain] = count;
      changed = 1;
    }
    const chain = chainOf[from]!;
    const ownCount = from - firstOf[chain]! + 1;
    if (ownCount > clocks[target + chain]!) {
      clocks[target + chain] = ownCount;
      changed = 1;
    }
    return changed;
  }

  /** Returns the inferred edges that no other edges imply. */
  function edges(): (readonly [number, number])[] {
    const edges: (readonly [number, number])[] = [];
    for (let edge = 0; edge < edgeFrom.length; edge++) {
      const [from, to] = [edgeFrom[edge]!, edgeTo[edge]!];
      if (edgeReason[edge] !== FROM_INPUT && !isImplied(from, to)) edges.push([opOf[from]!, opOf[to]!]);
    }
    return edges;
  }

  function isImplied(from: number, to: number): boolean {
    const previous = previousInChain(to);
    if (previous >= 0 && (previous === from || isBefore(from, previous))) return true;
    for (let edge = firstIn[to]!; edge >= 0; edge = nextIn[edge]!) {
      const other = edgeFrom[edge]!;
      if (other !== from && isBefore(from, other)) return true;
    }
    return false;
  }

  function core(cycle: readonly number[]): number[] {
    const nodes = new Set<number>();
    const justified = new Set<number>();
    const worklist: (readonly number[])[] = [cycle];
    for (let path = worklist.pop(); path !== undefined; path = worklist.pop()) {
      for (const { from, to, edge } of merged(path)) {
        nodes.add(from).add(to);
        if (edge < 0 || justified.has(edge)) continue;
        justified.add(edge);
        if (edgeVia[edge]! >= 0) nodes.add(edgeVia[edge]!);
        worklist.push(reasons(edge));
      }
    }
    return Array.from(nodes, (node) => opOf[node]!);
  }

  /** Samples cycles among the unsorted nodes and returns the one whose proof involves the fewest ops. */
  function cycle(sorted: number): number[] {
    const isUnsorted = new Uint8Array(nodes).fill(1);
    for (let index = 0; index < sorted; index++) isUnsorted[order[index]!] = 0;
    const starts = new Set([onCycle(isUnsorted)]);
    const count = Math.max(startsMin, Math.min(startsMax, Math.floor(startsCost / (nodes - sorted))));
    for (let edge = edgeFrom.length - 1; edge >= 0 && starts.size < count; edge--) {
      if (edgeReason[edge]! >= OVERWRITTEN_BEFORE && isUnsorted[edgeTo[edge]!] === 1) starts.add(edgeTo[edge]!);
    }
    let best: number[] = [];
    let bestSize = Number.POSITIVE_INFINITY;
    for (const start of starts) {
      const cycle = path(start, start, edgeFrom.length, (node) => isUnsorted[node] === 1);
      if (cycle === undefined) continue;
      const size = core(cycle).length;
      if (size < bestSize) [best, bestSize] = [cycle, size];
    }
    return best;
  }

  /** Returns a node on a cycle. Every unsorted node has an unsorted predecessor, so walking backward must loop. */
  function onCycle(isUnsorted: Uint8Array): number {
    const seen = new Set<number>();
    let node = isUnsorted.indexOf(1);
    while (!seen.has(node)) {
      seen.add(node);
      node = unsortedPredecessor(node, isUnsorted);
    }
    return node;
  }

  function unsortedPredecessor(node: number, isUnsorted: Uint8Array): number {
    const previous = previousInChain(node);
    if (previous >= 0 && isUnsorted[previous] === 1) return previous;
    let edge = firstIn[node]!;
    while (isUnsorted[edgeFrom[edge]!] === 0) edge = nextIn[edge]!;
    return edgeFrom[edge]!;
  }

  /**
   * Returns the non-empty path from `from` to `to` that is cheapest to explain, or undefined if there is none. Uses
   * only allowed nodes and edges added before `limit`. A step along a chain to node `n` is encoded as `-1 - n`.
   */
  function path(from: number, to: number, limit: number, isAllowed: (node: number) => boolean): number[] | undefined {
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
      for (let edge = firstIn[node]!; edge >= 0; edge = nextIn[edge]!) {
        if (edge < limit) relax(edgeFrom[edge]!, edge, cost + costs[edgeReason[edge]!]!);
      }
      const previous = previousInChain(node);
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
      node = step < 0 ? -1 - step : edgeTo[step]!;
    }
    return path;
  }

  /** Expands a path into steps. Consecutive steps along one chain are merged into a single step with edge -1. */
  function merged(path: readonly number[]): { from: number; to: number; edge: number }[] {
    const steps: { from: number; to: number; edge: number }[] = [];
    for (const step of path) {
      const last = steps.at(-1);
      if (step >= 0) steps.push({ from: edgeFrom[step]!, to: edgeTo[step]!, edge: step });
      else if (last?.edge === -1) last.to = -1 - step;
      else steps.push({ from: -2 - step, to: -1 - step, edge: -1 });
    }
    return steps;
  }

  /** Returns the path from which `edge` was inferred, or an empty path if it needs no justification. */
  function reasons(edge: number): number[] {
    const [from, to, reason, via] = [edgeFrom[edge]!, edgeTo[edge]!, edgeReason[edge]!, edgeVia[edge]!];
    if (via < 0) return [];
    const [first, last] = reason === OVERWRITTEN_BEFORE ? [from, via] : [via, to];
    return path(first, last, edge, (node) => node === first || isBefore(first, node))!;
  }

  /** The steps of a path, each preceded by the steps that justify it unless those are already listed. */
  function steps(path: readonly number[]): Step[] {
    const steps: Step[] = [];
    const justified = new Set<number>();
    const pending = merged(path).reverse();
    while (pending.length > 0) {
      const { from, to, edge } = pending.at(-1)!;
      if (edge >= 0 && !justified.has(edge)) {
        justified.add(edge);
        for (const reason of merged(reasons(edge)).reverse()) pending.push(reason);
        continue;
      }
      pending.pop();
      const via = edge < 0 || edgeVia[edge]! < 0 ? -1 : opOf[edgeVia[edge]!]!;
      steps.push({
        from: opOf[from]!,
        to: opOf[to]!,
        reason: edge < 0 ? IN_PROCESS : edgeReason[edge]!,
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
