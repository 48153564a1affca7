/**
 * Searches for a total order of transactions that explains their reads under a consistency model.
 *
 * The search keeps a graph of known precedence: reads-from, the write orders that list reads reveal, and process or
 * real-time order if the model requires it. It sorts the graph topologically, close to completion order, which also
 * fixes each key's version order. If the model's guarantee holds in that order, the order is the proof.
 *
 * Otherwise there are violations: prohibited cycles that depend on the chosen version orders. If all but one of a
 * cycle's orderings are already known, the remaining one must be reversed, and the graph learns that edge. This is the
 * saturation of Biswas and Enea (OOPSLA 2019), applied lazily. If nothing can be learned, the search tries both
 * orderings. A cycle in the graph itself proves that no legal order exists.
 */
import { int32Column } from '../../columns.ts';
import { type Nested, nested, runNested } from '../../nested.ts';
import type { RequiredOrder } from '../verdict.ts';
import { ForcedOrders } from './forced-orders.ts';
import type { ModelGuarantee } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { pointGraphOf, stepsOf } from './point-graph.ts';
import { CHOSEN, INFERRED, type Link, OBSERVED_ORDER, PrecedenceGraph, READ_OF } from './precedence.ts';
import { SatSolver } from './sat-solver.ts';
import { type TimeEdges, timeEdgesOf } from './time-edges.ts';
import { NONE, type VersionOrders, versionOrdersIn } from './version-orders.ts';
import { antiDependency, readFrom, type Step, type Violation, writeDependency } from './violation.ts';
import { VisibilityCheck } from './visibility-check.ts';

export interface Requirements {
  readonly guarantee: ModelGuarantee;
  readonly keptOrder: RequiredOrder;
  /** Whether a read must follow the write that it observed. False only for read-uncommitted. */
  readonly trustsReads: boolean;
}

/** The justification for an inferred edge. */
export interface Justification {
  /** The violation that the opposite order would cause. Absent if the edge was found by case analysis. */
  readonly violation?: Violation;
  /** Alternatively, the anti-dependency that the edge represents. */
  readonly antiDependency?: Step;
  /** The paths that establish the other version orders involved. */
  readonly known: readonly (readonly Link[])[];
  /** For a case analysis, the contradiction that the opposite order leads to. */
  readonly refuted?: Contradiction;
}

export interface Contradiction {
  /** Several contradictions that together exclude every choice. */
  readonly parts?: readonly Contradiction[];
  /** A cycle in the graph. Alternatively, `violation` is a violation whose version orders are all known. */
  readonly cycleLinks?: readonly Link[];
  readonly violation?: Violation;
  readonly known: readonly (readonly Link[])[];
}

export type Outcome =
  | { readonly found: 'order'; readonly order: Int32Array }
  | { readonly found: 'contradiction'; readonly contradiction: Contradiction }
  | { readonly found: 'nothing' };

/** The maximum number of cycles to collect from one assignment before solving again. */
const cyclesMax = 5_000;

/** The cost of keeping one step of a cycle, in edge visits. It bounds the memory that a budget can take. */
const stepCost = 100;

/** The maximum number of violations to collect from one candidate order. */
const violationsMax = 20_000;

/** The transactions that may be visited in total to count open pairs. A pair whose search is cut short is open. */
const openPairsBudget = 20_000_000;

export class OrderSearch {
  readonly conclusions: Justification[] = [];
  private readonly observed: Observed;
  private readonly requirements: Requirements;
  private readonly time: TimeEdges;
  private readonly graph: PrecedenceGraph;
  private readonly visibility: VisibilityCheck;
  /** The remaining budget. */
  remainingBudget: number;
  /** The transactions in their most likely order. */
  roots: Int32Array;
  private isSaturated = false;
  /** The anti-dependencies already learned, each pair of transactions encoded as one number. */
  private readonly learnedAntiDependencies = new Set<number>();

