/** Reads the tables and keys of all databases on a MySQL or MariaDB server, except the server's own. */

import { groupBy } from '../../../checkers/group-by.ts';
import type { IdColumn } from '../../../checkers/serial/generated-values.ts';
import { quotedName, userSchemas } from '../../../harness/sql/mysql-syntax.ts';
import { type Definition, StoredCode } from './stored-code.ts';

/** Runs statements, and resolves with the rows of the last. */
export type Query = <Result>(sql: string) => Promise<Result[]>;

export interface Table {
  /** It includes the database only if several have such a table. */
  readonly name: string;
  readonly quotedName: string;
  /** Their quoted names, and expressions for their exact values. `SELECT *` would leave out invisible columns. */
  readonly columns: readonly { readonly name: string; readonly value: string }[];
  readonly key: readonly string[];
  readonly hasTransactions: boolean;
  readonly hasTriggers: boolean;
  /** The quoted name of its AUTO_INCREMENT column, and that column's greatest value. */
  readonly counter: { readonly column: string; readonly limit: bigint } | undefined;
}

export interface Schema {
  /** Changes with each statement that may have changed a table's definition. */
  readonly version: string;
  readonly tables: readonly Table[];
  readonly idColumns: Readonly<Record<string, IdColumn>>;
  /** The quoted names of MariaDB's sequences. */
  readonly sequences: readonly string[];
  readonly code: StoredCode;
}

export interface TableName {
  readonly db: string;
  readonly name: string;
}

interface ColumnRow extends TableName {
  readonly field: string;
  readonly type: string;
  readonly fullType: string;
  readonly extra: string;
}

interface KeyRow extends TableName {
  readonly field: string;
  readonly id: string;
  readonly otherDb: string | null;
  readonly otherName: string | null;
}

export const quotedNameOf = ({ db, name }: TableName): string => `${quotedName(db)}.${quotedName(name)}`;

/** The columns of `TableName`. */
export const tableName = 'table_schema AS db, table_name AS name';

const versionQuery = `SHOW GLOBAL STATUS WHERE Variable_name IN
  ('Com_create_table', 'Com_alter_table', 'Com_rename_table', 'Com_drop_table', 'Com_drop_db', 'Com_create_trigger',
    'Com_create_sequence', 'Com_drop_sequence', 'Com_create_procedure', 'Com_create_function', 'Com_create_view')`;

const routinesAndViewsQuery = `SELECT routine_name AS name, routine_definition AS code, 'on-use' AS runs
    FROM information_schema.routines WHERE routine_schema NOT IN ('mysql', 'sys') AND routine_definition IS NOT NULL
  UNION ALL SELECT table_name, view_definition, 'on-use' FROM information_schema.views WHERE ${userSchemas}`;

const integerBits: Readonly<Record<string, bigint>> = {
  tinyint: 8n,
  smallint: 16n,
  mediumint: 24n,
  int: 32n,
  bigint: 64n,
};

const limitOf = ({ type, fullType }: ColumnRow): bigint =>
  2n ** ((integerBits[type] ?? 24n) - (fullType.includes('unsigned') ? 0n : 1n)) - 1n;

/** The server prints only six digits of a FLOAT. */
const exactValueOf = ({ field, fullType }: ColumnRow): string =>
  /^float(?!\()/.test(fullType) ? `${quotedName(field)} + 0e0` : quotedName(field);

/** Resolves with `known` if that is still current. */
export async function readSchema(query: Query, known: Schema | undefined): Promise<Schema> {
  const version = (await query<{ Value: string }>(versionQuery)).map(({ Value }) => Value).join(' ');
  if (version === known?.version) return known;
  const found = await query<TableName & { engine: string }>(
    `SELECT ${tableName}, engine AS engine FROM information_schema.tables
    WHERE ${userSchemas} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1, 2`,
  );
  const columnRows = await query<ColumnRow>(
    `SELECT ${tableName}, column_name AS field, data_type AS type, column_type AS fullType, extra AS extra
    FROM information_schema.columns WHERE ${userSchemas} ORDER BY ordinal_position`,
  );
  const keyRows = await query<KeyRow>(
    `SELECT ${tableName}, column_name AS field, constraint_name AS id, referenced_table_schema AS otherDb,
      referenced_table_name AS otherName FROM information_schema.key_column_usage
    WHERE ${userSchemas} AND (constraint_name = 'PRIMARY' OR referenced_table_name IS NOT NULL) ORDER BY ordinal_position`,
  );
  const triggers = await query<TableName & Definition>(
    `SELECT event_object_schema AS db, event_object_table AS name, action_statement AS code, 'on-write' AS runs
    FROM information_schema.triggers`,
  );
  const sequences = await query<TableName>(
    `SELECT ${tableName} FROM information_schema.tables WHERE ${userSchemas} AND table_type = 'SEQUENCE' ORDER BY 1, 2`,
  );
  const code = new StoredCode([...triggers, ...(await query<Definition>(routinesAndViewsQuery))]);
  const [columnsOf, keysOf] = [groupBy(columnRows, quotedNameOf), groupBy(keyRows, quotedNameOf)];
  const [withTriggers, namesakes] = [new Set(triggers.map(quotedNameOf)), groupBy(found, ({ name }) => name)];
  const nameOf = ({ db, name }: TableName): string => (namesakes.get(name)?.length === 1 ? name : `${db}.${name}`);

  const tables = found.map((table): Table => {
    const columns = columnsOf.get(quotedNameOf(table)) ?? [];
    const counter = columns.find(({ extra }) => /auto_increment/i.test(extra));
    return {
      name: nameOf(table),
      quotedName: quotedNameOf(table),
      columns: columns.map((column) => ({ name: quotedName(column.field), value: exactValueOf(column) })),
      key: (keysOf.get(quotedNameOf(table)) ?? []).flatMap(({ id, field }) => (id === 'PRIMARY' ? field : [])),
      hasTransactions: table.engine === 'InnoDB',
      hasTriggers: withTriggers.has(quotedNameOf(table)),
      counter: counter && { column: quotedName(counter.field), limit: limitOf(counter) },
    };
  });

  const isSingleInteger = (key: KeyRow): boolean =>
    keysOf.get(quotedNameOf(key))!.filter(({ id }) => id === key.id).length === 1 &&
    /^(?:tiny|small|medium|big)?int$/.test(
      columnsOf.get(quotedNameOf(key))?.find(({ field }) => field === key.field)?.type ?? '',
    );
  // Foreign keys come last, so that they win if a column is both.
  const idColumns = keyRows
    .filter(isSingleInteger)
    .toSorted((a, b) => Number(a.otherName !== null) - Number(b.otherName !== null))
    .map((key) => {
      const table = nameOf({ db: key.otherDb ?? key.db, name: key.otherName ?? key.name });
      return [`${nameOf(key)}.${key.field}`, { table, isPrimaryKey: key.otherName === null }];
    });
  return { version, tables, idColumns: Object.fromEntries(idColumns), sequences: sequences.map(quotedNameOf), code };
}
