import { type DatabaseCopy, harvestLimits } from '../../../harness/harvest/harvest.ts';

/** Runs one statement with one column of text, and resolves with its values. */
export type TextQuery = (sql: string) => Promise<readonly string[]>;

/** Copies the content of one kind of database out of a test, and into a simulated server. */
export interface Copier {
  /** @param query Runs on the test's own connection, which also sees what its transaction has not committed. */
  read(url: string, query?: TextQuery): Promise<DatabaseCopy>;
  /** Replaces the rows of the tables that both the copy and the server have. */
  load(url: string, copy: DatabaseCopy, signal: AbortSignal): Promise<void>;
  /** Prepares a temporary server for a suite, and resolves with a function that gets the first bytes of each connection. */
  admitter?(url: string): Promise<Admit>;
}

/** Creates the user and the database that a client names, and resolves with ftest's URL for that database, if the bytes name one. */
export type Admit = (bytes: Buffer) => Promise<string | undefined>;

/** One more row than the limit shows that a table is too large. */
export const rowsReadMax = harvestLimits.rowsOfTable + 1;
