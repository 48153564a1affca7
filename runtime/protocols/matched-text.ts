/**
 * The text of a SQL statement as holds and I/O sites match it. Stored schedules and finding files depend on it, including its
 * masks, so it must not change. People see the text of `shownTextOf` instead.
 */

import { insertedTokensOf } from '../../application/credentials/inserted-values.ts';
import { isString } from '../../application/sql/sql-tokens.ts';
import { isMaskedInMatches } from '../../harness/secrets/credential-names.ts';
import { couldBeSecret, secretMask } from '../../harness/secrets/secrets.ts';
import { cachedByText } from '../../harness/support/text-cache.ts';

const comparison = /\b(\w+)["`]?\s*=\s*(?:\w+\(|binary\s+)?\$(\d+)/gi;

/** A column and a string that follows a function or a prefix, as in `MD5('…')` and `_binary'…'`. */
const wrappedString = /(\b(\w+)["`]?\s*=\s*(?:\w+\(\s*|(?:_\w+|binary)\s*|[enx]))'(?:[^']|'')*'/gi;

/** A column and the strings or parameters of its IN list. */
const valueList = /\b(\w+)["`]?\s+(?:not\s+)?in\s*\(((?:'[^']*'|[\s,$\d])+)/gi;

const maskWrappedStrings = cachedByText((sql): string =>
  sql
    .replace(wrappedString, (whole, start, column) => (isMaskedInMatches(column) ? `${start}'${secretMask}'` : whole))
    .replace(valueList, (whole, column) =>
      isMaskedInMatches(column) ? whole.replace(/(?:'[^']*')+/g, `'${secretMask}'`) : whole,
    ),
);

/** Returns the numbers of the parameters that are compared with, or assigned to, a column such as `password`. */
const comparedSecretsOf = cachedByText((sql): ReadonlySet<number> => {
  const secretParameters = new Set<number>();
  for (const [, column = '', number] of sql.matchAll(comparison)) {
    if (isMaskedInMatches(column)) secretParameters.add(Number(number));
  }
  for (const [, column = '', list = ''] of sql.matchAll(valueList)) {
    if (!isMaskedInMatches(column)) continue;
    for (const [, number] of list.matchAll(/\$(\d+)/g)) secretParameters.add(Number(number));
  }
  return secretParameters;
});

/** Returns the statement and its parameters, without the values for columns such as `password`. */
export function matchedSql(sql: string, parameters: readonly string[] = []): string {
  const secretParameters = new Set(comparedSecretsOf(sql));
  let masked = '';
  let copiedTo = 0;
  for (const { text, index, isSecret, hasColumnList } of insertedTokensOf(sql, isMaskedInMatches)) {
    if (/^\$\d/.test(text)) {
      const number = Number(text.slice(1));
      if (isSecret ?? couldBeSecret(parameters[number - 1] ?? '')) secretParameters.add(number);
    } else if (isString(text) && (isSecret ?? couldBeSecret(text.slice(1, -1)))) {
      // The quotes keep the name of the I/O site independent of the value, and of which tables are known.
      masked += sql.slice(copiedTo, index) + (hasColumnList ? secretMask : `'${secretMask}'`);
      copiedTo = index + text.length;
    }
  }
  const shown = parameters.map((value, i) => (secretParameters.has(i + 1) ? secretMask : value));
  return `${maskWrappedStrings(masked + sql.slice(copiedTo))}${shown.length === 0 ? '' : ` [${shown.join(', ')}]`}`;
}
