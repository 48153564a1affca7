/**
 * Rewrites MySQL's own syntax for PostgreSQL's parser, so that one kind of syntax tree serves both. Each replacement is padded
 * to the length of the original, so the tree's locations still fit that. The result is only parsed, and never run or shown.
 */

import { isComment, isString, tokensOf } from './sql-tokens.ts';

const name = String.raw`(?:"[^"]*"|\w+)`;

/** Words that only PostgreSQL reserves, and that MySQL's users choose as names. */
const reserved = /\b(?:user|array|only|placing|symmetric|variadic|returning(?= *[=,]))\b/gi;

const rewrites: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  [/(?<=^\s*)replace\b/gi, 'insert'],
  [/(?<=\b(?:insert|update|delete)\s+)(?:(?:low_priority|high_priority|delayed|quick|ignore)\s+)+/gi, ''],
  [/\b(?:sql_(?:calc_found_rows|no_cache|cache|\w+_result)|(?<=select\s+)(?:straight_join|high_priority))\b/gi, ''],
  [/\bstraight_join\b/gi, 'join'],
  [/\b(?:use|force|ignore)\s+(?:index|key)\s*\([^()]*\)/gi, ''],
  [/\block\s+in\s+share\s+mode\b/gi, 'for share'],
  [new RegExp(String.raw`(?:\bas\s+${name}\s+)?\bon\s+duplicate\s+key\s+update\b`, 'gi'), 'on conflict do nothing'],
  [/(?<=\blimit\s+\$?\d+)\s*,\s*\$?\d+/gi, ''],
  [/\binterval\s+(?:-?\$?\d+|'[^']*')\s+[a-z_]+/gi, '0'],
  [/\b(?:_binary|_utf8\w*)\s*(?=')|\bbinary\s+(?=['"$\w])/gi, ''],
  [/\b(?:regexp|rlike)\b/gi, 'like'],
  [/\bdiv\b/gi, '/'],
  [/(?<=\b(?:current_timestamp|current_date))\(\)/gi, ''],
];

const padded = (replacement: string) => (original: string) => replacement.padEnd(original.length);

/** Hides the contents of strings from the patterns, and puts names in double quotes. */
function skeletonOf(sql: string): string {
  let skeleton = '';
  for (const { text, index } of tokensOf(sql)) {
    const quoted = text.startsWith('`') ? `"${text.slice(1, -1).replaceAll('"', '_')}"` : text;
    const hidden = isString(text) || quoted.startsWith('"') ? quoted.replace(/\w/g, '\0') : undefined;
    skeleton = skeleton.padEnd(index) + (isComment(text) ? ' '.repeat(text.length) : (hidden ?? text));
  }
  return skeleton;
}

export function asPostgresSyntax(sql: string): string {
  let text = skeletonOf(sql).replace(reserved, (word) => `_${word.slice(1)}`);
  for (const [pattern, replacement] of rewrites) text = text.replace(pattern, padded(replacement));
  if (/^\s*(?:update|delete)\b/i.test(text))
    text = text.replace(/\b(?:order\s+by\s[^()]*|limit\s+\$?\d+[\s;]*)$/i, padded(''));
  // PostgreSQL takes no table before a column that is assigned.
  if (/^\s*update\b/i.test(text))
    text = text.replace(new RegExp(String.raw`(?<=(?:\bset|,)\s*)(?:${name}\.)+(?=${name}\s*=)`, 'gi'), padded(''));
  // The assignments of an upsert have no counterpart of the same length.
  return text.replace(/(?<=on conflict do nothing).*/s, padded('')).replace(/\0/g, (_, index: number) => sql[index]!);
}
