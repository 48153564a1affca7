/** Reads the tables and keys of all databases on a MySQL or MariaDB server, except the server's own. */

import { quotedName, userSchemas } from '../../../application/sql/mysql-syntax.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { keyLogPrefix } from '../../model/own-statements.ts';
import type { TableColumns } from '../../model/queues.ts';
import type { IdColumn } from '../../serial/generated-values.ts';
import { type Definition, StoredCode } from './stored-code.ts';

/** Runs statements, and resolves with the rows of the last. */
export type Query = <Result>(sql: string) => Promise<Result[]>;

export interface Column {
  /** Quoted for SQL. */
  readonly name: string;
  /** An expression for its exact value. */
  readonly value: string;
  readonly type: string;
  readonly charset: string | null;
  readonly collation: string | null;
  readonly isGenerated: boolean;
}

export interface Trigger {
  readonly id: string;
  readonly quotedId: string;
  /** For example, `AFTER INSERT`. */
  readonly time: string;
  readonly isOwn: boolean;
}

/** A foreign key whose action changes the rows of the child. Both tables are given by their quoted names. */
export interface Cascade {
  readonly parent: string;
  readonly child: string;
  readonly parentColumns: readonly Column[];
  readonly childColumns: readonly Column[];
  /** True for ON DELETE SET NULL. */
  readonly updatesOnDelete: boolean;
}

export interface Table {
  /** It includes the database only if several have such a table. */
  readonly name: string;
  readonly quotedName: string;
  readonly quotedDatabase: string;
  /** `SELECT *` would leave out invisible columns. */
  readonly columns: readonly Column[];
  readonly key: readonly string[];
  readonly hasTransactions: boolean;
  readonly isVersioned: boolean;
  /** The primary key comes first, and then the unique indexes. */
  readonly indexes: readonly { readonly quotedId: string; readonly columns: readonly Column[] }[];
  /** In the order in which they run. */
  readonly triggers: readonly Trigger[];
  /** Those of ftest do not count. */
  readonly hasTriggers: boolean;
  /** The quoted name of its AUTO_INCREMENT column, and that column's greatest value. */
  readonly counter: { readonly column: string; readonly limit: bigint } | undefined;
}

export interface Schema {
  /** Changes with each statement that may have changed a table's definition. Undefined if one was still running. */
  readonly version: string | undefined;
  readonly tables: readonly Table[];
  readonly cascades: readonly Cascade[];
  readonly columns: TableColumns;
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
  readonly charset: string | null;
  readonly collation: string | null;
}

interface KeyRow extends TableName {
  readonly field: string;
  readonly id: string;
  readonly otherDb: string | null;
  readonly otherName: string | null;
  readonly otherField: string | null;
}

/** The lowest limit on the length of a UNION is that of the server's stack. */
const tablesPerQuery = 50;

/** Divides tables into groups that each fit into one UNION. */
export const inBatches = <Item>(tables: readonly Item[]): readonly (readonly Item[])[] =>
  Array.from({ length: Math.ceil(tables.length / tablesPerQuery) }, (_, i) =>
    tables.slice(i * tablesPerQuery, (i + 1) * tablesPerQuery),
  );

export const quotedNameOf = ({ db, name }: TableName): string => `${quotedName(db)}.${quotedName(name)}`;

/** The columns of `TableName`. */
export const tableName = 'table_schema AS db, table_name AS name';

const versionQuery = `SHOW GLOBAL STATUS WHERE Variable_name IN
  ('Com_create_table', 'Com_alter_table', 'Com_rename_table', 'Com_drop_table', 'Com_drop_db', 'Com_create_trigger',
    'Com_create_sequence', 'Com_drop_sequence', 'Com_create_procedure', 'Com_create_function', 'Com_create_view',
    'Com_drop_trigger', 'Com_create_index', 'Com_drop_index', 'Com_create_db')`;

/** The server counts a statement when it starts. */
const runningDefinitionsQuery = `SELECT 1 FROM information_schema.processlist
  WHERE id <> CONNECTION_ID() AND info REGEXP '(^|/|;)[[:space:]]*(create|alter|rename|drop)[[:space:]]'`;

const indexesQuery = `SELECT ${tableName}, index_name AS id, column_name AS field FROM information_schema.statistics
  WHERE ${userSchemas} AND index_type = 'BTREE' /*!80000 AND is_visible = 'YES' */ /*M!100600 AND ignored = 'NO' */
  ORDER BY index_name <> 'PRIMARY', non_unique, index_name, seq_in_index`;

const actionsQuery = `SELECT constraint_schema AS db, table_name AS name, constraint_name AS id, delete_rule AS onDelete
  FROM information_schema.referential_constraints WHERE constraint_schema NOT IN ('mysql', 'sys')
    AND NOT (delete_rule IN ('RESTRICT', 'NO ACTION') AND update_rule IN ('RESTRICT', 'NO ACTION')) ORDER BY 1, 2, 3`;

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

function columnOf(row: ColumnRow): Column {
  const { field, type, charset, collation, extra } = row;
  const isGenerated = /(?:virtual|stored) generated/i.test(extra);
  return { name: quotedName(field), value: exactValueOf(row), type, charset, collation, isGenerated };
}

/** Leaves out the fields that are not columns, such as an expression in an index. */
const columnsNamed = (fields: readonly (string | null)[], columns: readonly Column[] = []): readonly Column[] =>
  fields.flatMap(
    (field) => columns.find(({ name }) => name.toLowerCase() === quotedName(field ?? '').toLowerCase()) ?? [],
  );

