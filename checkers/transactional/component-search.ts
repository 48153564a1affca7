/** Searches for cycles in one strongly connected component. */
import { lastUpTo } from '../binary-search.ts';
import { numberComponents } from '../strong-components.ts';
import { kindFilter, type Subgraph } from './components.ts';
import {
  ANTI,
  type Automaton,
  bridgingAutomaton,
  type CycleClass,
  classOf,
  closingAutomaton,
  DEAD,
  FORWARD,
  FROM_JUNCTION,
  firstRoleOf,
  ORDERED,
  type Orders,
  ordersOf,
  rolesOf,
} from './cycle-classes.ts';
import {
  BY_PROCESS,
  BY_REALTIME,
  type Graph,
  kindsEnd,
  NO_REASON,
  type Order,
  PROCESS,
  precedes,
  REALTIME,
  RW,
} from './graph.ts';

/** One step of a cycle, between two transaction ids. */
export interface CycleStep {
  readonly from: number;
  readonly to: number;
  /** The edge kind, as in `Graph`. */
  readonly kind: number;
  readonly reason: number;
}

export interface Cycle {
  /** The anomaly's name, such as `G-single-item-realtime`. */
  readonly anomaly: string;
  /** The steps, which visit each transaction once and return to the start. */
  readonly steps: readonly CycleStep[];
  /** Whether the cycle is known to be the shortest of its class in its component. */
  readonly shortest: boolean;
}

/** Cycles of up to this many steps plus one are sought from every start before any longer ones. */
const shallowDepth = 3;

/** The shallow search's share of the budget. */
const shallowShare = 1 / 4;

/** The maximum number of start edges to try after the budget has run out. */
const fallbackTriesMax = 8;

export interface Outcome {
  /** A cycle of the requested class or a more severe one, if any was found. */
  readonly cycle?: Cycle;
  /** Whether the existence of such a cycle was decided. */
  readonly decided: boolean;
  /** The number of edges visited. */
  readonly spent: number;
}

/** An otherwise unused kind that marks an edge as removed. */
const REMOVED = kindsEnd - 1;

const NOT_FOUND = -1;
const OUT_OF_BUDGET = -2;

interface FoundCycle {
  readonly steps: readonly CycleStep[];
  readonly isShortest: boolean;
}

/** Filters the walks that a search finds, accepting only those that visit no transaction twice. */
class SimpleCycleFilter {
  /** The steps of the accepted walk. */
  steps: readonly CycleStep[] = [];
  /** The length of the shortest rejected walk. */
  shortestRejected = Number.POSITIVE_INFINITY;
  private readonly stepsTo: (end: number) => readonly CycleStep[];

  constructor(stepsTo: (end: number) => readonly CycleStep[]) {
    this.stepsTo = stepsTo;
  }

  accepts(end: number): boolean {
    this.steps = this.stepsTo(end);
    const isAccepted = isSimple(this.steps);
    if (!isAccepted) this.shortestRejected = Math.min(this.shortestRejected, this.steps.length);
    return isAccepted;
  }
}

/** Node ids are local to the component, but the returned steps use the ids of the whole graph. */
export class ComponentSearch {
  private readonly graph: Graph;
  private readonly originalIds: Int32Array;
  private readonly order: Order | undefined;
  private readonly orders: Orders;
  private remainingBudget = 0;
  /** For each (node, state) pair: the last walk that visited it, its parent, and the edge from that parent. */
  private visited = new Int32Array(0);
  private parent = new Int32Array(0);
  private parentEdge = new Int32Array(0);
  private visit = 0;
  private queue: number[] = [];
  private nextQueue: number[] = [];
  private nonadjacentComponents: Int32Array | undefined;

  constructor({ graph, originalIds }: Subgraph, order: Order | undefined, orders: Orders) {
    this.graph = graph;
    this.originalIds = originalIds;
    const usesOrder = orders === '-realtime' || (orders === '-process' && order?.kind === PROCESS);
    this.order = usesOrder ? order : undefined;
    this.orders = orders;
  }

