/**
 * The functions, triggers, and views of a database. They are in many languages and may build SQL from strings, so this looks
 * only at their words. Its estimates choose experiments, and never decide a verdict.
 */

import { isComment, isString, tokensOf } from '../../../application/sql/sql-tokens.ts';
import { groupBy } from '../../../checkers/group-by.ts';

/** Code that may run if a statement has this name in it. A trigger has the name of its table. */
export interface Definition {
  readonly name: string;
  readonly code: string;
  readonly runs: 'on-use' | 'on-write' | 'on-commit';
}

const wordsOf = (code: string): readonly string[] => code.toLowerCase().match(/[\p{L}\d_]+/gu) ?? [];

/** Whether the words have all those of a name, without its schema. */
const hasName = (words: ReadonlySet<string>, name: string): boolean =>
  wordsOf(name.slice(name.lastIndexOf('.') + 1)).every((word) => words.has(word));

/** These words also appear in locking clauses, in upserts, and as names. */
const writingStep =
  /\b(?<!['"`.]|\b(?:for|do|key|on)\s{1,80})(?:insert|update|delete|replace|merge|call)\b(?!\s*\()|\bexecute\b/gi;
const readingStep = /\b(?:select|perform|join|using)\b/i;
const hiddenStep = /\b(?:call|execute)\s/i;
const dynamicCode = /\b(?:execute|prepare|concat|format)\b|\|\|/i;

/** Whether the statement may change several rows, or read another table. Another statement can then change what it selects. */
function searchesRows(sql: string): boolean {
  const words = wordsOf(sql);
  if (words.find((word) => /^(?:insert|replace|update|delete)$/.test(word))?.match(/insert|replace/)) return false;
  const condition = words.includes('where') ? words.slice(words.indexOf('where')) : [];
  const isById = (condition.includes('id') || condition.includes('uuid')) && !condition.includes('or');
  const hasTableList = words.includes('update') && sql.split(/\bset\b/i, 1)[0]!.includes(',');
  return !isById || hasTableList || (words.includes('update') && words.includes('from'));
}

/** A statement together with the stored code that it may run. */
export class ExpandedStatement {
  readonly #sql: string;
  readonly #code: string;

  constructor(sql: string, called: readonly string[]) {
    this.#sql = sql;
    this.#code = [sql, ...called].join(';');
  }

  get mayWrite(): boolean {
    return this.#code.match(writingStep) !== null;
  }

  get hasSeveralSteps(): boolean {
    const code = this.#code;
    return readingStep.test(code) || hiddenStep.test(code) || (code.match(writingStep)?.length ?? 0) > 1;
  }

  get searchesRows(): boolean {
    return searchesRows(this.#sql);
  }

  /** Returns those of the tables that it names. */
  named(tables: readonly string[]): readonly string[] {
    const words = new Set(wordsOf(this.#code));
    return tables.filter((table) => hasName(words, table));
  }

  /** Whether one of its steps matches the pattern and may use one of the tables. */
  applies(pattern: RegExp, tables: readonly string[]): boolean {
    const steps = this.#code.split(';').filter((step) => pattern.test(step));
    return steps.some((step) => dynamicCode.test(step) || new ExpandedStatement(step, []).named(tables).length > 0);
  }
}

export class StoredCode {
  readonly #byFirstWord: ReadonlyMap<string | undefined, readonly Definition[]>;

  constructor(definitions: readonly Definition[]) {
    this.#byFirstWord = groupBy(definitions, ({ name }) => wordsOf(name)[0]);
  }

  /** @param committed The tables whose writes the statement commits. */
  expand(sql: string, committed: readonly string[] = []): ExpandedStatement {
    const deferred = this.#namedIn(committed.join(' ')).filter(({ runs }) => runs === 'on-commit');
    const parts = new Set([sql, ...deferred.map(({ code }) => code)]);
    // The loop also visits the parts that it adds.
    for (const part of parts) {
      const mayWrite = part.match(writingStep) !== null;
      for (const { code, runs } of this.#namedIn(part)) if (mayWrite || runs === 'on-use') parts.add(code);
    }
    return new ExpandedStatement(sql, [...parts].slice(1));
  }

  #namedIn(code: string): readonly Definition[] {
    const words = new Set(wordsOf(code));
    return [...words].flatMap((word) => this.#byFirstWord.get(word) ?? []).filter(({ name }) => hasName(words, name));
  }
}

/** Drops comments, and strings unless the statement may run them. */
export function withoutData(sql: string): string {
  const tokens = tokensOf(sql)
    .map(({ text }) => text)
    .filter((text) => !isComment(text));
  const runsStrings = tokens.some(
    (text, at) => /^(?:do|prepare|execute)$/i.test(text) && (tokens[at - 1] ?? ';') === ';',
  );
  return (runsStrings ? tokens : tokens.filter((text) => !isString(text))).join(' ');
}
