/** Compares a search with the earlier ones, and says what the next should know. It never affects what counts as tested. */

import { groupBy } from '../../checkers/group-by.ts';
import type { OrderReasons, OrderState, PairState, RouteState } from '../model/order-state.ts';
import type { Priority } from './agenda.ts';
import type { Pair } from './pairs.ts';
import { digestOf, routeOf, statementDigestsOf } from './route-digests.ts';
import type { TestRequest } from './test-requests.ts';

/** The work that a search has done on a pair. */
export interface PairProgress {
  readonly pair: Pair;
  readonly stagesDone: number;
  readonly hasFinding: boolean;
  readonly fails: boolean;
}

export class SearchMemory {
  readonly #earlier: OrderState;
  readonly #isAccepting: boolean;
  readonly #number: number;
  readonly #routes: Record<string, RouteState> = {};
  readonly #changes = new Map<string, 'new' | 'changed'>();
  readonly #keys = new Map<Pair, string>();
  readonly #similarPairs = new Map<string, number>();
  /** Without any route in common, the earlier searches say nothing about this one. */
  #isComparable = false;

  constructor(earlier: OrderState, isAccepting = false) {
    this.#earlier = earlier;
    this.#isAccepting = isAccepting;
    this.#number = 1 + Object.values(earlier.routes).reduce((latest, { search }) => Math.max(latest, search), 0);
  }

  /** All recordings must be added before any pair. */
  addRecording(source: string, requests: readonly TestRequest[]): void {
    const byRoute = groupBy(Object.entries(this.#earlier.routes), ([key]) => key.split('/')[0]);
    const usable = requests.filter(({ exclusion }) => exclusion === undefined);
    for (const [route, own] of groupBy(usable, routeOf)) {
      const key = `${digestOf(route)}/${digestOf(source)}`;
      const statements = statementDigestsOf(own);
      const known =
        this.#earlier.routes[key]?.statements ?? byRoute.get(digestOf(route))?.flatMap(([, each]) => each.statements);
      this.#routes[key] = { search: this.#number, statements };
      this.#isComparable ||= known !== undefined;
      if (known === undefined) this.#changes.set(route, 'new');
      else if (statements.some((each) => !known.includes(each))) this.#changes.set(route, 'changed');
    }
  }

  addPair(pair: Pair): void {
    const requests = [pair.first, pair.second].map((each) => [routeOf(each), each.reply.kind, each.writes.toSorted()]);
    const kind = digestOf(pair.form, requests);
    const count = this.#similarPairs.get(kind) ?? 0;
    this.#similarPairs.set(kind, count + 1);
    this.#keys.set(pair, digestOf(kind, count));
  }

  /** Returns the names of its requests whose routes are new or have changed. */
  changedRequestsOf({ first, second }: Pair): readonly string[] {
    const changed = [first, second].filter((each) => this.#isComparable && this.#changes.has(routeOf(each)));
    return [...new Set(changed.map(({ name }) => name))];
  }

  priorityOf(pair: Pair): Priority {
    if (this.changedRequestsOf(pair).length > 0) return { urgency: 'changed', turns: [] };
    const { turns = [], isUnresolved, hasFinding } = this.#stateOf(pair) ?? {};
    return { urgency: isUnresolved || (hasFinding && this.#isAccepting) ? 'unresolved' : undefined, turns };
  }

  /** Undefined for a first search. */
  get reasons(): OrderReasons | undefined {
    if (!this.#isComparable || this.#keys.size === 0) return undefined;
    const pairs = [...this.#keys.keys()];
    const routes = [...new Set(pairs.flatMap(({ first, second }) => [first, second].map(routeOf)))];
    const priorities = pairs.map((pair) => this.priorityOf(pair));
    return {
      changedRoutes: routes.filter((route) => this.#changes.get(route) === 'changed'),
      newRoutes: routes.filter((route) => this.#changes.get(route) === 'new'),
      pairsUnresolved: priorities.filter(({ urgency }) => urgency === 'unresolved').length,
      pairsLeftOut: priorities.filter(({ urgency, turns }) => urgency === undefined && turns.length === 0).length,
    };
  }

  /** Returns only the entries of this search's routes and pairs. */
  updateFor(progress: readonly PairProgress[]): OrderState {
    const pairs = progress.map((each) => [this.#keys.get(each.pair)!, this.#stateAfter(each)] as const);
    return { routes: this.#routes, pairs: Object.fromEntries(pairs) };
  }

  #stateOf(pair: Pair): PairState | undefined {
    return this.#earlier.pairs[this.#keys.get(pair)!];
  }

  #stateAfter({ pair, stagesDone, hasFinding, fails }: PairProgress): PairState {
    const earlier = this.#stateOf(pair);
    const { urgency, turns } = this.priorityOf(pair);
    // An earlier finding may have come from a stage that this search has not reached.
    const mayRemain = earlier?.hasFinding === true && !hasFinding && stagesDone < Math.max(1, turns.length);
    const isUnresolved = (urgency === 'changed' || earlier?.isUnresolved) && (stagesDone === 0 || fails || mayRemain);
    return {
      search: this.#number,
      turns: [...Array<number>(stagesDone).fill(this.#number), ...turns.slice(stagesDone)],
      ...(isUnresolved && { isUnresolved: true }),
      ...((hasFinding || mayRemain) && { hasFinding: true }),
    };
  }
}