  /**
   * Searches for a shortest cycle of the class, visiting at most `budget` edges. If the budget runs out, returns any
   * cycle of this or a more severe class. One must exist if there is a candidate edge, except for G-single-item.
   */
  search(cycleClass: CycleClass, budget: number): Outcome {
    const candidates = this.candidates(cycleClass);
    if (candidates.length === 0) return { decided: true, spent: 0 };
    this.remainingBudget = budget * shallowShare;
    const shallow = this.searchShallow(cycleClass, candidates);
    this.remainingBudget = Math.max(this.remainingBudget, 0) + budget * (1 - shallowShare);
    if (shallow !== undefined) return this.outcome(shallow.steps, shallow.isShortest, budget);
    const reaching = cycleClass === 'G-single-item' ? this.candidatesOnCycles(candidates) : candidates;
    if (reaching?.length === 0) return this.outcome(undefined, true, budget);
    const { steps, isShortest, isComplete } = this.searchDeep(cycleClass, reaching ?? candidates);
    if (steps !== undefined || isComplete) return this.outcome(steps, isShortest, budget);
    const fallback = this.anyCycle(cycleClass, candidates);
    this.remainingBudget = 0;
    return { ...this.outcome(fallback, false, budget), decided: cycleClass !== 'G-single-item' };
  }

  private outcome(steps: readonly CycleStep[] | undefined, isShortest: boolean, budget: number): Outcome {
    const spent = budget - Math.max(this.remainingBudget, 0);
    return { decided: true, spent, ...(steps && { cycle: this.cycleOf(steps, isShortest) }) };
  }

  /**
   * Returns the edges with the class's first role that may lie on a closed walk of the class. `done` marks edges that
   * are fully explored: for G2-item, all walks in which another rw follows the edge, and otherwise all walks through
   * it.
   */
  private candidates(cycleClass: CycleClass, done?: Uint8Array): number[] {
    const { graph } = this;
    const roles = rolesOf(cycleClass, this.orders);
    const first = firstRoleOf(cycleClass);
    const candidates: number[] = [];
    if (!graph.kind.some((kind) => (roles[kind]! & first) !== 0)) return candidates;
    const isNonadjacent = cycleClass === 'G-single-item' || cycleClass === 'G-nonadjacent-item';
    const component = this.componentsFor(cycleClass, roles, done);
    for (let node = 0; node < graph.transactions; node++) {
      for (let edge = graph.start[node]!; edge < graph.start[node + 1]!; edge++) {
        const role = roles[graph.kind[edge]!]!;
        if ((role & first) === 0 || (role === (FORWARD | ORDERED) && isOrderStep(graph.kind[edge]!))) continue;
        if (done?.[edge] === 1) continue;
        const to = graph.target[edge]! + (isNonadjacent ? graph.nodes : 0);
        if (component === undefined || component[node] === component[to]) candidates.push(edge);
      }
    }
    return candidates;
  }

  /** Returns the components that confine closed walks of the class, or undefined if that is the whole component. */
  private componentsFor(cycleClass: CycleClass, roles: Uint8Array, done?: Uint8Array): Int32Array | undefined {
    if (cycleClass === 'G0' || cycleClass === 'G1c') {
      const kind =
        done === undefined
          ? this.graph.kind
          : this.graph.kind.map((edgeKind, edge) => (done[edge] === 1 ? REMOVED : edgeKind));
      return numberComponents(
        { ...this.graph, kind },
        kindFilter((edgeKind) => roles[edgeKind] !== 0),
      ).of;
    }
    if (done !== undefined) return this.withoutAdjacent(cycleClass === 'G2-item' ? 'allowed' : 'gone', done);
    if (cycleClass === 'G2-item') return undefined;
    this.nonadjacentComponents ??= this.withoutAdjacent('gone', new Uint8Array(this.graph.kind.length));
    return this.nonadjacentComponents;
  }

