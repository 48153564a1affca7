/** The types of a scenario's `hold`, which stops one statement or request on its way to the server. */

/** Selects a SQL statement, a Redis command, or an HTTP request. All given fields must match. */
export interface RequestMatch {
  /**
   * Whole words that the request contains, such as `INSERT INTO tickets` or `POST /charges`. Case, spacing, double quotes,
   * and the schema `public` are ignored. A RegExp is tested against the request's exact text, on one line.
   */
  readonly text?: string | RegExp | undefined;
  /** The sending node, role, or Compose service. In the simulator, `scenario` selects the scenario's own HTTP requests. */
  readonly from?: string | undefined;
  /** The receiving node, role, database, or Compose service. */
  readonly to?: string | undefined;
  /** The number of matching requests to ignore first. Default: 0. */
  readonly skip?: number | undefined;
}

/** The long form of the argument of `hold`. */
export interface HoldOptions extends RequestMatch {
  /** The longest wait for `reached`, and then for `release`. The run is unknown if it expires. Default: 10 s and 30 s. */
  readonly timeoutMs?: number | undefined;
}

/** A statement or request that a hold has stopped. */
export interface HeldRequest {
  /** The sending node, or `scenario`. */
  readonly from: string;
  /** The receiving node. */
  readonly to: string;
  /** The text that was matched, such as `INSERT INTO tickets VALUES ($1) [7]`. */
  readonly text: string;
}

/** The result of `hold`. */
export interface Hold {
  /** Resolves once a request is held. If none arrives in time, it rejects and the run is unknown. */
  readonly reached: Promise<HeldRequest>;
  /** Lets the request continue. Further calls do nothing. If no request has been held yet, the run is unknown. */
  release(): void;
}

/** The sender of the requests that come from ftest's own process. */
export const scenarioSender = 'scenario';

export const holdTimeoutMsMax = 86_400_000;
