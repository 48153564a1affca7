/** Reads the file of `--audit`: SQL queries that must return no rows, each after a comment that states its rule. */
import { statSync } from 'node:fs';
import { specOptions } from '../options/spec-options.ts';
import { SpecError, type TestSpec } from '../spec.ts';
import { readSqlFile, statementsOf } from './sql-statements.ts';

export interface AuditRule {
  /** Whether the query must be empty at all times, or only some time after the run. */
  readonly kind: 'always' | 'eventually';
  readonly name: string;
  readonly query: string;
  readonly line: number;
}

export interface AuditFile {
  readonly path: string;
  /** The name or URL in the comment `-- database:`. */
  readonly database: string | undefined;
  readonly rules: readonly AuditRule[];
}

/** Returns undefined if the test has no audit. Throws a SpecError if the file is missing or invalid. */
export function readAudit(spec: TestSpec): AuditFile | undefined {
  const { audit: path } = specOptions(spec);
  if (path === undefined) return undefined;
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) throw SpecError.fileAccess(`cannot find the audit ${path}`);
  const sql = readSqlFile(path);
  const statements = [...statementsOf(sql, path)];
  const example = 'a comment such as "-- always: no seat has two tickets" or "-- eventually: every order ships"';
  const rules = statements.map(({ text, line, comments }): AuditRule => {
    const headings = comments
      .map((comment) => /^(always|eventually):\s*(.+)/i.exec(comment))
      .filter((match) => match !== null);
    const [, kind, name] = headings[0] ?? [];
    if (kind === undefined || name === undefined || headings.length > 1)
      throw SpecError.invalidValue(`${path}:${line}: each query must follow exactly one rule, ${example}`);
    return { kind: kind.toLowerCase() as AuditRule['kind'], name, query: text, line };
  });
  if (rules.length === 0) throw SpecError.invalidValue(`${path} has no query: write one after ${example}`);
  if ((sql.match(/^[ \t]*--\s*(?:always|eventually):/gim)?.length ?? 0) > rules.length)
    throw SpecError.invalidValue(`${path} has more rules than queries: end each query with a semicolon`);
  const databases = statements.flatMap(({ comments }) =>
    comments.flatMap((each) => /^database:\s*(\S+)/i.exec(each)?.[1] ?? []),
  );
  if (new Set(databases).size > 1) throw SpecError.invalidValue(`${path} names several databases: keep one`);
  return { path, database: databases[0], rules };
}
