/** The interface between the SQL clients and a database driver. */

import type { ClientSetting } from '../../../harness/systems/server-definition.ts';
import { using } from '../connections.ts';

/** A statement's result. `count` is the number of matched rows, including those that an update left unchanged. */
export interface SqlAnswer {
  readonly rows: readonly Readonly<Record<string, unknown>>[];
  readonly count: number;
}

/** A connection to one server. The driver must never retry a statement. */
export interface SqlConnection {
  /** Executes a statement, binding one value to each `?`. */
  query(statement: string, ...values: readonly (string | number)[]): Promise<SqlAnswer>;
  /** Closes the connection. The server rolls back any open transaction. */
  close(): void;
}

export interface SqlAccess {
  /**
   * Connects to the server that should execute ops, at the configured isolation level. Rejects if none is available.
   *
   * @param readsOnly whether the connection is only used for read-only ops.
   */
  connect(setting: ClientSetting, readsOnly: boolean): Promise<SqlConnection>;
  /** Whether an error from COMMIT proves that the transaction was rolled back. */
  isRolledBack(error: unknown): boolean;
}

/** Runs one statement, closes the connection, and returns the rows. */
export const queryOnce = (connecting: Promise<SqlConnection>, statement: string): Promise<SqlAnswer['rows']> =>
  using(connecting, async (connection) => (await connection.query(statement)).rows);

/** Runs a statement that selects one value, on a connection of its own, and returns the value as text. */
export const queryValue = async (connecting: Promise<SqlConnection>, statement: string): Promise<string> =>
  String(Object.values((await queryOnce(connecting, statement))[0] ?? {})[0]);
