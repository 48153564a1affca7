/** Recognizes a request that uses a small id from an earlier reply. Such ids are the same with every seed. */

import type { DataRules } from '../../checkers/serial/generated-values.ts';
import type { Change } from '../../checkers/serial/outcome.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { TestRequest } from './test-requests.ts';

interface RowId {
  readonly table: string;
  readonly id: string;
  readonly isPrimaryKey: boolean;
}

/** Returns the integer key of a row, and those of the rows to which it refers. */
const idsIn = ({ table, before, after }: Change, { idColumns }: DataRules): readonly RowId[] =>
  Object.entries(after ?? before ?? {}).flatMap(([column, value]) => {
    const target = idColumns[`${table}.${column}`];
    return target === undefined ? [] : { ...target, id: String(value) };
  });

const keyOf = ({ table, id }: Pick<RowId, 'table' | 'id'>): string => `${table} ${id}`;

/**
 * Whether the second request contains the id of a row that exists only because of the first, and uses that row's table or
 * refers to the row. A number may match by chance, so this can explain why a pair does not work, but cannot exclude one.
 */
export function mayUseNewId(first: TestRequest, second: TestRequest, { requests, rules }: RecordedTest): boolean {
  const newRows = new Set<string>();
  for (const request of requests.slice(first.index, second.index)) {
    const ids = request.changes.flatMap((change) => (change.before === undefined ? idsIn(change, rules) : []));
    if (request !== first && !ids.some((each) => newRows.has(keyOf(each)))) continue;
    for (const each of ids) if (each.isPrimaryKey) newRows.add(keyOf(each));
  }
  const referenced = second.changes.flatMap((change) => idsIn(change, rules)).map(({ table }) => table);
  const tables = [...new Set([...second.reads, ...second.writes, ...referenced])];
  const numbers = `${second.request.path} ${second.request.body}`.match(/\b\d+\b/g) ?? [];
  return numbers.some((id) => tables.some((table) => newRows.has(keyOf({ table, id }))));
}
