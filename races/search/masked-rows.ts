import { secrecyOf } from '../../harness/secrets/credential-names.ts';
import { couldBeSecret, secretMask, withCredentialsMasked } from '../../harness/secrets/secrets.ts';
import type { Row, TableDifference } from '../serial/outcome.ts';

/** The table of sessions or tokens often keeps its secret in a column with a plain name. */
export function maskedTable(difference: TableDifference): TableDifference {
  const hasSecrets = /token|session|verification|api_?key/i.test(difference.table);
  const isSecret = (column: string, value: unknown): boolean =>
    hasSecrets &&
    /^(?:key|sid|value|identifier)$/.test(column) &&
    secrecyOf(column) !== 'shown' &&
    couldBeSecret(String(value));
  const mask = (row: Row | null): Row | null =>
    row &&
    Object.fromEntries(
      Object.entries(row).map(([column, value]) => [column, isSecret(column, value) ? secretMask : value]),
    );
  const rows = difference.rows.map((row) => ({
    ...row,
    before: mask(row.before),
    actual: mask(row.actual),
    serial: mask(row.serial),
  }));
  return withCredentialsMasked({ ...difference, rows }) as TableDifference;
}