  /**
   * Returns the components of a product graph that forbids adjacent rw edges. Each node has a copy, at its id plus the
   * node count, which is entered by rw. With `gone`, the edges in `isDone` are removed. With `allowed`, they are the
   * only edges that an rw may not follow.
   */
  private withoutAdjacent(done: 'gone' | 'allowed', isDone: Uint8Array): Int32Array {
    const { nodes, start, target, kind } = this.graph;
    const roles = rolesOf('G2-item', this.orders);
    const productStart = new Int32Array(2 * nodes + 1);
    const edges = start[nodes]!;
    const productTarget = new Int32Array(2 * edges + nodes);
    let count = 0;
    for (let node = 0; node < nodes; node++) {
      for (let edge = start[node]!; edge < start[node + 1]!; edge++) {
        const role = roles[kind[edge]!]!;
        if ((role & ANTI) !== 0) {
          if (done === 'gone' && isDone[edge] === 1) continue;
          productTarget[count++] = target[edge]! + (done === 'gone' || isDone[edge] === 1 ? nodes : 0);
        } else if ((role & FROM_JUNCTION) !== 0) productTarget[count++] = target[edge]!;
      }
      productTarget[count++] = nodes + node;
      productStart[node + 1] = count;
    }
    for (let node = 0; node < nodes; node++) {
      for (let edge = start[node]!; edge < start[node + 1]!; edge++) {
        const role = roles[kind[edge]!]!;
        if ((role & FORWARD) !== 0) productTarget[count++] = target[edge]!;
        else if ((role & FROM_JUNCTION) !== 0) productTarget[count++] = nodes + target[edge]!;
      }
      productStart[nodes + node + 1] = count;
    }
    const product: Graph = {
      transactions: 2 * nodes,
      nodes: 2 * nodes,
      start: productStart,
      target: productTarget.subarray(0, count),
      kind: new Uint8Array(count),
      reason: new Int32Array(0),
      order: undefined,
    };
    return numberComponents(
      product,
      kindFilter(() => true),
    ).of;
  }

  /**
   * Finds a shortest cycle by iterative deepening. Returns undefined if there is no short one or the budget runs out.
   */
  private searchShallow(cycleClass: CycleClass, candidates: readonly number[]): FoundCycle | undefined {
    const { graph, order } = this;
    const dataRoles = rolesOf(cycleClass, this.orders).map((role, kind) => (isOrderStep(kind) ? 0 : role));
    const closingAutomata = [false, true].map((ordered) => closingAutomaton(cycleClass, this.orders, ordered));
    const canClose = this.orders === '' || graph.kind.some((kind) => (kind & (BY_PROCESS | BY_REALTIME)) !== 0);
    const bridge = bridgingAutomaton(cycleClass);
    let shortestRejected = Number.POSITIVE_INFINITY;
    for (let depth = 1; depth <= shallowDepth; depth++) {
      if (canClose) {
        for (const edge of candidates) {
          const automaton = closingAutomata[(dataRoles[graph.kind[edge]!]! & ORDERED) !== 0 ? 1 : 0]!;
          const filter = new SimpleCycleFilter((end) => this.closedCycle(edge, end, automaton));
          const end = this.walk(graph.target[edge]!, this.sourceOf(edge), dataRoles, automaton, depth, filter);
          if (end === OUT_OF_BUDGET) return undefined;
          shortestRejected = Math.min(shortestRejected, filter.shortestRejected);
          if (end >= 0) return { steps: filter.steps, isShortest: filter.steps.length <= shortestRejected };
        }
      }
      if (order === undefined) continue;
      for (let node = 0; node < graph.transactions; node++) {
        const filter = new SimpleCycleFilter((end) => this.bridgedCycle(end, bridge));
        const end = this.walk(node, NOT_FOUND, dataRoles, bridge, depth, filter);
        if (end === OUT_OF_BUDGET) return undefined;
        shortestRejected = Math.min(shortestRejected, filter.shortestRejected);
        if (end >= 0) return { steps: filter.steps, isShortest: filter.steps.length <= shortestRejected };
      }
    }
    return undefined;
  }