  /** `budget` is the approximate number of edges that the search may visit. */
  constructor(observed: Observed, requirements: Requirements, budget: number, likelyOrder?: Int32Array) {
    this.observed = observed;
    this.requirements = requirements;
    this.remainingBudget = budget;
    this.time = timeEdgesOf(observed, requirements.keptOrder);
    this.roots = likelyOrder ?? this.time.byReturn;
    this.visibility = new VisibilityCheck(observed, this.time.before);
    const { length, reader, readOf, writer, writes, successions } = observed;
    this.graph = new PrecedenceGraph(length + this.time.nodes);
    this.time.addTo(this.graph, length, (t) => t);
    if (requirements.trustsReads) {
      for (let r = 0; r < reader.length; r++) {
        if (readOf[r]! < writes) this.graph.add(writer[readOf[r]!]!, reader[r]!, READ_OF, r);
      }
    }
    // Under read-uncommitted, an observed write may have been rolled back.
    const known = requirements.trustsReads ? successions.length : observed.certainSuccessions;
    for (let i = 0; i < known; i += 2) {
      this.graph.add(writer[successions[i]!]!, writer[successions[i + 1]!]!, OBSERVED_ORDER, i);
    }
    this.graph.build();
  }

  /** Decides whether a legal order exists, using the SAT solver. Each violation becomes a clause, so none recurs. */
  decide(): Outcome {
    const { graph, observed } = this;
    const { writer, writes, keys } = observed;
    const clauses = new SatSolver();
    const choiceOf = new Map<number, number>();
    const pairs: Step[] = [];
    const reasons = new Map<number, Contradiction>();
    const cycles: (readonly Link[])[] = [];
    const known = (step: Step): readonly Link[] | undefined => {
      const [from, to] = [writer[step.version]!, writer[step.later]!];
      return graph.path(from, to, graph.position[from]!);
    };
    /** Returns the literal that reverses the order of a step's two versions. */
    const reversed = (step: Step, newSteps: Step[]): number => {
      const size = writes + keys;
      const existing = choiceOf.get(step.version * size + step.later);
      if (existing !== undefined) return existing * 2 + 1;
      const opposite = choiceOf.get(step.later * size + step.version);
      if (opposite !== undefined) return opposite * 2;
      const distance = graph.position[writer[step.later]!]! - graph.position[writer[step.version]!]!;
      const choice = clauses.addVariable(distance / graph.nodes);
      choiceOf.set(step.version * size + step.later, choice);
      pairs.push(step);
      newSteps.push(step);
      return choice * 2 + 1;
    };
    const cycleLinks = graph.cycle(this.roots);
    const contradiction = cycleLinks === undefined ? this.prune() : { cycleLinks, known: [] };
    if (contradiction !== undefined) return { found: 'contradiction', contradiction };
    const baseCheckpoint = graph.checkpoint;
    for (;;) {
      const workBefore = graph.work;
      graph.retractTo(baseCheckpoint);
      for (let choice = 0; choice < pairs.length; choice++) {
        const { version, later } = pairs[choice]!;
        const [from, to] = clauses.isLikely(choice) ? [version, later] : [later, version];
        graph.learn(writer[from]!, writer[to]!, CHOSEN, choice);
      }
      cycles.length = 0;
      const isAffordable = (): boolean => graph.work - workBefore <= this.remainingBudget;
      graph.sortTopologically(this.roots, (cycle) => cycles.push(cycle) < cyclesMax && isAffordable());
      if (cycles.length > 0) {
        const opposites = pairs.map((_, choice) => choice * 2 + (clauses.isLikely(choice) ? 1 : 0));
        for (const cycle of cycles) {
          const chosen = cycle.filter(({ kind }) => kind === CHOSEN);
          reasons.set(clauses.add(chosen.map(({ reason }) => opposites[reason]!)), { cycleLinks: cycle, known: [] });
          this.remainingBudget -= stepCost * cycle.length;
        }
      } else {
        const orders = versionOrdersIn(graph.order, observed);
        const violations = this.violations(orders);
        if (violations.length === 0) {
          return { found: 'order', order: graph.order.filter((node) => node < observed.length) };
        }
        const newSteps: Step[] = [];
        const found = violations.map((violation) => ({
          violation,
          literals: violation
            .filter(({ version }) => version !== NONE && version < writes)
            .map((step) => reversed(step, newSteps)),
        }));
        graph.retractTo(baseCheckpoint);
        for (const step of newSteps) {
          if (!isAffordable()) break;
          const path = known(step);
          if (path !== undefined) reasons.set(clauses.add([reversed(step, newSteps) ^ 1]), { known: [path] });
        }
        for (const { violation, literals } of found) reasons.set(clauses.add(literals), { violation, known: [] });
        this.remainingBudget -= stepCost * violations.reduce((sum, { length }) => sum + length, 0);
      }
      this.remainingBudget -= graph.work - workBefore + observed.writes + observed.reader.length + pairs.length;
      const before = clauses.work;
      const isSolved = this.remainingBudget < 0 ? undefined : clauses.solve(this.remainingBudget);
      this.remainingBudget -= clauses.work - before;
      if (isSolved === undefined) return { found: 'nothing' };
      if (isSolved) continue;
      const parts = clauses.core().map((number) => reasons.get(number)!);
      return { found: 'contradiction', contradiction: { known: [], parts } };
    }
  }

