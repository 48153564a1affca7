/** Searches for cycles in one strongly connected component. */
import { lastUpTo } from '../binary-search.ts';
import { numberComponents } from '../strong-components.ts';
import { kindFilter, type Subgraph } from './components.ts';
import * as classes from './cycle-classes.ts';
import * as graphs from './graph.ts';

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
const REMOVED = graphs.kindsEnd - 1;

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

/** For each (node, state) pair: the last walk that visited it, its parent, and the edge from that parent. */
const marksFor = (pairs: number) => ({
  visited: new Int32Array(pairs),
  parent: new Int32Array(pairs),
  parentEdge: new Int32Array(pairs),
});

export type ComponentSearch = ReturnType<typeof componentSearch>;

/** Node ids are local to the component, but the returned steps use the ids of the whole graph. */
export function componentSearch(
  { graph, originalIds }: Subgraph,
  graphOrder: graphs.Order | undefined,
  orders: classes.Orders,
) {
  let remainingBudget = 0;
  let marks = marksFor(0);
  let lastVisit = 0;
  let nonadjacentComponents: Int32Array | undefined;
  const { nodes, start, target, kind, transactions } = graph;
  const usesOrder = orders === '-realtime' || (orders === '-process' && graphOrder?.kind === graphs.PROCESS);
  const order = usesOrder ? graphOrder : undefined;
  return { search };

  /**
   * Searches for a shortest cycle of the class, visiting at most `budget` edges. If the budget runs out, returns any
   * cycle of this or a more severe class. One must exist if there is a candidate edge, except for G-single-item.
   */
  function search(cycleClass: classes.CycleClass, budget: number): Outcome {
    const candidates = candidateEdges(cycleClass);
    if (candidates.length === 0) return { decided: true, spent: 0 };
    remainingBudget = budget * shallowShare;
    const shallow = searchShallow(cycleClass, candidates);
    remainingBudget = Math.max(remainingBudget, 0) + budget * (1 - shallowShare);
    if (shallow !== undefined) return outcome(shallow.steps, shallow.isShortest, budget);
    const reaching = cycleClass === 'G-single-item' ? candidatesOnCycles(candidates) : candidates;
    if (reaching?.length === 0) return outcome(undefined, true, budget);
    const { steps, isShortest, isComplete } = searchDeep(cycleClass, reaching ?? candidates);
    if (steps !== undefined || isComplete) return outcome(steps, isShortest, budget);
    const fallback = anyCycle(cycleClass, candidates);
    remainingBudget = 0;
    return { ...outcome(fallback, false, budget), decided: cycleClass !== 'G-single-item' };
  }

  function outcome(steps: readonly CycleStep[] | undefined, isShortest: boolean, budget: number): Outcome {
    const spent = budget - Math.max(remainingBudget, 0);
    return { decided: true, spent, ...(steps && { cycle: cycleOf(steps, isShortest) }) };
  }

  /**
   * Returns the edges with the class's first role that may lie on a closed walk of the class. `done` marks edges that
   * are fully explored: for G2-item, all walks in which another rw follows the edge, and otherwise all walks through
   * it.
   */
  function candidateEdges(cycleClass: classes.CycleClass, done?: Uint8Array): number[] {
    const roles = classes.rolesOf(cycleClass, orders);
    const first = classes.firstRoleOf(cycleClass);
    const candidates: number[] = [];
    if (!graph.kind.some((kind) => (roles[kind]! & first) !== 0)) return candidates;
    const isNonadjacent = cycleClass === 'G-single-item' || cycleClass === 'G-nonadjacent-item';
    const component = componentsFor(cycleClass, roles, done);
    for (let node = 0; node < graph.transactions; node++) {
      for (let edge = graph.start[node]!; edge < graph.start[node + 1]!; edge++) {
        const role = roles[graph.kind[edge]!]!;
        if ((role & first) === 0 || (role === (classes.FORWARD | classes.ORDERED) && isOrderStep(graph.kind[edge]!)))
          continue;
        if (done?.[edge] === 1) continue;
        const to = graph.target[edge]! + (isNonadjacent ? graph.nodes : 0);
        if (component === undefined || component[node] === component[to]) candidates.push(edge);
      }
    }
    return candidates;
  }

  /** Returns the components that confine closed walks of the class, or undefined if that is the whole component. */
  function componentsFor(cycleClass: classes.CycleClass, roles: Uint8Array, done?: Uint8Array): Int32Array | undefined {
    if (cycleClass === 'G0' || cycleClass === 'G1c') {
      const kind =
        done === undefined ? graph.kind : graph.kind.map((edgeKind, edge) => (done[edge] === 1 ? REMOVED : edgeKind));
      return numberComponents(
        { ...graph, kind },
        kindFilter((edgeKind) => roles[edgeKind] !== 0),
      ).of;
    }
    if (done !== undefined) return withoutAdjacent(cycleClass === 'G2-item' ? 'allowed' : 'gone', done);
    if (cycleClass === 'G2-item') return undefined;
    nonadjacentComponents ??= withoutAdjacent('gone', new Uint8Array(graph.kind.length));
    return nonadjacentComponents;
  }

  /**
   * Returns the components of a product graph that forbids adjacent rw edges. Each node has a copy, at its id plus the
   * node count, which is entered by rw. With `gone`, the edges in `isDone` are removed. With `allowed`, they are the
   * only edges that an rw may not follow.
   */
  function withoutAdjacent(done: 'gone' | 'allowed', isDone: Uint8Array): Int32Array {
    const roles = classes.rolesOf('G2-item', orders);
    const productStart = new Int32Array(2 * nodes + 1);
    const edges = start[nodes]!;
    const productTarget = new Int32Array(2 * edges + nodes);
    let count = 0;
    for (let node = 0; node < nodes; node++) {
      for (let edge = start[node]!; edge < start[node + 1]!; edge++) {
        const role = roles[kind[edge]!]!;
        if ((role & classes.ANTI) !== 0) {
          if (done === 'gone' && isDone[edge] === 1) continue;
          productTarget[count++] = target[edge]! + (done === 'gone' || isDone[edge] === 1 ? nodes : 0);
        } else if ((role & classes.FROM_JUNCTION) !== 0) productTarget[count++] = target[edge]!;
      }
      productTarget[count++] = nodes + node;
      productStart[node + 1] = count;
    }
    for (let node = 0; node < nodes; node++) {
      for (let edge = start[node]!; edge < start[node + 1]!; edge++) {
        const role = roles[kind[edge]!]!;
        if ((role & classes.FORWARD) !== 0) productTarget[count++] = target[edge]!;
        else if ((role & classes.FROM_JUNCTION) !== 0) productTarget[count++] = nodes + target[edge]!;
      }
      productStart[nodes + node + 1] = count;
    }
    const product: graphs.Graph = {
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
  function searchShallow(cycleClass: classes.CycleClass, candidates: readonly number[]): FoundCycle | undefined {
    const dataRoles = classes.rolesOf(cycleClass, orders).map((role, kind) => (isOrderStep(kind) ? 0 : role));
    const closingAutomata = [false, true].map((ordered) => classes.closingAutomaton(cycleClass, orders, ordered));
    const canClose =
      orders === '' || graph.kind.some((kind) => (kind & (graphs.BY_PROCESS | graphs.BY_REALTIME)) !== 0);
    const bridge = classes.bridgingAutomaton(cycleClass);
    let shortestRejected = Number.POSITIVE_INFINITY;
    for (let depth = 1; depth <= shallowDepth; depth++) {
      if (canClose) {
        for (const edge of candidates) {
          const automaton = closingAutomata[(dataRoles[graph.kind[edge]!]! & classes.ORDERED) !== 0 ? 1 : 0]!;
          const filter = new SimpleCycleFilter((end) => closedCycle(edge, end, automaton));
          const end = walk(graph.target[edge]!, sourceOf(edge), dataRoles, automaton, depth, filter);
          if (end === OUT_OF_BUDGET) return undefined;
          shortestRejected = Math.min(shortestRejected, filter.shortestRejected);
          if (end >= 0) return { steps: filter.steps, isShortest: filter.steps.length <= shortestRejected };
        }
      }
      if (order === undefined) continue;
      for (let node = 0; node < graph.transactions; node++) {
        const filter = new SimpleCycleFilter((end) => bridgedCycle(end, bridge));
        const end = walk(node, NOT_FOUND, dataRoles, bridge, depth, filter);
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
  function searchDeep(
    cycleClass: classes.CycleClass,
    candidates: readonly number[],
  ): Partial<FoundCycle> & { isShortest: boolean; isComplete: boolean } {
    const roles = classes.rolesOf(cycleClass, orders);
    const closingAutomata = [false, true].map((ordered) => classes.closingAutomaton(cycleClass, orders, ordered));
    const tried = new Uint8Array(graph.kind.length);
    const done = new Uint8Array(graph.kind.length);
    const pruningCost = 2 * (graph.kind.length + graph.nodes);
    let pruneBelow = remainingBudget - 2 * pruningCost;
    let remaining = candidates;
    let steps: readonly CycleStep[] | undefined;
    let shortestRejected = Number.POSITIVE_INFINITY;
    for (let i = 0; i < remaining.length; i++) {
      if (remainingBudget < pruneBelow) {
        remaining = candidateEdges(cycleClass, done).filter((edge) => tried[edge] === 0);
        i = 0;
        remainingBudget -= pruningCost;
        pruneBelow = remainingBudget - 2 * pruningCost;
        if (remaining.length === 0) break;
      }
      const edge = remaining[i]!;
      const automaton = closingAutomata[(roles[graph.kind[edge]!]! & classes.ORDERED) !== 0 ? 1 : 0]!;
      const depthMax = steps === undefined ? graph.nodes : steps.length - 2;
      const filter = new SimpleCycleFilter((end) => closedCycle(edge, end, automaton));
      const end = walk(graph.target[edge]!, sourceOf(edge), roles, automaton, depthMax, filter);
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
  function anyCycle(cycleClass: classes.CycleClass, candidates: readonly number[]): CycleStep[] | undefined {
    const roles = classes.rolesOf(cycleClass, orders);
    const isNonadjacent = cycleClass === 'G-single-item' || cycleClass === 'G-nonadjacent-item';
    const relaxed = isNonadjacent
      ? classes.closingAutomaton('G-nonadjacent-item', '', false, false)
      : classes.closingAutomaton('G1c', '', false);
    remainingBudget = Number.POSITIVE_INFINITY;
    for (const edge of candidates.slice(0, fallbackTriesMax)) {
      const end = walk(graph.target[edge]!, sourceOf(edge), roles, relaxed, graph.nodes * relaxed.states);
      if (end >= 0) return toSimpleCycle(closedCycle(edge, end, relaxed));
    }
    return undefined;
  }

  /**
   * Returns the candidates whose target reaches their source without rw edges, or undefined if that would exceed the
   * budget. Tests 32 candidates at a time with bit masks, in the topological order of the components.
   */
  function candidatesOnCycles(candidates: readonly number[]): number[] | undefined {
    const roles = classes.rolesOf('G-single-item', orders);
    const allowed = kindFilter((kind) => (roles[kind]! & (classes.FORWARD | classes.FROM_JUNCTION)) !== 0);
    const { of: componentOf, count } = numberComponents(graph, allowed);
    const undecided = candidates.filter((edge) => componentOf[graph.target[edge]!]! >= componentOf[sourceOf(edge)]!);
    const batches = Math.ceil(undecided.length / 32);
    if (batches * (graph.kind.length + graph.nodes) > remainingBudget / 2) return undefined;
    remainingBudget -= batches * (graph.kind.length + graph.nodes);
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
        if ((reached[componentOf[sourceOf(edge)]!]! & (1 << bit)) !== 0) result.push(edge);
      });
    }
    return result;
  }

  /**
   * Searches breadth first from `from`, for at most `depthMax` steps, for a walk that the automaton and `filter`
   * accept. The walk must end at `goal` or, if `goal` is NOT_FOUND, at a transaction that precedes `from` in the order.
   * Returns the final (node, state) pair as one number, NOT_FOUND, or OUT_OF_BUDGET.
   */
  function walk(
    from: number,
    goal: number,
    roles: Uint8Array,
    automaton: classes.Automaton,
    depthMax: number,
    filter?: SimpleCycleFilter,
  ): number {
    const { next, accepts, states } = automaton;
    if (marks.visited.length < nodes * states) marks = marksFor(nodes * states);
    const { visited, parent, parentEdge } = marks;
    const visit = ++lastVisit;
    let queue: number[] = [];
    let nextQueue: number[] = [];
    // Start past an initial junction and leave it unvisited, because another transaction may reach the goal through it.
    for (const node of startNodes(from, goal)) {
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
        remainingBudget -= end - start[node]! + 1;
        if (remainingBudget < 0) return OUT_OF_BUDGET;
        for (let edge = start[node]!; edge < end; edge++) {
          const role = roles[kind[edge]!]!;
          const nextState = role === 0 ? classes.DEAD : next[state * 32 + role]!;
          if (nextState === classes.DEAD) continue;
          const to = target[edge]!;
          const reached = to * states + nextState;
          // Returning to the start does not close the cycle.
          if (visited[reached] === visit || (to === from && to < transactions)) continue;
          const isGoal = goal >= 0 ? to === goal : to < transactions && comesBefore(to, from);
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
  function startNodes(from: number, excluded: number): readonly number[] {
    if (from < transactions) return [from];
    const reachable = new Set([from]);
    for (const node of reachable) {
      if (node < transactions) continue;
      for (let edge = start[node]!; edge < start[node + 1]!; edge++)
        if (target[edge] !== excluded) reachable.add(target[edge]!);
    }
    remainingBudget -= reachable.size;
    return [...reachable].filter((node) => node < transactions);
  }

  function comesBefore(node: number, other: number): boolean {
    return order !== undefined && graphs.precedes(order, originalIds[node]!, originalIds[other]!);
  }

  /** Returns the cycle formed by the candidate edge and the walk that ended at `end`. */
  function closedCycle(candidate: number, end: number, { states }: classes.Automaton): CycleStep[] {
    return stepsOver([candidate, ...edgesTo(end)], Math.floor(end / states));
  }

  /** Returns the cycle formed by a walk and the order step back to its start. */
  function bridgedCycle(end: number, { states }: classes.Automaton): CycleStep[] {
    const edges = edgesTo(end);
    const steps = stepsOver(edges, Math.floor(end / states));
    const { kind } = order!;
    return [...steps, { from: steps.at(-1)!.to, to: steps[0]!.from, kind, reason: graphs.NO_REASON }];
  }

  function edgesTo(end: number): number[] {
    const edges: number[] = [];
    const { parent, parentEdge } = marks;
    for (let index = end; parent[index]! >= 0; index = parent[index]!) edges.push(parentEdge[index]!);
    return edges.reverse();
  }

  /** Converts consecutive edges into steps between transactions, collapsing junctions. */
  function stepsOver(edges: readonly number[], last: number): CycleStep[] {
    const firstEdges = edges.filter((edge) => !isOnward(graph, edge));
    return firstEdges.map((edge, i) => ({
      from: originalIds[sourceOf(edge)]!,
      to: originalIds[i + 1 < firstEdges.length ? sourceOf(firstEdges[i + 1]!) : last]!,
      kind: graph.kind[edge]!,
      reason: graph.reason[edge]!,
    }));
  }

  /** Returns the edge's source node, by binary search. */
  function sourceOf(edge: number): number {
    return lastUpTo(graph.start, edge, 0, graph.nodes);
  }

  function cycleOf(steps: readonly CycleStep[], shortest: boolean): Cycle {
    const kinds = steps.map(({ kind }) => kind);
    return { anomaly: `${classes.classOf(kinds)}${classes.ordersOf(kinds)}`, steps, shortest };
  }
}

const isOrderStep = (kind: number): boolean => kind === graphs.PROCESS || kind === graphs.REALTIME;

const isOnward = (graph: graphs.Graph, edge: number): boolean => graph.kind[edge] === 0;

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
    const isAdjacent = (inner[0]!.kind & graphs.RW) !== 0 && (inner.at(-1)!.kind & graphs.RW) !== 0;
    steps = inner.length > 1 && !isAdjacent ? inner : [...steps.slice(0, index), ...steps.slice(repeatIndex)];
  }
}