async function readCascades(
  query: Query,
  tables: readonly Table[],
  keysOf: ReadonlyMap<string, readonly KeyRow[]>,
): Promise<readonly Cascade[]> {
  const columnsOf = new Map(tables.map((table) => [table.quotedName, table.columns]));
  return (await query<TableName & { id: string; onDelete: string }>(actionsQuery)).map((action) => {
    const child = quotedNameOf(action);
    const parts = (keysOf.get(child) ?? []).filter(({ id }) => id === action.id);
    const parent = quotedNameOf({ db: parts[0]?.otherDb ?? '', name: parts[0]?.otherName ?? '' });
    const [fields, otherFields] = [parts.map(({ field }) => field), parts.map(({ otherField }) => otherField)];
    return {
      parent,
      child,
      parentColumns: columnsNamed(otherFields, columnsOf.get(parent)),
      childColumns: columnsNamed(fields, columnsOf.get(child)),
      updatesOnDelete: action.onDelete.startsWith('SET'),
    };
  });
}

/** Resolves with `known` if that is still current. */
export async function readSchema(query: Query, known: Schema | undefined): Promise<Schema> {
  const version = (await query<{ Value: string }>(versionQuery)).map(({ Value }) => Value).join(' ');
  if (version === known?.version) return known;
  const isSettled = (await query(runningDefinitionsQuery)).length === 0;
  const found = await query<TableName & { engine: string; type: string }>(
    `SELECT ${tableName}, engine AS engine, table_type AS type FROM information_schema.tables
    WHERE ${userSchemas} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1, 2`,
  );
  const columnRows = await query<ColumnRow>(
    `SELECT ${tableName}, column_name AS field, data_type AS type, column_type AS fullType, extra AS extra,
      character_set_name AS charset, collation_name AS 'collation'
    FROM information_schema.columns WHERE ${userSchemas} ORDER BY ordinal_position`,
  );
  const keyRows = await query<KeyRow>(
    `SELECT ${tableName}, column_name AS field, constraint_name AS id, referenced_table_schema AS otherDb,
      referenced_table_name AS otherName, referenced_column_name AS otherField FROM information_schema.key_column_usage
    WHERE ${userSchemas} AND (constraint_name = 'PRIMARY' OR referenced_table_name IS NOT NULL) ORDER BY ordinal_position`,
  );
  const indexRows = await query<TableName & { id: string; field: string | null }>(indexesQuery);
  const triggerRows = await query<TableName & Definition & { id: string; time: string }>(
    `SELECT event_object_schema AS db, event_object_table AS name, action_statement AS code, 'on-write' AS runs,
      trigger_name AS id, CONCAT(action_timing, ' ', event_manipulation) AS time
    FROM information_schema.triggers ORDER BY action_order`,
  );
  const triggers = triggerRows.filter(({ id }) => !id.startsWith(keyLogPrefix));
  const sequences = await query<TableName>(
    `SELECT ${tableName} FROM information_schema.tables WHERE ${userSchemas} AND table_type = 'SEQUENCE' ORDER BY 1, 2`,
  );
  const code = new StoredCode([...triggers, ...(await query<Definition>(routinesAndViewsQuery))]);
  const [columnsOf, keysOf] = [groupBy(columnRows, quotedNameOf), groupBy(keyRows, quotedNameOf)];
  const [indexesOf, triggersOf] = [groupBy(indexRows, quotedNameOf), groupBy(triggerRows, quotedNameOf)];
  const [withTriggers, namesakes] = [new Set(triggers.map(quotedNameOf)), groupBy(found, ({ name }) => name)];
  const nameOf = ({ db, name }: TableName): string => (namesakes.get(name)?.length === 1 ? name : `${db}.${name}`);

  const tables = found.map((table): Table => {
    const rows = columnsOf.get(quotedNameOf(table)) ?? [];
    const columns = rows.map(columnOf);
    const indexes = [...groupBy(indexesOf.get(quotedNameOf(table)) ?? [], ({ id }) => id)];
    const counter = rows.find(({ extra }) => /auto_increment/i.test(extra));
    return {
      name: nameOf(table),
      quotedName: quotedNameOf(table),
      quotedDatabase: quotedName(table.db),
      columns,
      key: (keysOf.get(quotedNameOf(table)) ?? []).flatMap(({ id, field }) => (id === 'PRIMARY' ? field : [])),
      hasTransactions: table.engine === 'InnoDB',
      isVersioned: table.type === 'SYSTEM VERSIONED',
      indexes: indexes.map(([id, parts]) => {
        const fields = parts.map(({ field }) => field);
        return { quotedId: quotedName(id), columns: columnsNamed(fields, columns) };
      }),
      triggers: (triggersOf.get(quotedNameOf(table)) ?? []).map(({ id, time }) => ({
        id,
        quotedId: quotedName(id),
        time,
        isOwn: id.startsWith(keyLogPrefix),
      })),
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
  return {
    version: isSettled ? version : undefined,
    tables,
    columns: new Map(
      found.map((table) => [nameOf(table), columnsOf.get(quotedNameOf(table))?.map(({ field }) => field) ?? []]),
    ),
    cascades: await readCascades(query, tables, keysOf),
    idColumns: Object.fromEntries(idColumns),
    sequences: sequences.map(quotedNameOf),
    code,
  };
}