  /** Learns the write orders that need no search, and improves the likely order with them. */
  private prune(): Contradiction | undefined {
    const { graph, observed } = this;
    const { guarantee } = this.requirements;
    if (guarantee.kind !== 'points' || guarantee.points === 'each-read') {
      this.saturate();
      return undefined;
    }
    const forced = new ForcedOrders(observed, guarantee, this.time, this.conclusions);
    const contradiction = forced.derive(this.remainingBudget / 2, (from, to, reason) =>
      graph.learn(from, to, INFERRED, reason),
    );
    this.remainingBudget -= forced.graph.work;
    // The estimate misplaces weakly connected transactions, so it must be clearly better than lines listed by time.
    const staleIn = (order: Int32Array): number => versionOrdersIn(order, observed).stale.length;
    const estimated = forced.estimatedOrder();
    if (2 * staleIn(estimated) < staleIn(this.roots)) this.roots = estimated;
    return contradiction;
  }

  /** Like `decide`, but uses deduction and case analysis, so that a contradiction can be explained step by step. */
  search(): Outcome {
    return runNested(this.deduce());
  }

  private *deduce(): Nested<Outcome> {
    const { graph, observed } = this;
    for (;;) {
      const workBefore = graph.work;
      const cycleLinks = graph.cycle(this.roots);
      if (cycleLinks !== undefined) return { found: 'contradiction', contradiction: { cycleLinks, known: [] } };
      const orders = versionOrdersIn(graph.order, observed);
      if (!this.isSaturated && orders.stale.length > 0 && this.saturate()) continue;
      const violations = this.violations(orders);
      if (violations.length === 0) {
        return { found: 'order', order: graph.order.filter((node) => node < observed.length) };
      }
      const openSteps: Step[] = [];
      const learned = new Set<number>();
      const checkpoint = graph.checkpoint;
      for (const violation of violations) {
        const { unknown, known } = this.splitByCertainty(violation);
        if (unknown.length === 0) return { found: 'contradiction', contradiction: { violation, known } };
        if (unknown.length > 1) {
          openSteps.push(this.nearest(unknown));
          continue;
        }
        this.reverse(unknown[0]!, { violation, known }, learned);
      }
      this.remainingBudget -= graph.work - workBefore + observed.length;
      if (this.remainingBudget < 0) return { found: 'nothing' };
      if (graph.checkpoint > checkpoint) continue;
      // Completion order is usually wrong in a few unrelated places, so try reversing all of them before just one.
      const outcome =
        (openSteps.length > 1 ? yield* this.tryReversing(openSteps) : undefined) ??
        (yield* this.tryReversing(openSteps.slice(0, 1)));
      if (outcome !== undefined) return outcome;
    }
  }

  /** Returns the step whose versions are closest in the current order, because it is the most likely to be reversed. */
  private nearest(steps: readonly Step[]): Step {
    const { position } = this.graph;
    const { writer } = this.observed;
    const distance = ({ version, later }: Step): number => position[writer[later]!]! - position[writer[version]!]!;
    return steps.reduce((closest, step) => (distance(step) < distance(closest) ? step : closest));
  }

