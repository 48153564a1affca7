/** Finds the tables that requests use through functions, triggers, and views. Their conflicts would otherwise be unknown. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { RecordedRequest, Statement } from '../model/trial.ts';
import type { DataWatch } from './data/data-watch.ts';
import { ExpandedStatement, withoutData } from './data/stored-code.ts';

/** Adds those tables to the reads of each statement, as far as some request changes them. */
export async function withStoredReads(
  requests: readonly RecordedRequest[],
  data: DataWatch,
  sqlOf: (statement: Statement) => string | undefined,
): Promise<readonly RecordedRequest[]> {
  const codes = await Promise.all([...data.barriers.values()].map((barrier) => barrier.readCode()));
  const tables = [...new Set(requests.flatMap(({ changes }) => changes.map(({ table }) => table)))];
  const hiddenBySql = new Map<string, readonly string[]>();
  const hiddenIn = (sql: string): readonly string[] => {
    const visible = new ExpandedStatement(sql, []).named(tables);
    return codes.flatMap((code) => code.expand(sql).named(tables)).filter((table) => !visible.includes(table));
  };
  const extend = (statement: Statement): Statement => {
    const sql = sqlOf(statement);
    const hidden = sql === undefined ? [] : getOrInsert(hiddenBySql, sql, () => hiddenIn(withoutData(sql)));
    return hidden.length === 0 ? statement : { ...statement, reads: [...statement.reads, ...hidden] };
  };
  return requests.map((request) => ({ ...request, statements: request.statements.map(extend) }));
}
