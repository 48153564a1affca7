/** The parts of a scenario's `sql` and of audits that depend on the kind of database. */

export const queryTimeoutMs = 30_000;

/** The number of a violation's rows that an audit reports. */
export const rowsMax = 5;

export interface Evaluation {
  /** Changes when a transaction has written. */
  readonly snapshot: string;
  readonly count: number;
  /** The first few rows, without credentials. A number that JavaScript would round is text. */
  readonly rows: readonly unknown[];
}

export interface AuditSession {
  /** Runs a query that may only read, on one snapshot. */
  evaluate(query: string): Promise<Evaluation>;
  /** Whether a query that has returned a row would do so for any data, as `SELECT count(*)` does. False if that is uncertain. */
  alwaysReturnsRow(query: string): Promise<boolean>;
  /** Describes the transactions between the snapshots of two evaluations. Absent if the server does not reveal them. */
  describeCommits?(before: string, after: string): Promise<string | undefined>;
}

/** `rejected` is any other wrong query or login. A server is `unavailable` while it starts or stops. */
export type SqlErrorCause = 'malformed' | 'missing-table' | 'rejected' | 'unavailable' | 'other';

export interface SqlDriver {
  /** Runs statements on a new connection, and resolves with the rows of the last. */
  query<Row>(url: string, sql: string, values: readonly unknown[], signal: AbortSignal): Promise<Row[]>;
  /** Connects, does the work, and disconnects. */
  usingAudit(url: string, work: (session: AuditSession) => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Returns undefined unless a server of this kind has sent the error. */
  causeOf(error: unknown): SqlErrorCause | undefined;
}
