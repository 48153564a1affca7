/** Selects the statements of a file that its migration tool would run. */
import { readSqlFile, type SqlStatement, statementsOf } from '../../../../application/sql/sql-statements.ts';
import { refusal } from './layout.ts';
import type { SchemaFile } from './layouts.ts';

/** The comments that begin the sections of dbmate, goose, sql-migrate, node-pg-migrate, Play, MyBatis, and tern. */
const upSection = /^[\s-]*(?:migrate:up|\+(?:goose|migrate)\s+up|up\s+migration|!ups)\b/i;
const downSection =
  /^[\s-]*(?:(?:migrate:down|\+(?:goose|migrate)\s+down|!downs|\/\/\s*@undo|create above \/ drop below)\b|down\s+migration\s*(?:$|[^\w\s]))/i;
/** Without an up section, a sentence that starts like this is only a comment. */
const downSentence = /^[\s-]*down\s+migration/i;

const separator = /^(?:> statement-breakpoint|\+(?:goose|migrate) StatementEnd)/;

const endsStatement = (comment: string): boolean =>
  [separator, upSection, downSection].some((pattern) => pattern.test(comment));

function* withoutDownSections(statements: Iterable<SqlStatement>, path: string): Generator<SqlStatement> {
  let section: 'up' | 'down' | undefined;
  let hasUpSection = false;
  for (const statement of statements) {
    for (const comment of statement.comments) {
      if (/^\+goose envsub on/i.test(comment)) throw refusal(path, 'goose would substitute variables in it');
      // Only dbmate allows several up sections.
      if (upSection.test(comment) && (!hasUpSection || comment.startsWith('migrate:'))) section = 'up';
      hasUpSection ||= section === 'up';
      if (downSection.test(comment) || (hasUpSection && downSentence.test(comment))) section = 'down';
    }
    if (section !== 'down') yield statement;
  }
}

/** Returns the statements outside the file's down sections. */
export function upStatementsOf({ path, layout }: SchemaFile, split: typeof statementsOf): readonly SqlStatement[] {
  const all = split(readSqlFile(path), path, endsStatement);
  const statements = [...(layout === undefined || layout.hasSections ? withoutDownSections(all, path) : all)];
  for (const { text } of statements) layout?.checkStatement?.(path, text);
  return statements;
}

const needsTransaction =
  /^(?:lock|savepoint|declare|set\s+(?:local|constraints))\b|^create\s+temp.*\bon\s+commit\b|^select\s+set_config\s*\(.*\btrue\s*\)/is;
const forbidsTransaction = /^(?:begin|start|commit|vacuum|(?:create|drop|reindex)\s+(?:\w+\s+){1,2}concurrently)\b/i;

/**
 * Tools run a migration in a transaction, unless their settings exempt it. ftest does not know those settings, so it adds
 * the transaction if a statement for PostgreSQL depends on one.
 */
export function statementsToApply(file: SchemaFile): readonly SqlStatement[] {
  const statements = upStatementsOf(file, statementsOf);
  const has = (pattern: RegExp): boolean => statements.some(({ text }) => pattern.test(text));
  if (!file.isMigration || !has(needsTransaction) || has(forbidsTransaction)) return statements;
  const lastLine = statements.at(-1)?.line ?? 1;
  return [{ text: 'BEGIN', line: 1, comments: [] }, ...statements, { text: 'COMMIT', line: lastLine, comments: [] }];
}
