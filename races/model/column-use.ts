/** Finds the columns that an SQL statement updates, and those that it compares by order. It reads tokens, so any dialect works. */

import { isComment, tokensOf } from '../../application/sql/sql-tokens.ts';
import { cachedByText } from '../../harness/support/text-cache.ts';
import type { ColumnUse } from '../serial/allowances/claims.ts';

const endsAssignments = ['where', 'from', 'returning', ';'];
const endsCondition = ['where', 'and', 'or', 'on', 'select', 'set', 'order', 'returning', ';'];

/** Matches `<` and `>`, except in `<>` and in the operators of JSON and arrays. */
const orderOperator = /(?<![-<>#@=])[<>](?![<>@])/;

const withoutQuotes = (word: string): string => word.replace(/^["`]|["`]$/g, '');

function assignedIn(words: readonly string[]): readonly string[] {
  const assigned: string[] = [];
  let depth = 0;
  /** The depth of the current list of assignments. */
  let listDepth: number | undefined;
  let awaitsColumn = false;
  for (const [index, word] of words.entries()) {
    if (word === '(') depth++;
    if (word === ')') depth--;
    if (word === 'set') listDepth = depth;
    if (listDepth === undefined || depth > listDepth) continue;
    if (depth < listDepth || endsAssignments.includes(word)) listDepth = undefined;
    else if (word === 'set' || word === ',') awaitsColumn = true;
    else if (word === '=' && awaitsColumn) {
      assigned.push(withoutQuotes(words[index - 1]!));
      awaitsColumn = false;
    }
  }
  return assigned;
}

function orderedIn(words: readonly string[]): readonly string[] {
  const conditions: string[][] = [[]];
  for (const word of words) {
    if (endsCondition.includes(word)) conditions.push([]);
    else conditions.at(-1)!.push(withoutQuotes(word));
  }
  const names = conditions.filter((condition) => orderOperator.test(condition.join(''))).flat();
  return names.filter((word) => /^[\p{L}_]/u.test(word));
}

/** Returns undefined if the statement does neither. */
export const columnUseOf = cachedByText((sql): ColumnUse | undefined => {
  const words = tokensOf(sql).flatMap(({ text }) => (isComment(text) || text.endsWith("'") ? [] : text.toLowerCase()));
  const use = { assigned: assignedIn(words), ordered: orderedIn(words) };
  return use.assigned.length + use.ordered.length > 0 ? use : undefined;
});