  /**
   * Applies atomic visibility, which most models guarantee. If a transaction reads a key from A and anything from B,
   * and B also wrote that key, then B's version precedes A's. Returns whether an edge was learned. Linear in the writes
   * of the transactions that each reader reads from.
   */
  private saturate(): boolean {
    this.isSaturated = true;
    const { guarantee } = this.requirements;
    const isGuaranteed =
      guarantee.kind === 'visibility'
        ? !guarantee.isIncremental
        : guarantee.kind === 'points' && guarantee.points !== 'each-read';
    if (!isGuaranteed) return false;
    const { length, keys, readStart, readKey, readOf, writer, writes, writeStart, writeKey } = this.observed;
    const readBy = int32Column(keys).fill(NONE);
    const learned = new Set<number>();
    for (let t = 0; t < length; t++) {
      const [first, end] = [readStart[t]!, readStart[t + 1]!];
      if (end - first < 2) continue;
      for (let r = first; r < end; r++) readBy[readKey[r]!] = r;
      for (let r = first; r < end; r++) {
        if (readOf[r]! >= writes) continue;
        const other = writer[readOf[r]!]!;
        for (let w = writeStart[other]!; w < writeStart[other + 1]!; w++) {
          const read = readBy[writeKey[w]!]!;
          if (read < first || read >= end || readOf[read] === w || readOf[read]! >= writes) continue;
          const step = antiDependency(t, other, read, readOf[read]!, w);
          if (writer[step.version] === other) continue;
          this.reverse(step, { violation: [step, readFrom(other, t, r)], known: [] }, learned);
        }
      }
    }
    return learned.size > 0;
  }

  /** Tries reversing `steps`. Returns undefined on a contradiction, and learns the original order of a single step. */
  private *tryReversing(steps: readonly Step[]): Nested<Outcome | undefined> {
    const { graph, observed } = this;
    const { writer } = observed;
    const before = graph.checkpoint;
    const learned = new Set<number>();
    for (const step of steps) this.reverse(step, { known: [] }, learned);
    const outcome = yield* nested(this.deduce());
    if (outcome.found !== 'contradiction') return outcome;
    graph.retractTo(before);
    this.learnedAntiDependencies.clear();
    const [step, ...others] = steps;
    if (step === undefined || others.length > 0) return undefined;
    const reason = this.conclusions.push({ known: [], refuted: outcome.contradiction }) - 1;
    graph.learn(writer[step.version]!, writer[step.later]!, INFERRED, reason);
    return undefined;
  }

  /** Learns that a step's two versions must be in the opposite order. */
  private reverse({ version, later }: Step, justification: Justification, learned: Set<number>): void {
    const { writer, writes, keys } = this.observed;
    const pair = later * (writes + keys) + version;
    if (learned.has(pair)) return;
    learned.add(pair);
    this.graph.learn(writer[later]!, writer[version]!, INFERRED, this.conclusions.push(justification) - 1);
  }

  /** Splits a violation's version orderings into the unknown ones, deduplicated, and paths that prove the rest. */
  private splitByCertainty(violation: Violation): {
    readonly unknown: readonly Step[];
    readonly known: readonly (readonly Link[])[];
  } {
    const { writer, writes } = this.observed;
    const { graph } = this;
    const unknown: Step[] = [];
    const known: (readonly Link[])[] = [];
    for (const step of violation) {
      if (step.version === NONE || step.version >= writes) continue;
      if (unknown.some(({ version, later }) => version === step.version && later === step.later)) continue;
      const [from, to] = [writer[step.version]!, writer[step.later]!];
      const path = graph.path(from, to, graph.position[from]!);
      if (path === undefined) unknown.push(step);
      else {
        known.push(path);
        if (step.kind === 'rw') this.learnAntiDependency(step, path);
      }
    }
    return { unknown, known };
  }

  /** Counts the adjacent writes of a key, in the last order tried, whose relative order is not known. */
  openPairs(): number {
    const { graph, observed } = this;
    const { previous } = versionOrdersIn(graph.order, observed);
    const nodesMax = Math.ceil(openPairsBudget / observed.writes);
    let openSteps = 0;
    for (let w = 0; w < observed.writes; w++) {
      if (previous[w] === NONE) continue;
      const from = observed.writer[previous[w]!]!;
      if (graph.path(from, observed.writer[w]!, graph.position[from]!, nodesMax) === undefined) openSteps++;
    }
    return openSteps;
  }

  /** If transactions take effect at a single point, learns that a reader precedes the overwriter of its version. */
  private learnAntiDependency(step: Step, path: readonly Link[]): void {
    const { guarantee } = this.requirements;
    const { graph, observed } = this;
    if (guarantee.kind !== 'points' || guarantee.points !== 'one') return;
    const pair = step.from * observed.length + step.to;
    if (this.learnedAntiDependencies.has(pair)) return;
    this.learnedAntiDependencies.add(pair);
    graph.learn(step.from, step.to, INFERRED, this.conclusions.push({ antiDependency: step, known: [path] }) - 1);
  }

