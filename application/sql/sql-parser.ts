/** PostgreSQL's own parser. It is WebAssembly that takes a tenth of a second to load, so only explanations and driven runs load it. */

import type { ParseResult } from 'libpg-query';
import type { SqlProtocol } from '../../harness/recording/database-protocol.ts';
import { secretMask } from '../../harness/secrets/secrets.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { descriptorOf } from '../../harness/systems/databases.ts';
import { asPostgresSyntax } from './mysql-translation.ts';

let parse: ((sql: string) => ParseResult) | undefined;
let parseBlock: ((sql: string) => object) | undefined;

export const isSqlParserLoaded = (): boolean => parse !== undefined;

export async function loadSqlParser(): Promise<void> {
  if (isSqlParserLoaded()) return;
  try {
    const { loadModule, parseSync, parsePlPgSQLSync } = await import('libpg-query');
    await loadModule();
    parse = parseSync;
    parseBlock = parsePlPgSQLSync;
  } catch {
    // WebAssembly may be turned off, or lack address space. That must not cost the user a finding.
  }
}

/**
 * Returns a tree with exact strings, or undefined if the SQL is malformed or the parser is not loaded. MySQL's `FROM user` is
 * also valid in PostgreSQL, but names no table there, so the protocol decides which reading is tried first.
 */
export function exactTreeOf(sql: string, protocol?: SqlProtocol): ParseResult | undefined {
  const asGiven = () => orUndefined(() => (sql.includes('`') ? undefined : parse?.(sql)));
  const translated = () => orUndefined(() => parse?.(asPostgresSyntax(sql)));
  return descriptorOf(protocol)?.needsSqlTranslation ? (translated() ?? asGiven()) : (asGiven() ?? translated());
}

/** Like `exactTreeOf`, but its locations are indexes in `sql`. The parser counts bytes, so other alphabets become `x`. */
export const syntaxTreeOf = (sql: string, protocol?: SqlProtocol): ParseResult | undefined =>
  exactTreeOf(sql.replace(/[\u0080-\uffff]/g, 'x').replaceAll(secretMask, '"*"'), protocol);

/** Returns the children of a node or a list, each with the name of its field or type. */
export const fieldsOf = (node: object): readonly (readonly [string, object])[] =>
  Object.entries(node).filter(([, child]) => typeof child === 'object' && child !== null);

function queriesIn(node: object): readonly string[] {
  if (!('PLpgSQL_expr' in node)) return fieldsOf(node).flatMap(([, child]) => queriesIn(child));
  // Any mode but 0 is that of an expression or an assignment.
  const { query, parseMode } = node.PLpgSQL_expr as { query: string; parseMode?: number };
  return [parseMode ? `SELECT ${query.replace(':=', '=')}` : query];
}

/** Returns the statements and expressions of a DO block as queries, or undefined unless it is valid PL/pgSQL. */
export function queriesOfBlock(sql: string): readonly string[] | undefined {
  const tree = orUndefined(() => parseBlock?.(sql));
  return tree && queriesIn(tree);
}
