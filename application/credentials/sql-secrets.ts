/** Masks the values that SQL statements, and the errors that quote them, have for columns such as `password`. */

import { isCredentialName } from '../../harness/secrets/credential-names.ts';
import { couldBeSecret, maskCredentials, secretMask } from '../../harness/secrets/secrets.ts';
import { isString, type SqlToken } from '../sql/sql-tokens.ts';
import { comparedValuesOf, isValue } from './compared-values.ts';
import { insertedTokensOf } from './inserted-values.ts';

const parameterIndexOf = (token: string): number => (/^\$\d/.test(token) ? Number(token.slice(1)) - 1 : -1);

/** Returns the strings, numbers, and parameters that must be masked, in order. */
function secretTokensOf(sql: string, parameters: readonly string[]): readonly SqlToken[] {
  const inserted = [...insertedTokensOf(sql, isCredentialName)].filter(({ text, isSecret, column = '' }) => {
    const value = isString(text) ? text.slice(1, -1) : (parameters[parameterIndexOf(text)] ?? '');
    return isValue(text) && (isSecret ?? (isCredentialName(column) || couldBeSecret(value)));
  });
  const compared = sql.match(/[\p{L}\d_-]+/gu)?.some(isCredentialName) ? comparedValuesOf(sql) : [];
  return [...inserted, ...compared.filter(({ columns }) => columns.some(isCredentialName))]
    .filter(({ text }) => !/^\d\d?$/.test(text))
    .sort((a, b) => a.index - b.index);
}

/** Returns the statement and its parameters, without the values for columns such as `password`. */
export function statementText(sql: string, parameters: readonly string[] = []): string {
  const shown = [...parameters];
  let [masked, copiedTo] = ['', 0];
  for (const { text, index } of secretTokensOf(sql, parameters)) {
    const parameter = parameterIndexOf(text);
    if (parameter in shown) shown[parameter] = secretMask;
    if (parameter >= 0 || index < copiedTo) continue;
    masked += `${sql.slice(copiedTo, index)}'${secretMask}'`;
    copiedTo = index + text.length;
  }
  return `${masked}${sql.slice(copiedTo)}${shown.length === 0 ? '' : ` [${shown.join(', ')}]`}`;
}

const maskUnnamed = (value: string): string => (couldBeSecret(value) ? secretMask : value);

/** Masks the values that an error of MySQL quotes. A syntax error quotes the rest of the statement, without its column names. */
export const maskMysqlError = (message: string): string =>
  message
    .replace(
      /(?<=^Duplicate entry ').*(?=' for key '(.*)'$)|(?<= value: ').*(?=' for column (.*) at row)/s,
      (value, key, column) =>
        (key ?? column)
          .split(/[^\w]+/)
          .some((name: string) => isCredentialName(name.replace(/_(?:key|uniq\w*|idx|index)$/, '')))
          ? secretMask
          : value,
    )
    .replace(/(?<= to use near ').*(?=' at line \d+$)/s, (rest) => rest.replace(/['"].*/s, '…'));

/** Masks the statements and rows that PostgreSQL quotes in its log after an error. Other lines are unchanged. */
export class PostgresLogMask {
  #isInStatement = false;

  mask(line: string): string {
    // The further lines of a statement start with a tab. They may lack the names of the columns.
    if (this.#isInStatement && line.startsWith('\t')) {
      return maskCredentials(line).replace(/'((?:[^']|'')*)'/g, (_, value) => `'${maskUnnamed(value)}'`);
    }
    this.#isInStatement = / (?:STATEMENT: |LOG: {2}statement:) /.test(line);
    if (this.#isInStatement) return maskCredentials(statementText(line));
    if (!/detail: /i.test(line)) return line;
    return line
      .replace(/(?<=Failing row contains \().*(?=\))/, (row) => row.split(', ').map(maskUnnamed).join(', '))
      .replace(/Key \((.*?)\)=\(.*\)/, (key, columns: string) =>
        columns.split(/\W+/).some(isCredentialName) ? `Key (${columns})=(${secretMask})` : key,
      );
  }
}
