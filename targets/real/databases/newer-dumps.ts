/** Adapts the output of pg_dump to an older server. It removes only what cannot affect the application's queries. */

/** Each rule applies to the servers before the major version that introduced its syntax. */
const removals: readonly { readonly since: number; readonly pattern: RegExp }[] = [
  { since: 14, pattern: /^SET default_toast_compression\b.*/is },
  { since: 17, pattern: /^SET\s+transaction_timeout\b.*/is },
  { since: 17, pattern: /^(?:ALTER DEFAULT PRIVILEGES .*)?(?:GRANT|REVOKE) MAINTAIN ON .*/s },
  { since: 17, pattern: /(?:,MAINTAIN|MAINTAIN,)(?<=^(?:ALTER DEFAULT PRIVILEGES .*)?(?:GRANT|REVOKE) [A-Z,]*)/ },
  { since: 18, pattern: /^SELECT \* FROM pg_catalog\.pg_restore_(?:relation|attribute)_stats\(.*/s },
];

/** Returns an empty statement if all of it must be skipped. */
export const adaptedTo = (majorVersion: number, statement: string): string =>
  removals.reduce((text, { since, pattern }) => (majorVersion < since ? text.replace(pattern, '') : text), statement);

/** Returns a sentence for an error in a dump of a newer server, or otherwise an empty text. */
export function versionNoteOf(comments: readonly string[], majorVersion: number): string {
  const [, dumped] = /^Dumped from database version (\d+)/m.exec(comments.join('\n')) ?? [];
  if (!(Number(dumped) > majorVersion)) return '';
  return `. The dump is from PostgreSQL ${dumped}, and this server is version ${majorVersion}: programDir selects another one`;
}