  /**
   * Finds a shortest cycle through any candidate. `isComplete` reports whether the budget covered them all. Candidates
   * that lie only on cycles through explored edges are pruned periodically. This pays off in components with long cycles,
   * where a few transactions lie on all of them.
   */
  private searchDeep(
    cycleClass: CycleClass,
    candidates: readonly number[],
  ): Partial<FoundCycle> & { isShortest: boolean; isComplete: boolean } {
    const { graph } = this;
    const roles = rolesOf(cycleClass, this.orders);
    const closingAutomata = [false, true].map((ordered) => closingAutomaton(cycleClass, this.orders, ordered));
    const tried = new Uint8Array(graph.kind.length);
    const done = new Uint8Array(graph.kind.length);
    const pruningCost = 2 * (graph.kind.length + graph.nodes);
    let pruneBelow = this.remainingBudget - 2 * pruningCost;
    let remaining = candidates;
    let steps: readonly CycleStep[] | undefined;
    let shortestRejected = Number.POSITIVE_INFINITY;
    for (let i = 0; i < remaining.length; i++) {
      if (this.remainingBudget < pruneBelow) {
        remaining = this.candidates(cycleClass, done).filter((edge) => tried[edge] === 0);
        i = 0;
        this.remainingBudget -= pruningCost;
        pruneBelow = this.remainingBudget - 2 * pruningCost;
        if (remaining.length === 0) break;
      }
      const edge = remaining[i]!;
      const automaton = closingAutomata[(roles[graph.kind[edge]!]! & ORDERED) !== 0 ? 1 : 0]!;
      const depthMax = steps === undefined ? graph.nodes : steps.length - 2;
      const filter = new SimpleCycleFilter((end) => this.closedCycle(edge, end, automaton));
      const end = this.walk(graph.target[edge]!, this.sourceOf(edge), roles, automaton, depthMax, filter);
      if (end === OUT_OF_BUDGET) return { ...(steps && { steps }), isShortest: false, isComplete: false };
      tried[edge] = 1;
      if (end >= 0) steps = filter.steps;
      if (end >= 0 || filter.shortestRejected === Number.POSITIVE_INFINITY) done[edge] = 1;
      shortestRejected = Math.min(shortestRejected, filter.shortestRejected);
    }
    return {
      ...(steps && { steps }),
      isShortest: steps === undefined || steps.length <= shortestRejected,
      isComplete: true,
    };
  }

  /** Finds any cycle of this or a more severe class, ignoring the budget. */
  private anyCycle(cycleClass: CycleClass, candidates: readonly number[]): CycleStep[] | undefined {
    const { graph } = this;
    const roles = rolesOf(cycleClass, this.orders);
    const isNonadjacent = cycleClass === 'G-single-item' || cycleClass === 'G-nonadjacent-item';
    const relaxed = isNonadjacent
      ? closingAutomaton('G-nonadjacent-item', '', false, false)
      : closingAutomaton('G1c', '', false);
    this.remainingBudget = Number.POSITIVE_INFINITY;
    for (const edge of candidates.slice(0, fallbackTriesMax)) {
      const end = this.walk(graph.target[edge]!, this.sourceOf(edge), roles, relaxed, graph.nodes * relaxed.states);
      if (end >= 0) return toSimpleCycle(this.closedCycle(edge, end, relaxed));
    }
    return undefined;
  }

