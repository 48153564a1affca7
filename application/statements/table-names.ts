/** Spells the name of a table or a function as the comparison of data does. */

import type { SqlProtocol } from '../../harness/recording/database-protocol.ts';
import { isQuotedName } from '../sql/sql-tokens.ts';

/** MySQL's schema is usually the connection's database. */
const rules: Readonly<Record<SqlProtocol, { readonly keepsCase: boolean; readonly keepsSchema: boolean }>> = {
  postgres: { keepsCase: false, keepsSchema: true },
  mysql: { keepsCase: true, keepsSchema: false },
};

/** Reads a name that may have a schema, and returns it with the token after it. */
export function nameAt(
  spellings: readonly string[],
  start: number,
  protocol: SqlProtocol,
): readonly [name: string, next: string | undefined] {
  const { keepsCase, keepsSchema } = rules[protocol];
  let at = start;
  while (/^(?:only|table|lateral|ignore|low_priority)$/i.test(spellings[at] ?? '')) at++;
  if (!keepsSchema && spellings[at + 1] === '.') at += 2;
  const tokens = spellings
    .slice(at, at + 4)
    .map((text) => (isQuotedName(text) || keepsCase ? text : text.toLowerCase()));
  const length = tokens[1] === '.' ? 3 : 1;
  const name = tokens.slice(0, length).join('').replace(/["`]/g, '');
  return [/^[\p{L}_]/u.test(name) ? name.replace(/^public\./, '') : '', tokens[length]];
}
