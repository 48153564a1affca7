/** Describes the rows that a SQL statement has returned. */

import type { ResultRows } from '../../harness/recording/decoded-request.ts';
import { isCredentialName } from '../../harness/secrets/credential-names.ts';
import { secretMask } from '../../harness/secrets/secrets.ts';

export const rowsShownMax = 3;
export const rowsKeptMax = 20;

/** The name of a column that has none. */
export const unnamed = '?column?';

/** Only the first row names its columns. */
export function rowsText({ columns, values, count }: ResultRows): string {
  const named = (text: string, i: number): string =>
    columns[i] === unnamed || isCredentialName(columns[i]!) ? text : `${columns[i]}=${text}`;
  const masked = (text: string, i: number): string =>
    text !== 'NULL' && isCredentialName(columns[i]!) ? secretMask : text;
  const texts = values
    .map((row) => row.map(masked))
    .map((row, i) => `(${(i === 0 ? row.map(named) : row).join(', ')})`);
  return [...texts, ...(count > rowsShownMax ? ['…'] : [])].join(' ');
}