  /**
   * Returns the candidates whose target reaches their source without rw edges, or undefined if that would exceed the
   * budget. Tests 32 candidates at a time with bit masks, in the topological order of the components.
   */
  private candidatesOnCycles(candidates: readonly number[]): number[] | undefined {
    const { graph } = this;
    const roles = rolesOf('G-single-item', this.orders);
    const allowed = kindFilter((kind) => (roles[kind]! & (FORWARD | FROM_JUNCTION)) !== 0);
    const { of: componentOf, count } = numberComponents(graph, allowed);
    const undecided = candidates.filter(
      (edge) => componentOf[graph.target[edge]!]! >= componentOf[this.sourceOf(edge)]!,
    );
    const batches = Math.ceil(undecided.length / 32);
    if (batches * (graph.kind.length + graph.nodes) > this.remainingBudget / 2) return undefined;
    this.remainingBudget -= batches * (graph.kind.length + graph.nodes);
    const byComponent = Int32Array.from({ length: graph.nodes }, (_, node) => node).sort(
      (a, b) => componentOf[b]! - componentOf[a]!,
    );
    const reached = new Int32Array(count);
    const result: number[] = [];
    for (let batch = 0; batch < batches; batch++) {
      const edges = undecided.slice(batch * 32, batch * 32 + 32);
      reached.fill(0);
      edges.forEach((edge, bit) => {
        reached[componentOf[graph.target[edge]!]!]! |= 1 << bit;
      });
      for (const node of byComponent) {
        const mask = reached[componentOf[node]!]!;
        if (mask === 0) continue;
        for (let edge = graph.start[node]!; edge < graph.start[node + 1]!; edge++) {
          if (allowed[graph.kind[edge]!] === 1) reached[componentOf[graph.target[edge]!]!]! |= mask;
        }
      }
      edges.forEach((edge, bit) => {
        if ((reached[componentOf[this.sourceOf(edge)]!]! & (1 << bit)) !== 0) result.push(edge);
      });
    }
    return result;
  }

  /**
   * Searches breadth first from `from`, for at most `depthMax` steps, for a walk that the automaton and `filter`
   * accept. The walk must end at `goal` or, if `goal` is NOT_FOUND, at a transaction that precedes `from` in the order.
   * Returns the final (node, state) pair as one number, NOT_FOUND, or OUT_OF_BUDGET.
   */
  private walk(
    from: number,
    goal: number,
    roles: Uint8Array,
    automaton: Automaton,
    depthMax: number,
    filter?: SimpleCycleFilter,
  ): number {
    const { transactions, nodes, start, target, kind } = this.graph;
    const { next, accepts, states } = automaton;
    if (this.visited.length < nodes * states) {
      this.visited = new Int32Array(nodes * states);
      this.parent = new Int32Array(nodes * states);
      this.parentEdge = new Int32Array(nodes * states);
      this.visit = 0;
    }
    const { visited, parent, parentEdge } = this;
    const visit = ++this.visit;
    let queue = this.queue;
    let nextQueue = this.nextQueue;
    queue.length = 0;
    nextQueue.length = 0;
    // Start past an initial junction and leave it unvisited, because another transaction may reach the goal through it.
    for (const node of this.startNodes(from, goal)) {
      const first = node * states + automaton.initial;
      visited[first] = visit;
      parent[first] = -1;
      queue.push(first);
    }
    for (let depth = 0; queue.length > 0; depth++) {
      // Expand junctions first, because their targets are at the same depth.
      for (let i = 0, isOnward = true; i < queue.length || isOnward; i++) {
        if (i === queue.length) {
          if (depth === depthMax) return NOT_FOUND;
          isOnward = false;
          i = 0;
        }
        const index = queue[i]!;
        const state = index % states;
        const node = (index - state) / states;
        if (node >= transactions !== isOnward) continue;
        const end = start[node + 1]!;
        this.remainingBudget -= end - start[node]! + 1;
        if (this.remainingBudget < 0) return OUT_OF_BUDGET;
        for (let edge = start[node]!; edge < end; edge++) {
          const role = roles[kind[edge]!]!;
          const nextState = role === 0 ? DEAD : next[state * 32 + role]!;
          if (nextState === DEAD) continue;
          const to = target[edge]!;
          const reached = to * states + nextState;
          // Returning to the start does not close the cycle.
          if (visited[reached] === visit || (to === from && to < transactions)) continue;
          const isGoal = goal >= 0 ? to === goal : to < transactions && this.comesBefore(to, from);
          if (isGoal && accepts[nextState]) {
            parent[reached] = index;
            parentEdge[reached] = edge;
            if (filter === undefined || filter.accepts(reached)) return reached;
          }
          if (to === goal) continue;
          visited[reached] = visit;
          parent[reached] = index;
          parentEdge[reached] = edge;
          if (isOnward) queue.push(reached);
          else nextQueue.push(reached);
        }
      }
      [queue, nextQueue] = [nextQueue, queue];
      nextQueue.length = 0;
    }
    return NOT_FOUND;
  }

