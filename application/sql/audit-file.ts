/** Reads the file of `--audit`: SQL queries that must return no rows, each after a comment that states its rule. */

import { statSync } from 'node:fs';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { isSqlProtocol, protocolOfUrl, sqlDescriptors } from '../../harness/systems/databases.ts';
import { readSqlFile, statementsOf } from '../sql/sql-statements.ts';
import { isComment, tokensOf } from '../sql/sql-tokens.ts';

export interface AuditRule {
  /** Whether the query must be empty at all times, or only some time after the run. */
  readonly kind: 'always' | 'eventually';
  readonly name: string;
  readonly query: string;
  readonly line: number;
}

export interface AuditFile {
  readonly path: string;
  /** The line comments before the queries, one of which may name the database. */
  readonly comments: readonly string[];
  readonly rules: readonly AuditRule[];
}

/** Returns undefined if the test has no audit. Throws a SpecError if the file is missing or invalid. */
export function readAudit(spec: TestSpec): AuditFile | undefined {
  const { audit: path } = specOptions(spec);
  if (path === undefined) return undefined;
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) throw SpecError.fileAccess(`cannot find the audit ${path}`);
  return parseAudit(readSqlFile(path), path);
}

const example = 'a comment such as "-- always: no seat has two tickets" or "-- eventually: every order ships"';
const heading = /^(always|eventually):\s*(.+)/i;
const commentedQuery = /^(?:--|\/\*)[\s*(-]*(?:select|with|table|values)\b/i;

export function parseAudit(sql: string, path: string): AuditFile {
  const statements = [...statementsOf(sql, path)];
  const rules = statements.map(({ text, line, comments }): AuditRule => {
    const [, kind, name] = heading.exec(comments.findLast((comment) => heading.test(comment)) ?? '') ?? [];
    if (kind === undefined || name === undefined)
      throw SpecError.invalidValue(`${path}:${line}: each query must follow exactly one rule, ${example}`);
    return { kind: kind.toLowerCase() as AuditRule['kind'], name, query: text, line };
  });
  if (rules.length === 0) throw SpecError.invalidValue(`${path} has no query: write one after ${example}`);
  checkEachRuleHasQuery(sql, path);
  return { path, comments: statements.flatMap(({ comments }) => comments), rules };
}

/** A query that is commented out counts, and disables its rule. */
function checkEachRuleHasQuery(sql: string, path: string): void {
  const linesBefore = (index: number): string[] => sql.slice(0, index).split(/\r\n?|\n/);
  const errorAt = (index: number, problem: string): SpecError =>
    SpecError.invalidValue(`${path}:${linesBefore(index).length}: ${problem}`);
  let openRuleAt: number | undefined;
  let isInQuery = false;
  for (const { text, index } of tokensOf(sql)) {
    if (!isComment(text)) isInQuery = text !== ';';
    if (isInQuery || commentedQuery.test(text)) openRuleAt = undefined;
    if (!text.startsWith('--') || !heading.test(text.slice(2).trim())) continue;
    if (openRuleAt !== undefined) break;
    // A comment at the end of a line describes that line.
    if (linesBefore(index).at(-1)?.trim()) continue;
    if (isInQuery) throw errorAt(index, 'this rule starts inside a query: end each query with a semicolon');
    openRuleAt = index;
  }
  if (openRuleAt !== undefined) throw errorAt(openRuleAt, 'this rule has no query: write one, or remove the rule');
}

/**
 * Returns the name or URL in the comment `-- database:`. Prose such as `-- Database: PostgreSQL 15` is ignored, but a single
 * unknown name in the documented spelling is returned, so that a typo is reported.
 *
 * @param known The names of the target's SQL servers.
 */
export function auditedDatabaseOf({ path, comments }: AuditFile, known: readonly string[]): string | undefined {
  const names = comments.flatMap((comment) => {
    const [, name = ''] = /^database:\s*(\S+)/i.exec(comment) ?? [];
    const isExact =
      /^database:\s*\S+$/.test(comment) && !sqlDescriptors.some(({ schemes }) => schemes.includes(name.toLowerCase()));
    return isExact || known.includes(name) || isSqlProtocol(protocolOfUrl(name)) ? [name] : [];
  });
  if (new Set(names).size > 1) throw SpecError.invalidValue(`${path} names several databases: keep one`);
  return names[0];
}