  private violations(orders: VersionOrders): Violation[] {
    const { guarantee } = this.requirements;
    const found: Violation[] = [];
    if (guarantee.kind === 'order' || orders.stale.length === 0) return found;
    const { observed, graph, visibility } = this;
    if (guarantee.kind === 'visibility') {
      visibility.work = 0;
      visibility.findViolations(guarantee, orders, graph.position, (violation) => {
        found.push(violation);
        return found.length < violationsMax && visibility.work <= this.remainingBudget;
      });
      this.remainingBudget -= visibility.work;
    } else if (guarantee.kind === 'updates') {
      for (const read of orders.stale) {
        const violation = lostUpdate(read, orders, observed);
        if (violation !== undefined) found.push(violation);
      }
    } else if (guarantee.kind === 'points') {
      const pointGraph = pointGraphOf(guarantee, observed, orders, this.time);
      pointGraph.graph.sortTopologically(this.transactionsInOrder(), (cycle) => {
        found.push(stepsOf(cycle, pointGraph, observed, orders));
        return found.length < violationsMax && pointGraph.graph.work <= this.remainingBudget;
      });
      this.remainingBudget -= pointGraph.graph.work;
    } else this.updateViolations(orders, found);
    return found;
  }

  /** Returns the transactions in the graph's order. Sorting from these roots also reaches their read points. */
  private transactionsInOrder(): Int32Array {
    return this.graph.order.filter((node) => node < this.observed.length);
  }

  private updateViolations(orders: VersionOrders, found: Violation[]): void {
    const { observed } = this;
    const { writeStart, readStart, readOf, reader, writer, writes } = observed;
    const writesAny = (t: number): boolean => writeStart[t] !== writeStart[t + 1];
    const pointGraph = pointGraphOf({ kind: 'points', points: 'one' }, observed, orders, this.time, writesAny);
    const updates = this.transactionsInOrder().filter(writesAny);
    pointGraph.graph.sortTopologically(updates, (cycle) => {
      found.push(stepsOf(cycle, pointGraph, observed, orders));
      return found.length < violationsMax && pointGraph.graph.work <= this.remainingBudget;
    });
    if (found.length > 0) return;
    const { position } = pointGraph.graph;
    for (let read = 0; read < reader.length; read++) {
      const t = reader[read]!;
      const later = orders.next[readOf[read]!]!;
      if (later === NONE || writesAny(t)) continue;
      const overwriter = writer[later]!;
      for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
        if (readOf[r]! >= writes) continue;
        const source = writer[readOf[r]!]!;
        if (position[source]! < position[overwriter]!) continue;
        const path = pointGraph.graph.path(overwriter, source, position[overwriter]! - 1);
        if (path === undefined) continue;
        found.push([
          antiDependency(t, overwriter, read, readOf[read]!, later),
          ...stepsOf(path, pointGraph, observed, orders),
          readFrom(source, t, r),
        ]);
        break;
      }
    }
  }
}

/**
 * Detects G-cursor: a transaction read a key and then wrote it, with another transaction's version in between. For
 * registers, only the last read before the write counts. For lists, every earlier read counts, as in Elle.
 */
function lostUpdate(
  read: number,
  { next, rank }: VersionOrders,
  { isOfLists, isReread, reader, readKey, readOf, readOp, readStart, writeStart, writeKey, writeOp, writer }: Observed,
): Violation | undefined {
  if (!isOfLists && isReread[read] === 1) return undefined;
  const t = reader[read]!;
  const later = next[readOf[read]!]!;
  for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
    if (writeKey[w] !== readKey[read] || later === NONE || rank[later]! >= rank[w]!) continue;
    let last = readStart[t + 1]! - 1;
    while (last > read && (readKey[last] !== readKey[read] || readOp[last]! > writeOp[w]!)) last--;
    if ((last !== read && !isOfLists) || readOp[read]! > writeOp[w]!) continue;
    const other = writer[later]!;
    return [antiDependency(t, other, read, readOf[read]!, later), writeDependency(other, t, later, w)];
  }
  return undefined;
}
