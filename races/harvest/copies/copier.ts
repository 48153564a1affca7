import { type DatabaseCopy, harvestLimits } from '../../model/harvest/harvest.ts';
import { sqlQueues } from '../../model/queues/sql-queues.ts';

/** Runs one statement with one column of text, and resolves with its values. */
export type TextQuery = (sql: string) => Promise<readonly string[]>;

/** Copies the content of one kind of database out of a test, and into a simulated server. */
export interface Copier {
  /** @param query Runs on the test's own connection, which also sees what its transaction has not committed. */
  read(url: string, query?: TextQuery): Promise<DatabaseCopy>;
  /** Present if the database has SQL. */
  tableNames?(url: string): Promise<readonly string[]>;
  /** Replaces the rows of the tables that both the copy and the server have, except for migrations and workers' registrations. */
  load(url: string, copy: DatabaseCopy, signal: AbortSignal): Promise<void>;
}

/** A copy that does not belong to the server. The message is a clause without any value of the copy. */
export class ForeignCopy extends Error {}

/** One more row than the limit shows that a table is too large. */
export const rowsReadMax = harvestLimits.rowsOfTable + 1;

/**
 * Whether a table lists the applied migrations. The server keeps its own, because it may check them when it restarts, and a
 * suite may skip its migrations or run them from other files.
 */
const isMigrationHistory = (table: string): boolean =>
  /(?:^|\.)"?(?:(?:knex|django|schema|_prisma|__drizzle|mikro_orm)_migrations|pgmigrations|alembic_version|SequelizeMeta)"?$/.test(
    table,
  );

/** Whether loading a case leaves a table, or the sequence of its ids, as it is. */
export function isKeptByServer(name: string): boolean {
  const table = name.replace(/^public\.|_id_seq$/g, '');
  return isMigrationHistory(table) || sqlQueues.some(({ registries }) => registries?.test(table));
}
