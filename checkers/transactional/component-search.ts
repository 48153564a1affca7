/** Searches for cycles in one strongly connected component. */
import { lastUpTo } from '../binary-search.ts';
import { numberComponents } from '../strong-components.ts';
import { allow, type Subgraph } from './components.ts';
import {
  ANTI,
  type Automaton,
  bridging,
  type CycleClass,
  classOf,
  closing,
  DEAD,
  FORWARD,
  firstRoleOf,
  ORDERED,
  type Orders,
  ordersOf,
  PASSES,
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
const looseTriesMax = 8;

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

interface Found {
  readonly steps: readonly CycleStep[];
  readonly isShortest: boolean;
}

/** Filters the walks that a search finds, accepting only those that visit no transaction twice. */
class SimpleCycleFilter {
  /** The steps of the accepted walk. */
  steps: readonly CycleStep[] = [];
  /** The length of the shortest rejected walk. */
  rejected = Number.POSITIVE_INFINITY;
  private readonly stepsTo: (end: number) => readonly CycleStep[];

  constructor(stepsTo: (end: number) => readonly CycleStep[]) {
    this.stepsTo = stepsTo;
  }

  takes(end: number): boolean {
    this.steps = this.stepsTo(end);
    const isTaken = isSimple(this.steps);
    if (!isTaken) this.rejected = Math.min(this.rejected, this.steps.length);
    return isTaken;
  }
}

/** Node ids are local to the component, but the returned steps use the ids of the whole graph. */
export class ComponentSearch {
  private readonly graph: Graph;
  private readonly whole: Int32Array;
  private readonly order: Order | undefined;
  private readonly orders: Orders;
  private left = 0;
  /** For each (node, state) pair: the last walk that visited it, its parent, and the edge from that parent. */
  private visited = new Int32Array(0);
  private parent = new Int32Array(0);
  private via = new Int32Array(0);
  private visit = 0;
  private queue: number[] = [];
  private nextQueue: number[] = [];
  private unadjacent: Int32Array | undefined;

  constructor({ graph, whole }: Subgraph, order: Order | undefined, orders: Orders) {
    this.graph = graph;
    this.whole = whole;
    const counts = orders === '-realtime' || (orders === '-process' && order?.kind === PROCESS);
    this.order = counts ? order : undefined;
    this.orders = orders;
  }

  /**
   * Searches for a shortest cycle of the class, visiting at most `budget` edges. If the budget runs out, returns any
   * cycle of this or a more severe class. One must exist if there is a candidate edge, except for G-single-item.
   */
  search(cycleClass: CycleClass, budget: number): Outcome {
    const candidates = this.candidates(cycleClass);
    if (candidates.length === 0) return { decided: true, spent: 0 };
    this.left = budget * shallowShare;
    const shallow = this.shallow(cycleClass, candidates);
    this.left = Math.max(this.left, 0) + budget * (1 - shallowShare);
    if (shallow !== undefined) return this.outcome(shallow.steps, shallow.isShortest, budget);
    const reaching = cycleClass === 'G-single-item' ? this.reaching(candidates) : candidates;
    if (reaching?.length === 0) return this.outcome(undefined, true, budget);
    const { steps, isShortest, isComplete } = this.deep(cycleClass, reaching ?? candidates);
    if (steps !== undefined || isComplete) return this.outcome(steps, isShortest, budget);
    const some = this.anyCycle(cycleClass, candidates);
    this.left = 0;
    return { ...this.outcome(some, false, budget), decided: cycleClass !== 'G-single-item' };
  }

  private outcome(steps: readonly CycleStep[] | undefined, isShortest: boolean, budget: number): Outcome {
    const spent = budget - Math.max(this.left, 0);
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
    const unadjacent = cycleClass === 'G-single-item' || cycleClass === 'G-nonadjacent-item';
    const component = this.componentsFor(cycleClass, roles, done);
    for (let node = 0; node < graph.transactions; node++) {
      for (let edge = graph.start[node]!; edge < graph.start[node + 1]!; edge++) {
        const role = roles[graph.kind[edge]!]!;
        if ((role & first) === 0 || (role === (FORWARD | ORDERED) && isOrderStep(graph.kind[edge]!))) continue;
        if (done?.[edge] === 1) continue;
        const to = graph.target[edge]! + (unadjacent ? graph.nodes : 0);
        if (component === undefined || component[node] === component[to]) candidates.push(edge);
      }
    }
    return candidates;
  }

  /** Returns the components that confine closed walks of the class, or undefined if that is the whole component. */
  private componentsFor(cycleClass: CycleClass, roles: Uint8Array, done?: Uint8Array): Int32Array | undefined {
    if (cycleClass === 'G0' || cycleClass === 'G1c') {
      const kind =
        done === undefined ? this.graph.kind : this.graph.kind.map((its, edge) => (done[edge] === 1 ? REMOVED : its));
      return numberComponents(
        { ...this.graph, kind },
        allow((its) => roles[its] !== 0),
      ).of;
    }
    if (done !== undefined) return this.withoutAdjacent(cycleClass === 'G2-item' ? 'allowed' : 'gone', done);
    if (cycleClass === 'G2-item') return undefined;
    this.unadjacent ??= this.withoutAdjacent('gone', new Uint8Array(this.graph.kind.length));
    return this.unadjacent;
  }

  /**
   * Returns the components of a product graph that forbids adjacent rw edges. Each node has a copy, at its id plus the
   * node count, which is entered by rw. With `gone`, the edges in `isDone` are removed. With `allowed`, they are the
   * only edges that an rw may not follow.
   */
  private withoutAdjacent(done: 'gone' | 'allowed', isDone: Uint8Array): Int32Array {
    const { nodes, start, target, kind } = this.graph;
    const roles = rolesOf('G2-item', this.orders);
    const doubled = new Int32Array(2 * nodes + 1);
    const edges = start[nodes]!;
    const itsTarget = new Int32Array(2 * edges + nodes);
    let count = 0;
    for (let node = 0; node < nodes; node++) {
      for (let edge = start[node]!; edge < start[node + 1]!; edge++) {
        const role = roles[kind[edge]!]!;
        if ((role & ANTI) !== 0) {
          if (done === 'gone' && isDone[edge] === 1) continue;
          itsTarget[count++] = target[edge]! + (done === 'gone' || isDone[edge] === 1 ? nodes : 0);
        } else if ((role & PASSES) !== 0) itsTarget[count++] = target[edge]!;
      }
      itsTarget[count++] = nodes + node;
      doubled[node + 1] = count;
    }
    for (let node = 0; node < nodes; node++) {
      for (let edge = start[node]!; edge < start[node + 1]!; edge++) {
        const role = roles[kind[edge]!]!;
        if ((role & FORWARD) !== 0) itsTarget[count++] = target[edge]!;
        else if ((role & PASSES) !== 0) itsTarget[count++] = nodes + target[edge]!;
      }
      doubled[nodes + node + 1] = count;
    }
    const product: Graph = {
      transactions: 2 * nodes,
      nodes: 2 * nodes,
      start: doubled,
      target: itsTarget.subarray(0, count),
      kind: new Uint8Array(count),
      reason: new Int32Array(0),
      order: undefined,
    };
    return numberComponents(
      product,
      allow(() => true),
    ).of;
  }

  /**
   * Finds a shortest cycle by iterative deepening. Returns undefined if there is no short one or the budget runs out.
   */
  private shallow(cycleClass: CycleClass, candidates: readonly number[]): Found | undefined {
    const { graph, order } = this;
    const local = rolesOf(cycleClass, this.orders).map((role, kind) => (isOrderStep(kind) ? 0 : role));
    const closers = [false, true].map((ordered) => closing(cycleClass, this.orders, ordered));
    const canClose = this.orders === '' || graph.kind.some((kind) => (kind & (BY_PROCESS | BY_REALTIME)) !== 0);
    const bridge = bridging(cycleClass);
    let doubtful = Number.POSITIVE_INFINITY;
    for (let depth = 1; depth <= shallowDepth; depth++) {
      if (canClose) {
        for (const edge of candidates) {
          const automaton = closers[(local[graph.kind[edge]!]! & ORDERED) !== 0 ? 1 : 0]!;
          const around = new SimpleCycleFilter((end) => this.closed(edge, end, automaton));
          const end = this.walk(graph.target[edge]!, this.sourceOf(edge), local, automaton, depth, around);
          if (end === OUT_OF_BUDGET) return undefined;
          doubtful = Math.min(doubtful, around.rejected);
          if (end >= 0) return { steps: around.steps, isShortest: around.steps.length <= doubtful };
        }
      }
      if (order === undefined) continue;
      for (let node = 0; node < graph.transactions; node++) {
        const around = new SimpleCycleFilter((end) => this.bridged(end, bridge));
        const end = this.walk(node, NOT_FOUND, local, bridge, depth, around);
        if (end === OUT_OF_BUDGET) return undefined;
        doubtful = Math.min(doubtful, around.rejected);
        if (end >= 0) return { steps: around.steps, isShortest: around.steps.length <= doubtful };
      }
    }
    return undefined;
  }

  /**
   * Finds a shortest cycle through any candidate. `isComplete` reports whether the budget covered them all. Candidates
   * that lie only on cycles through explored edges are pruned periodically. This pays off in components with long cycles,
   * where a few transactions lie on all of them.
   */
  private deep(
    cycleClass: CycleClass,
    candidates: readonly number[],
  ): Partial<Found> & { isShortest: boolean; isComplete: boolean } {
    const { graph } = this;
    const roles = rolesOf(cycleClass, this.orders);
    const closers = [false, true].map((ordered) => closing(cycleClass, this.orders, ordered));
    const tried = new Uint8Array(graph.kind.length);
    const done = new Uint8Array(graph.kind.length);
    const pruningCost = 2 * (graph.kind.length + graph.nodes);
    let pruneBelow = this.left - 2 * pruningCost;
    let left = candidates;
    let steps: readonly CycleStep[] | undefined;
    let doubtful = Number.POSITIVE_INFINITY;
    for (let i = 0; i < left.length; i++) {
      if (this.left < pruneBelow) {
        left = this.candidates(cycleClass, done).filter((edge) => tried[edge] === 0);
        i = 0;
        this.left -= pruningCost;
        pruneBelow = this.left - 2 * pruningCost;
        if (left.length === 0) break;
      }
      const edge = left[i]!;
      const automaton = closers[(roles[graph.kind[edge]!]! & ORDERED) !== 0 ? 1 : 0]!;
      const depthMax = steps === undefined ? graph.nodes : steps.length - 2;
      const around = new SimpleCycleFilter((end) => this.closed(edge, end, automaton));
      const end = this.walk(graph.target[edge]!, this.sourceOf(edge), roles, automaton, depthMax, around);
      if (end === OUT_OF_BUDGET) return { ...(steps && { steps }), isShortest: false, isComplete: false };
      tried[edge] = 1;
      if (end >= 0) steps = around.steps;
      if (end >= 0 || around.rejected === Number.POSITIVE_INFINITY) done[edge] = 1;
      doubtful = Math.min(doubtful, around.rejected);
    }
    return { ...(steps && { steps }), isShortest: steps === undefined || steps.length <= doubtful, isComplete: true };
  }

  /** Finds any cycle of this or a more severe class, ignoring the budget. */
  private anyCycle(cycleClass: CycleClass, candidates: readonly number[]): CycleStep[] | undefined {
    const { graph } = this;
    const roles = rolesOf(cycleClass, this.orders);
    const unadjacent = cycleClass === 'G-single-item' || cycleClass === 'G-nonadjacent-item';
    const loose = unadjacent ? closing('G-nonadjacent-item', '', false, false) : closing('G1c', '', false);
    this.left = Number.POSITIVE_INFINITY;
    for (const edge of candidates.slice(0, looseTriesMax)) {
      const end = this.walk(graph.target[edge]!, this.sourceOf(edge), roles, loose, graph.nodes * loose.states);
      if (end >= 0) return toSimpleCycle(this.closed(edge, end, loose));
    }
    return undefined;
  }

  /**
   * Returns the candidates whose target reaches their source without rw edges, or undefined if that would exceed the
   * budget. Tests 32 candidates at a time with bit masks, in the topological order of the components.
   */
  private reaching(candidates: readonly number[]): number[] | undefined {
    const { graph } = this;
    const roles = rolesOf('G-single-item', this.orders);
    const allowed = allow((kind) => (roles[kind]! & (FORWARD | PASSES)) !== 0);
    const { of, count } = numberComponents(graph, allowed);
    const undecided = candidates.filter((edge) => of[graph.target[edge]!]! >= of[this.sourceOf(edge)]!);
    const batches = Math.ceil(undecided.length / 32);
    if (batches * (graph.kind.length + graph.nodes) > this.left / 2) return undefined;
    this.left -= batches * (graph.kind.length + graph.nodes);
    const byComponent = Int32Array.from({ length: graph.nodes }, (_, node) => node).sort((a, b) => of[b]! - of[a]!);
    const reached = new Int32Array(count);
    const result: number[] = [];
    for (let batch = 0; batch < batches; batch++) {
      const edges = undecided.slice(batch * 32, batch * 32 + 32);
      reached.fill(0);
      edges.forEach((edge, bit) => {
        reached[of[graph.target[edge]!]!]! |= 1 << bit;
      });
      for (const node of byComponent) {
        const mask = reached[of[node]!]!;
        if (mask === 0) continue;
        for (let edge = graph.start[node]!; edge < graph.start[node + 1]!; edge++) {
          if (allowed[graph.kind[edge]!] === 1) reached[of[graph.target[edge]!]!]! |= mask;
        }
      }
      edges.forEach((edge, bit) => {
        if ((reached[of[this.sourceOf(edge)]!]! & (1 << bit)) !== 0) result.push(edge);
      });
    }
    return result;
  }

  /**
   * Searches breadth first from `from`, for at most `depthMax` steps, for a walk that the automaton and `around`
   * accept. The walk must end at `goal` or, if `goal` is NOT_FOUND, at a transaction that precedes `from` in the order.
   * Returns the final (node, state) pair as one number, NOT_FOUND, or OUT_OF_BUDGET.
   */
  private walk(
    from: number,
    goal: number,
    roles: Uint8Array,
    automaton: Automaton,
    depthMax: number,
    around?: SimpleCycleFilter,
  ): number {
    const { transactions, nodes, start, target, kind } = this.graph;
    const { next, accepts, states } = automaton;
    if (this.visited.length < nodes * states) {
      this.visited = new Int32Array(nodes * states);
      this.parent = new Int32Array(nodes * states);
      this.via = new Int32Array(nodes * states);
      this.visit = 0;
    }
    const { visited, parent, via } = this;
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
        const at = queue[i]!;
        const state = at % states;
        const node = (at - state) / states;
        if (node >= transactions !== isOnward) continue;
        const end = start[node + 1]!;
        this.left -= end - start[node]! + 1;
        if (this.left < 0) return OUT_OF_BUDGET;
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
            parent[reached] = at;
            via[reached] = edge;
            if (around === undefined || around.takes(reached)) return reached;
          }
          if (to === goal) continue;
          visited[reached] = visit;
          parent[reached] = at;
          via[reached] = edge;
          if (isOnward) queue.push(reached);
          else nextQueue.push(reached);
        }
      }
      [queue, nextQueue] = [nextQueue, queue];
      nextQueue.length = 0;
    }
    return NOT_FOUND;
  }

  /** Returns `from` if it is a transaction, or else the transactions that the junction leads to, except `without`. */
  private startNodes(from: number, without: number): readonly number[] {
    const { transactions, start, target } = this.graph;
    if (from < transactions) return [from];
    const behind = new Set([from]);
    for (const node of behind) {
      if (node < transactions) continue;
      for (let edge = start[node]!; edge < start[node + 1]!; edge++)
        if (target[edge] !== without) behind.add(target[edge]!);
    }
    this.left -= behind.size;
    return [...behind].filter((node) => node < transactions);
  }

  private comesBefore(node: number, other: number): boolean {
    return this.order !== undefined && precedes(this.order, this.whole[node]!, this.whole[other]!);
  }

  /** Returns the cycle formed by the candidate edge and the walk that ended at `end`. */
  private closed(candidate: number, end: number, { states }: Automaton): CycleStep[] {
    return this.stepsOver([candidate, ...this.edgesTo(end)], Math.floor(end / states));
  }

  /** Returns the cycle formed by a walk and the order step back to its start. */
  private bridged(end: number, { states }: Automaton): CycleStep[] {
    const edges = this.edgesTo(end);
    const steps = this.stepsOver(edges, Math.floor(end / states));
    const { kind } = this.order!;
    return [...steps, { from: steps.at(-1)!.to, to: steps[0]!.from, kind, reason: NO_REASON }];
  }

  private edgesTo(end: number): number[] {
    const edges: number[] = [];
    for (let at = end; this.parent[at]! >= 0; at = this.parent[at]!) edges.push(this.via[at]!);
    return edges.reverse();
  }

  /** Converts consecutive edges into steps between transactions, collapsing junctions. */
  private stepsOver(edges: readonly number[], last: number): CycleStep[] {
    const { graph, whole } = this;
    const begins = edges.filter((edge) => !isOnward(graph, edge));
    return begins.map((edge, i) => ({
      from: whole[this.sourceOf(edge)]!,
      to: whole[i + 1 < begins.length ? this.sourceOf(begins[i + 1]!) : last]!,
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
    const again = steps.findIndex(({ from }, i) => {
      if (firstAt.has(from)) return true;
      firstAt.set(from, i);
      return false;
    });
    if (again < 0) return steps;
    const at = firstAt.get(steps[again]!.from)!;
    const inner = steps.slice(at, again);
    const isAdjacent = (inner[0]!.kind & RW) !== 0 && (inner.at(-1)!.kind & RW) !== 0;
    steps = inner.length > 1 && !isAdjacent ? inner : [...steps.slice(0, at), ...steps.slice(again)];
  }
}
