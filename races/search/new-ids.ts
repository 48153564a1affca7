/** Recognizes a request that uses a small id from an earlier reply. Such ids are the same with every seed. */

import { type Field, fieldsOf } from '../model/fields.ts';
import type { DataRules } from '../serial/generated-values.ts';
import type { Change } from '../serial/outcome.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { TestRequest } from './test-requests.ts';

interface RowId {
  readonly table: string;
  /** The column that has the id. That of a foreign key belongs to another table. */
  readonly column: string;
  readonly id: string;
  readonly isPrimaryKey: boolean;
}

/** Returns the integer key of a row, and those of the rows to which it refers. */
const idsIn = ({ table, before, after }: Change, { idColumns }: DataRules): readonly RowId[] =>
  Object.entries(after ?? before ?? {}).flatMap(([column, value]) => {
    const target = idColumns[`${table}.${column}`];
    return target === undefined ? [] : { ...target, column, id: String(value) };
  });

const insertedIdsOf = ({ changes }: TestRequest, rules: DataRules): readonly RowId[] =>
  changes.flatMap((change) => (change.before === undefined ? idsIn(change, rules) : []));

const keyOf = ({ table, id }: Pick<RowId, 'table' | 'id'>): string => `${table} ${id}`;

/**
 * Whether the second request contains the id of a row that exists only because of the first, and uses that row's table or
 * refers to the row. A number may match by chance, so this can explain why a pair does not work, but cannot exclude one.
 */
export function mayUseNewId(first: TestRequest, second: TestRequest, { requests, rules }: RecordedTest): boolean {
  const newRows = new Set<string>();
  for (const request of requests.slice(first.index, second.index)) {
    const ids = insertedIdsOf(request, rules);
    if (request !== first && !ids.some((each) => newRows.has(keyOf(each)))) continue;
    for (const each of ids) if (each.isPrimaryKey) newRows.add(keyOf(each));
  }
  const referenced = second.changes.flatMap((change) => idsIn(change, rules)).map(({ table }) => table);
  const tables = [...new Set([...second.reads, ...second.writes, ...referenced])];
  const numbers = `${second.request.path} ${second.request.body}`.match(/\b\d+\b/g) ?? [];
  return numbers.some((id) => tables.some((table) => newRows.has(keyOf({ table, id }))));
}

/** Many schemas declare no foreign keys. A column such as `project_id` then refers to the table `project` or `projects`. */
const undeclaredIdsIn = ({ table, before, after }: Change, { idColumns }: DataRules): readonly RowId[] =>
  Object.entries(after ?? before ?? {})
    .filter(([column]) => column.endsWith('_id') && idColumns[`${table}.${column}`] === undefined)
    .flatMap(([column, value]) =>
      ['', 's'].map((ending) => ({
        table: column.replace(/_id$/, ending),
        column,
        id: String(value),
        isPrimaryKey: false,
      })),
    );

/** Whether a field is named after a foreign key, as in `project_id: 1`, or follows its table in the path, as in `/projects/1`. */
const isFieldFor = ({ name, owner, value }: Field, { table, column, id, isPrimaryKey }: RowId): boolean =>
  value === id && (name === '' ? owner === table : name === column && !isPrimaryKey);

/** A client that chooses an id itself does not need the reply. A sequence usually has its table in its name. */
const isFromSequence = ({ table, id }: RowId, { sequences }: TestRequest): boolean =>
  Object.values(sequences)
    .flatMap((ofNode) => Object.entries(ofNode))
    .some(([name, former]) => name.includes(table) && String(BigInt(former) + 1n) === id);

/**
 * Whether the second request names a row that the first has inserted, and changes it or refers to it. The row may also come from a
 * request between the two that depends on the first in this way.
 */
export function namesNewRow(first: TestRequest, second: TestRequest, { requests, rules }: RecordedTest): boolean {
  const newRows = new Set<string>();
  const isDependent = ({ request, changes }: TestRequest): boolean => {
    const used = changes
      .flatMap((change) => [...idsIn(change, rules), ...undeclaredIdsIn(change, rules)])
      .filter((id) => newRows.has(keyOf(id)));
    return fieldsOf(request).some((field) => used.some((id) => isFieldFor(field, id)));
  };
  for (const request of requests.slice(first.index, second.index)) {
    if (request !== first && !isDependent(request)) continue;
    for (const id of insertedIdsOf(request, rules))
      if (id.isPrimaryKey && isFromSequence(id, request)) newRows.add(keyOf(id));
  }
  return isDependent(second);
}
