/** One of ftest's own connections to PostgreSQL. */

import type { PostgresClient } from '../../../application/sql/postgres-client.ts';
import { ownStatementTag } from '../../model/own-statements.ts';

export interface Query {
  /** Runs statements, and resolves with the rows of all. */
  <Result>(sql: string, values?: unknown[]): Promise<Result[]>;
  /**
   * Runs one SELECT, and keeps its plan. Planning costs more than reading a test's data, and a checkpoint includes the plans.
   *
   * @param literal The value of `$1`, as SQL.
   */
  prepared<Result>(select: string, literal?: string): Promise<Result[]>;
}

export function queryOf(client: PostgresClient): Query {
  const names = new Map<string, string>();
  async function query<Result>(sql: string, values: unknown[] = []): Promise<Result[]> {
    const results = await client.query(`/* ${ownStatementTag} */ ${sql}`, values);
    return [results].flat().flatMap(({ rows }) => rows);
  }
  async function prepared<Result>(select: string, literal?: string): Promise<Result[]> {
    const name = names.get(select) ?? `ftest_${names.size}`;
    if (!names.has(select)) await query(`PREPARE ${name} AS ${select}`);
    names.set(select, name);
    return query(`EXECUTE ${name}${literal === undefined ? '' : `(${literal})`}`);
  }
  return Object.assign(query, { prepared });
}
