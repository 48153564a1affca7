/** Reads from a statement's syntax tree which rows it addresses, and what it assigns. It needs `loadSqlParser`. */

import type { Node } from 'libpg-query';
import type { ExactValue, SqlRequest } from '../../harness/recording/decoded-request.ts';
import { exactTreeOf } from './sql-parser.ts';

export interface SqlEffect {
  readonly verb: 'select' | 'insert' | 'upsert' | 'update' | 'delete';
  /** Whether the condition consists only of the equalities in `key`. */
  readonly isKeyComplete: boolean;
  /** The value that the condition requires of each column, as far as it is a conjunction of equalities. */
  readonly key: ReadonlyMap<string, string>;
  /** The columns that an UPDATE sets. A value is undefined unless it is a constant. */
  readonly assigned: ReadonlyMap<string, string | undefined>;
}

const parsedLengthMax = 100_000;

/** Stands for a value that is binary or too long, and so may be one of several. MySQL's standard notation writes the same. */
const unknownValue = '(binary)';

const textOf = (value: ExactValue): string =>
  typeof value === 'string' ? value : value === null ? 'NULL' : unknownValue;

const mysqlUpsert = /^(?:\s|\/\*.*?\*\/)*(?:replace|insert\s+ignore)\b/is;

function constantOf(node: Node | undefined, literals: readonly string[]): string | undefined {
  if (node === undefined) return undefined;
  if ('TypeCast' in node) return constantOf(node.TypeCast.arg, literals);
  if ('List' in node) return node.List.items?.length === 1 ? constantOf(node.List.items[0], literals) : undefined;
  if ('ParamRef' in node) return literals[(node.ParamRef.number ?? 0) - 1] ?? unknownValue;
  if (!('A_Const' in node)) return undefined;
  // The tree leaves out zero, false, and the empty string.
  const { ival, fval, boolval, sval } = node.A_Const;
  if (ival !== undefined) return String(ival.ival ?? 0);
  if (boolval !== undefined) return String(boolval.boolval ?? false);
  return sval === undefined ? (fval?.fval ?? 'NULL') : (sval.sval ?? '');
}

const nameOf = (node: Node | undefined): string | undefined =>
  node && 'String' in node ? node.String.sval : undefined;

function conjunctsOf(node: Node | undefined): readonly Node[] {
  if (node === undefined) return [];
  return 'BoolExpr' in node && node.BoolExpr.boolop === 'AND_EXPR'
    ? (node.BoolExpr.args ?? []).flatMap(conjunctsOf)
    : [node];
}

function equalityOf(node: Node, literals: readonly string[]): (readonly [string, string])[] {
  if (!('A_Expr' in node)) return [];
  const { kind, name, lexpr, rexpr } = node.A_Expr;
  const isEquality = (kind === 'AEXPR_OP' || kind === 'AEXPR_IN') && nameOf(name?.[0]) === '=';
  const column = lexpr && 'ColumnRef' in lexpr ? nameOf(lexpr.ColumnRef.fields?.at(-1)) : undefined;
  const value = constantOf(rexpr, literals);
  return isEquality && column !== undefined && value !== undefined && value !== unknownValue ? [[column, value]] : [];
}

/** Returns undefined for any other kind of statement, and for several statements. */
export function sqlEffectOf({ sql, parameters }: Pick<SqlRequest, 'sql' | 'parameters'>): SqlEffect | undefined {
  if (sql.length > parsedLengthMax) return undefined;
  const literals = parameters.map(textOf);
  const [{ stmt } = {}, ...others] = exactTreeOf(sql)?.stmts ?? [];
  if (stmt === undefined || others.length > 0) return undefined;
  const keyOf = (condition: Node | undefined): SqlEffect['key'] =>
    new Map(conjunctsOf(condition).flatMap((each) => equalityOf(each, literals)));
  const effect = (verb: SqlEffect['verb'], condition?: Node, targets: readonly Node[] = []): SqlEffect => ({
    verb,
    key: keyOf(condition),
    // A test for NULL usually only excludes deleted rows.
    isKeyComplete: keyOf(condition).size === conjunctsOf(condition).filter((each) => !('NullTest' in each)).length,
    assigned: new Map(
      targets.flatMap((each) =>
        'ResTarget' in each ? [[each.ResTarget.name ?? '', constantOf(each.ResTarget.val, literals)] as const] : [],
      ),
    ),
  });
  if ('SelectStmt' in stmt) return effect('select', stmt.SelectStmt.whereClause);
  if ('InsertStmt' in stmt)
    return effect(stmt.InsertStmt.onConflictClause || mysqlUpsert.test(sql) ? 'upsert' : 'insert');
  if ('UpdateStmt' in stmt) return effect('update', stmt.UpdateStmt.whereClause, stmt.UpdateStmt.targetList);
  return 'DeleteStmt' in stmt ? effect('delete', stmt.DeleteStmt.whereClause) : undefined;
}
