/** Replaces new row versions with those that a session's snapshot still sees. Rows travel in their text form, which is exact for every type. */

import type { Query } from './postgres-session.ts';

export interface ChangedTable {
  readonly quotedName: string;
  /** The values of `ctid` of the versions that have gone since the snapshot, and of those that are new. */
  readonly gone: readonly string[];
  readonly added: readonly string[];
}

const columnsQuery = `SELECT quote_ident(attname) AS name FROM pg_attribute
  WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''`;

/** `present` must be in a transaction. The role `replica` turns off triggers and foreign keys, so the order of the tables does not matter. */
export async function undoChanges(past: Query, present: Query, tables: readonly ChangedTable[]): Promise<void> {
  await present('SET LOCAL session_replication_role = replica');
  for (const { quotedName, gone, added } of tables) {
    if (added.length > 0) await present(`DELETE FROM ONLY ${quotedName} WHERE ctid = ANY($1::tid[])`, [added]);
    if (gone.length === 0) continue;
    const rows = await past<{ text: string }>(
      `SELECT ftest_row::text AS text FROM ONLY ${quotedName} AS ftest_row WHERE ctid = ANY($1::tid[])`,
      [gone],
    );
    const columns = (await present<{ name: string }>(columnsQuery, [quotedName])).map(({ name }) => name);
    await present(
      `INSERT INTO ${quotedName} (${columns}) OVERRIDING SYSTEM VALUE SELECT ${columns} FROM unnest($1::${quotedName}[])`,
      [rows.map(({ text }) => text)],
    );
  }
}
