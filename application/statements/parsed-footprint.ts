/** Reads the footprint of a statement from its syntax tree. */

import type {
  CommonTableExpr,
  CopyStmt,
  DeleteStmt,
  FuncCall,
  Node,
  RangeVar,
  TruncateStmt,
  WithClause,
} from 'libpg-query';
import type { SqlProtocol } from '../../harness/recording/database-protocol.ts';
import type { Verb } from '../../harness/recording/decoded-request.ts';
import { fieldsOf, syntaxTreeOf } from '../sql/sql-parser.ts';
import { leadingWordsOf, tokensOf } from '../sql/sql-tokens.ts';
import { isHarmlessFunction } from './built-in-functions.ts';
import { type Footprint, withoutResources } from './footprint.ts';
import { nameAt } from './table-names.ts';

const writingVerbs = new Map<string, Verb>([
  ['InsertStmt', 'insert'],
  ['UpdateStmt', 'update'],
  ['DeleteStmt', 'delete'],
  ['MergeStmt', 'merge'],
  ['RefreshMatViewStmt', 'other'],
]);

/** Other statements define or set something, and the queries in them do not run. */
const executingTypes = [
  ...writingVerbs.keys(),
  'SelectStmt',
  'CallStmt',
  'CopyStmt',
  'TruncateStmt',
  'LockStmt',
  'DeclareCursorStmt',
  'CreateTableAsStmt',
  'ExplainStmt',
];

/** A function in one of these only selects or sorts rows. */
const conditions = ['whereClause', 'quals', 'havingClause', 'sortClause', 'groupClause'];

type Located = Pick<RangeVar, 'location'>;

/** The nodes of a tree that name tables and functions. */
class References {
  readonly read: RangeVar[] = [];
  readonly written: RangeVar[] = [];
  readonly called: FuncCall[] = [];
  /** The verb of the outermost write. */
  verb: Verb | undefined;
  /** The names that WITH has defined so far. */
  readonly #subqueries = new Set<string | undefined>();

  constructor(statement: Node) {
    this.#visit(statement, false);
  }

  #visit(node: object, isInCondition: boolean): void {
    if ('withClause' in node) this.#visitWith(node.withClause as WithClause);
    for (const [name, child] of fieldsOf(node)) {
      // FOR UPDATE OF names aliases.
      if (name === 'lockingClause' || name === 'withClause') continue;
      if (name === 'FuncCall' && !isInCondition) this.called.push(child);
      this.#note(name, child);
      if (name !== 'TruncateStmt') this.#visit(child, isInCondition || conditions.includes(name));
    }
  }

  #visitWith({ ctes = [], recursive }: WithClause): void {
    for (const each of ctes) {
      const { ctename, ctequery = {} } = (each as { CommonTableExpr: CommonTableExpr }).CommonTableExpr;
      if (recursive) this.#subqueries.add(ctename);
      this.#visit(ctequery, false);
      this.#subqueries.add(ctename);
    }
  }

  #note(type: string, node: object): void {
    const verb = writingVerbs.get(type);
    if (verb !== undefined) this.#write(verb, (node as DeleteStmt).relation!);
    else if (type === 'RangeVar') {
      const { schemaname, relname } = node as RangeVar;
      if (schemaname !== undefined || !this.#subqueries.has(relname)) this.read.push(node);
    } else if (type === 'TruncateStmt') {
      for (const each of (node as TruncateStmt).relations ?? [])
        if ('RangeVar' in each) this.#write('truncate', each.RangeVar);
    } else if (type === 'CopyStmt') {
      const { relation, is_from: isInput } = node as CopyStmt;
      if (relation && isInput) this.#write('insert', relation);
      else if (relation) this.read.push(relation);
    } else if (type === 'into' || type === 'intoClause') this.#write('insert', (node as { rel: RangeVar }).rel);
  }

  #write(verb: Verb, table: RangeVar): void {
    this.verb ??= verb;
    this.written.push(table);
  }
}

function emptiesOf(statement: Node, sql: string): Footprint['empties'] {
  if ('TruncateStmt' in statement) return 'truncate';
  if (!('DeleteStmt' in statement) || statement.DeleteStmt.whereClause || statement.DeleteStmt.usingClause)
    return undefined;
  // The tree lacks MySQL's LIMIT.
  return tokensOf(sql).some(({ text }) => text.toLowerCase() === 'limit') ? undefined : 'delete';
}

/** Takes a single statement. Returns undefined if the parser cannot read it, or is not loaded. */
export function parsedFootprintOf(sql: string, protocol: SqlProtocol): Footprint | undefined {
  const statement = syntaxTreeOf(sql, protocol)?.stmts?.[0]?.stmt;
  if (statement === undefined) return undefined;
  if (!executingTypes.some((type) => type in statement)) return withoutResources('other');
  // The tree has lost the case of MySQL's names, so they are read from the text.
  const namesOf = (nodes: readonly Located[]): readonly string[] => {
    const locations = nodes.map(({ location = 0 }) => location).sort((a, b) => a - b);
    return [...new Set(locations.map((at) => nameAt(leadingWordsOf(sql.slice(at), 3), 0, protocol)[0]))].filter(
      Boolean,
    );
  };
  const { read, written, called, verb } = new References(statement);
  const reads = namesOf(read);
  const empties = emptiesOf(statement, sql);
  if (verb !== undefined) return { verb, reads, writes: namesOf(written), ...(empties && { empties }) };
  // The parser turns syntax such as LIKE … ESCAPE into calls, whose location is that of a keyword.
  const explicit = called.filter(
    ({ location = 0 }) => nameAt(leadingWordsOf(sql.slice(location), 4), 0, protocol)[1] === '(',
  );
  const functions =
    'CallStmt' in statement
      ? namesOf([statement.CallStmt.funccall!])
      : namesOf(explicit.filter(({ funcformat }) => funcformat !== 'COERCE_SQL_SYNTAX')).filter(
          (name) => !isHarmlessFunction(name),
        );
  return { verb: functions.length > 0 ? 'call' : 'select', reads, writes: functions.map((name) => `${name}()`) };
}
