/** The facts from a target's earlier searches that set the order of the next. All keys and statements are digests. */

export interface RouteState {
  /** The number of the latest search that recorded it. */
  readonly search: number;
  /** One digest for each distinct list of statements that its requests sent. */
  readonly statements: readonly string[];
}

export interface PairState {
  /** The number of the latest search that had it, even if that left it out. */
  readonly search: number;
  /** For each stage that it has had, the number of the latest search that gave it that stage. */
  readonly turns: readonly number[];
  /** Set from a change of its routes until it has had its first stage, and has no failing finding. */
  readonly isUnresolved?: true;
  readonly hasFinding?: true;
}

export interface OrderState {
  /** By `ROUTE/SOURCE`. Each source of requests has its own entries, because it may reach only some of a route's code. */
  readonly routes: Readonly<Record<string, RouteState>>;
  readonly pairs: Readonly<Record<string, PairState>>;
}

export const emptyOrderState: OrderState = { routes: {}, pairs: {} };

/** The reasons for the order of a search. */
export interface OrderReasons {
  readonly changedRoutes: readonly string[];
  readonly newRoutes: readonly string[];
  readonly pairsUnresolved: number;
  readonly pairsLeftOut: number;
}
