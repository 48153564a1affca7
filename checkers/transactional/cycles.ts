/**
 * Finds the classes of cycles in a dependency graph, with a shortest cycle of each class in each component.
 *
 * Whether a strongly connected component has a cycle of a given class, or of a more severe one, is decided in linear
 * time from the components of subgraphs. The exception is G-single-item, which needs a reachability test for each rw edge.
 *
 * The search first tries every edge to depths one, two, and three. It then runs a breadth-first search from each edge,
 * limited to the length of the best cycle so far. Both phases share a budget of edge visits. If it runs out, a reported
 * cycle may not be the shortest, and G-single-item may remain undecided.
 */
import { ComponentSearch, type Cycle } from './component-search.ts';
import { cyclicComponents, kindFilter, nodesOnOrAfterCycles, type Subgraph, SubgraphExtractor } from './components.ts';
import { atLeastAsSevere, type CycleClass, cycleClasses, type Orders, rolesOf } from './cycle-classes.ts';
import { BY_PROCESS, BY_REALTIME, type Graph, PROCESS, REALTIME } from './graph.ts';

export interface CycleFindings {
  /** The cycles of each anomaly, shortest first: at most one per component and `examplesMax` in total. */
  readonly cycles: ReadonlyMap<string, readonly Cycle[]>;
  /** The anomalies that the budget left undecided and that no more severe finding covers. */
  readonly undecided: readonly string[];
}

/** The search for a class stops once this many components have produced an example. */
const examplesMax = 8;

/** The total number of edge visits. A million takes about 10 ms. */
export const defaultBudget = 300_000_000;

/** The minimum number of edge visits for each class in each component. */
const defaultMinimumShare = 50_000;

/** Finds the cycles in `graph`. Linear if there are none, and otherwise bounded by `budget`. */
export function findCycles(graph: Graph, budget = defaultBudget, minimumShare = defaultMinimumShare): CycleFindings {
  const found = new Map<string, Cycle[]>();
  const undecidedAnomalies = new Set<string>();
  const allKinds = kindFilter(() => true);
  const candidateNodes = nodesOnOrAfterCycles(graph);
  if (candidateNodes.length === 0) return { cycles: found, undecided: [] };
  const cyclicPart = new SubgraphExtractor(graph).extract(candidateNodes, allKinds);
  const components = cyclicComponents(cyclicPart.graph, allKinds);
  const extractor = new SubgraphExtractor(cyclicPart.graph);
  const orders = ordersIn(graph);
  const total = components.reduce((sum, component) => sum + component.length, 0);
  const isWanted = (anomaly: string): boolean => (found.get(anomaly)?.length ?? 0) < examplesMax;
  for (const component of components) {
    const wanted = orders.flatMap((suffix) => cycleClasses.map((cycleClass) => cycleClass + suffix)).filter(isWanted);
    if (wanted.length === 0) break;
    const part = partOf(cyclicPart, extractor.extract(component, allKinds));
    const componentFindings = searchComponent(
      graph,
      part,
      orders,
      new Set(wanted),
      (budget / total) * component.length,
      minimumShare,
    );
    for (const cycle of componentFindings.cycles.values()) {
      const examples = found.get(cycle.anomaly);
      if (examples === undefined) found.set(cycle.anomaly, [cycle]);
      else if (examples.length < examplesMax) examples.push(cycle);
    }
    for (const anomaly of componentFindings.undecided) undecidedAnomalies.add(anomaly);
  }
  for (const cycles of found.values()) cycles.sort((a, b) => a.steps.length - b.steps.length);
  return { cycles: found, undecided: [...undecidedAnomalies] };
}

/** Returns the suffixes for the orders that the graph uses, starting with the empty suffix. */
function ordersIn(graph: Graph): readonly Orders[] {
  let present = graph.order?.kind ?? 0;
  for (const kind of graph.kind) present |= kind;
  const orders: Orders[] = [''];
  if ((present & (PROCESS | BY_PROCESS)) !== 0) orders.push('-process');
  if ((present & (REALTIME | BY_REALTIME)) !== 0) orders.push('-realtime');
  return orders;
}

/** Maps the nodes of `inner`, a subgraph of `part`, back to the original graph. */
function partOf(part: Subgraph, inner: Subgraph): Subgraph {
  return {
    graph: inner.graph,
    originalIds: inner.originalIds.map((node) => (node < 0 ? node : part.originalIds[node]!)),
  };
}

interface ComponentFindings {
  /** The shortest cycle of each anomaly. */
  readonly cycles: ReadonlyMap<string, Cycle>;
  readonly undecided: readonly string[];
}

interface PendingSearch {
  readonly search: ComponentSearch;
  readonly cycleClass: CycleClass;
  readonly suffix: Orders;
}

/**
 * Searches a component, and the smaller ones that remain when orders are ignored. The budget is divided by class and
 * size, and any remainder goes to the searches that ran out.
 */
function searchComponent(
  graph: Graph,
  part: Subgraph,
  orders: readonly Orders[],
  wanted: ReadonlySet<string>,
  budget: number,
  minimumShare: number,
): ComponentFindings {
  const cycles = new Map<string, Cycle>();
  let pending: PendingSearch[] = [];
  let remainingBudget = budget;
  const runSearch = ({ search, cycleClass, suffix }: PendingSearch, share: number): void => {
    const { cycle, decided, spent } = search.search(cycleClass, share);
    remainingBudget -= spent;
    if (!decided || cycle?.shortest === false) pending.push({ search, cycleClass, suffix });
    if (cycle === undefined) return;
    const existing = cycles.get(cycle.anomaly);
    if (existing === undefined || isBetter(cycle, existing)) cycles.set(cycle.anomaly, cycle);
  };

  const extractor = new SubgraphExtractor(part.graph);
  for (const suffix of orders) {
    const roles = rolesOf('G2-item', suffix);
    const allowed = kindFilter((kind) => roles[kind] !== 0);
    const components = cyclicComponents(part.graph, allowed);
    const total = components.reduce((sum, component) => sum + component.length, 0);
    for (const component of components) {
      const share = (budget / orders.length / cycleClasses.length) * (component.length / total);
      const search = new ComponentSearch(partOf(part, extractor.extract(component, allowed)), graph.order, suffix);
      for (const cycleClass of cycleClasses) {
        if (wanted.has(cycleClass + suffix))
          runSearch({ search, cycleClass, suffix }, Math.max(Math.floor(share), minimumShare));
      }
    }
  }
  const retries = pending;
  pending = [];
  retries.forEach((one, i) => {
    const share = Math.floor(remainingBudget / (retries.length - i));
    if (share > minimumShare) runSearch(one, share);
    else pending.push(one);
  });
  const undecidedSearches = pending.filter(
    ({ cycleClass, suffix }) => !atLeastAsSevere(cycleClass, suffix).some((name) => cycles.has(name)),
  );
  return { cycles, undecided: [...new Set(undecidedSearches.map(({ cycleClass, suffix }) => cycleClass + suffix))] };
}

const isBetter = (cycle: Cycle, existing: Cycle): boolean =>
  cycle.steps.length < existing.steps.length || (cycle.steps.length === existing.steps.length && cycle.shortest);
