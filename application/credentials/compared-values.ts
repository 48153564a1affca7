/**
 * Finds the columns with which SQL compares its values, or to which it assigns them. It reads only tokens, because a secret
 * must also be masked in a statement that is malformed or cut off, and in a process without the parser.
 */

import { contentOf, isComment, isQuotedName, isString, type SqlToken, tokensOf } from '../sql/sql-tokens.ts';

/** A string, a number, or a parameter. */
export interface ComparedValue extends SqlToken {
  readonly columns: readonly string[];
}

/** The contents of brackets or of CASE … END, divided at commas. */
interface Group {
  readonly isCase: boolean;
  readonly items: Part[][];
}

type Part = SqlToken | Group;

const depthMax = 32;
const nestedCallsMax = 3;
const columnsMax = 16;

const separators = new Set(
  '; and or select from join on where set update having when then else order group limit offset returning union do'.split(
    ' ',
  ),
);
const comparisons = new Set('= < > ~ like ilike similar regexp rlike in is'.split(' '));

const isGroup = (part: Part | undefined): part is Group => part !== undefined && 'items' in part;
const wordOf = (part: Part | undefined): string => (part === undefined || isGroup(part) ? '' : part.text.toLowerCase());

export const isValue = (token: string): boolean => isString(token) || /^\$?\d/.test(token);

function groupOf(sql: string): Group {
  const open: Group[] = [{ isCase: false, items: [[]] }];
  for (const token of tokensOf(sql)) {
    const [word, { items, isCase }] = [wordOf(token), open.at(-1)!];
    if (['(', '[', 'case'].includes(word) && open.length < depthMax) {
      open.push({ isCase: word === 'case', items: [[]] });
      items.at(-1)!.push(open.at(-1)!);
    } else if (open.length > 1 && (isCase ? word === 'end' : word === ')' || word === ']')) open.pop();
    else if (word === ',') items.push([]);
    else if (!isComment(word)) items.at(-1)!.push(token);
  }
  return open[0]!;
}

function termsOf(item: readonly Part[]): readonly (readonly Part[])[] {
  const terms: Part[][] = [[]];
  for (const [i, part] of item.entries()) {
    if (separators.has(wordOf(part)) && wordOf(item[i - 1]) !== 'distinct') terms.push([]);
    else terms.at(-1)!.push(part);
  }
  return terms;
}

/** Whether the part follows `->` or `->>`, and so names a field of JSON. */
const isFieldAt = (term: readonly Part[], i: number): boolean =>
  wordOf(term[i - 1]) === '>' && ['-', '>'].includes(wordOf(term[i - 2]));

/** Includes the arguments of functions, but not subqueries and CASE. */
function columnsIn(term: readonly Part[], depth = 0): readonly string[] {
  return term.flatMap((part, i) => {
    if (isGroup(part))
      return depth === nestedCallsMax || part.isCase || wordOf(part.items[0]![0]) === 'select'
        ? []
        : part.items.flatMap((item) => columnsIn(item, depth + 1));
    if (isString(part.text)) return isFieldAt(term, i) ? contentOf(part.text) : [];
    if (wordOf(term[i + 1]) === '.') return [];
    return isQuotedName(part.text) ? part.text.slice(1, -1) : /^[\p{L}_]/u.test(part.text) ? part.text : [];
  });
}

/** Pairs the items of `(a, b) = (1, 2)` and of `(a, b) IN ((1, 2), (3, 4))`. Returns undefined for any other term. */
function pairsOfRows(term: readonly Part[]): readonly (readonly Part[])[] | undefined {
  const [left, right] = [term[0], term.at(-1)];
  if (!isGroup(left) || !isGroup(right) || left.items.length < 2 || term.filter(isGroup).length !== 2) return undefined;
  const rows = wordOf(term.at(-2)) === 'in' ? right.items.map((item) => item.at(-1)) : [right];
  const fits = (row: Part | undefined): row is Group =>
    isGroup(row) && row.items.length === left.items.length && wordOf(row.items[0]![0]) !== 'select';
  if (!rows.every(fits)) return undefined;
  return left.items.map((item, i) => [...item, { text: '=', index: 0 }, ...rows.flatMap((row) => row.items[i]!)]);
}

function collect(items: readonly (readonly Part[])[], outerColumns: readonly string[], found: ComparedValue[]): void {
  for (const term of items.flatMap(termsOf)) {
    const isComparison = term.some((part) => comparisons.has(wordOf(part)));
    const pairs = isComparison ? pairsOfRows(term) : undefined;
    if (pairs !== undefined) {
      collect(pairs, outerColumns, found);
      continue;
    }
    const columns = isComparison ? [...new Set(columnsIn(term))].slice(0, columnsMax) : outerColumns;
    for (const [i, part] of term.entries()) {
      if (isGroup(part)) collect(part.items, columns, found);
      else if (isValue(part.text) && !isFieldAt(term, i)) found.push({ ...part, columns });
    }
  }
}

export function comparedValuesOf(sql: string): readonly ComparedValue[] {
  const found: ComparedValue[] = [];
  collect(groupOf(sql).items, [], found);
  return found;
}
