/** What the clients of all servers of SQL need of the library that speaks to one. */
import type { ClientSetting } from '../../../harness/systems/container-system.ts';

/** What a statement found, and how many rows it changed or would have left as they are. */
export interface SqlAnswer {
  readonly rows: readonly Readonly<Record<string, unknown>>[];
  readonly count: number;
}

/** One connection to one server, by a library that sends nothing twice. */
export interface SqlConnection {
  /** Carries out one statement, with a value for each `?` in it. */
  query(statement: string, ...values: readonly (string | number)[]): Promise<SqlAnswer>;
  /** Breaks it off. The server rolls back what has not been committed. */
  close(): void;
}

export interface SqlAccess {
  /**
   * Connects to the server that is to carry out ops, at the isolation level of the options. Rejects where there is none.
   *
   * @param readsOnly that the ops change nothing.
   */
  connect(setting: ClientSetting, readsOnly: boolean): Promise<SqlConnection>;
  /** Whether an error in answer to COMMIT says for certain that the transaction was rolled back. */
  isRolledBack(error: unknown): boolean;
}

/** Has a connection for one piece of work, however that ends. */
export async function using<Result>(
  connecting: Promise<SqlConnection>,
  work: (connection: SqlConnection) => Promise<Result>,
): Promise<Result> {
  const connection = await connecting;
  return work(connection).finally(() => connection.close());
}

/** The rows that one statement finds, on a connection of its own. */
export const askOnce = (connecting: Promise<SqlConnection>, statement: string): Promise<SqlAnswer['rows']> =>
  using(connecting, async (connection) => (await connection.query(statement)).rows);

/** Runs a statement that selects one value, on a connection of its own, and returns the value as text. */
export const askValue = async (connecting: Promise<SqlConnection>, statement: string): Promise<string> =>
  String(Object.values((await askOnce(connecting, statement))[0] ?? {})[0]);