  /** Returns `from` if it is a transaction, or else the transactions that the junction leads to, except `excluded`. */
  private startNodes(from: number, excluded: number): readonly number[] {
    const { transactions, start, target } = this.graph;
    if (from < transactions) return [from];
    const reachable = new Set([from]);
    for (const node of reachable) {
      if (node < transactions) continue;
      for (let edge = start[node]!; edge < start[node + 1]!; edge++)
        if (target[edge] !== excluded) reachable.add(target[edge]!);
    }
    this.remainingBudget -= reachable.size;
    return [...reachable].filter((node) => node < transactions);
  }

  private comesBefore(node: number, other: number): boolean {
    return this.order !== undefined && precedes(this.order, this.originalIds[node]!, this.originalIds[other]!);
  }

  /** Returns the cycle formed by the candidate edge and the walk that ended at `end`. */
  private closedCycle(candidate: number, end: number, { states }: Automaton): CycleStep[] {
    return this.stepsOver([candidate, ...this.edgesTo(end)], Math.floor(end / states));
  }

  /** Returns the cycle formed by a walk and the order step back to its start. */
  private bridgedCycle(end: number, { states }: Automaton): CycleStep[] {
    const edges = this.edgesTo(end);
    const steps = this.stepsOver(edges, Math.floor(end / states));
    const { kind } = this.order!;
    return [...steps, { from: steps.at(-1)!.to, to: steps[0]!.from, kind, reason: NO_REASON }];
  }

  private edgesTo(end: number): number[] {
    const edges: number[] = [];
    for (let index = end; this.parent[index]! >= 0; index = this.parent[index]!) edges.push(this.parentEdge[index]!);
    return edges.reverse();
  }

  /** Converts consecutive edges into steps between transactions, collapsing junctions. */
  private stepsOver(edges: readonly number[], last: number): CycleStep[] {
    const { graph, originalIds } = this;
    const firstEdges = edges.filter((edge) => !isOnward(graph, edge));
    return firstEdges.map((edge, i) => ({
      from: originalIds[this.sourceOf(edge)]!,
      to: originalIds[i + 1 < firstEdges.length ? this.sourceOf(firstEdges[i + 1]!) : last]!,
      kind: graph.kind[edge]!,
      reason: graph.reason[edge]!,
    }));
  }

  /** Returns the edge's source node, by binary search. */
  private sourceOf(edge: number): number {
    return lastUpTo(this.graph.start, edge, 0, this.graph.nodes);
  }

  private cycleOf(steps: readonly CycleStep[], shortest: boolean): Cycle {
    const kinds = steps.map(({ kind }) => kind);
    return { anomaly: `${classOf(kinds)}${ordersOf(kinds)}`, steps, shortest };
  }
}

const isOrderStep = (kind: number): boolean => kind === PROCESS || kind === REALTIME;

const isOnward = (graph: Graph, edge: number): boolean => graph.kind[edge] === 0;

const isSimple = (steps: readonly CycleStep[]): boolean => new Set(steps.map(({ from }) => from)).size === steps.length;

/**
 * Reduces a closed walk to a simple cycle without introducing adjacent rw edges. A repeated transaction splits the walk
 * in two, and if the walk had no adjacent rw edges, at least one half has none.
 */
function toSimpleCycle(walk: readonly CycleStep[]): CycleStep[] {
  let steps = [...walk];
  for (;;) {
    const firstAt = new Map<number, number>();
    const repeatIndex = steps.findIndex(({ from }, i) => {
      if (firstAt.has(from)) return true;
      firstAt.set(from, i);
      return false;
    });
    if (repeatIndex < 0) return steps;
    const index = firstAt.get(steps[repeatIndex]!.from)!;
    const inner = steps.slice(index, repeatIndex);
    const isAdjacent = (inner[0]!.kind & RW) !== 0 && (inner.at(-1)!.kind & RW) !== 0;
    steps = inner.length > 1 && !isAdjacent ? inner : [...steps.slice(0, index), ...steps.slice(repeatIndex)];
  }
}
