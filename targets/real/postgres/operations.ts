/**
 * The maintenance operations that an operator runs on a live server. None of them weakens a guarantee, unlike `TRUNCATE` and the
 * rewrites of `ALTER TABLE`, which older snapshots see as empty tables.
 *
 * @see https://www.postgresql.org/docs/15/maintenance.html
 * @see https://www.postgresql.org/docs/15/amcheck.html
 */

import { IntegrityViolation } from '../../../harness/results/integrity-violation.ts';
import type { SystemOperation } from '../../../harness/systems/server-definition.ts';
import { usingUntil } from '../connections.ts';
import type { Query } from '../sql/client.ts';
import { connect } from './connection.ts';

/** The SQLSTATEs data_corrupted and index_corrupted. */
const corruptionCodes: readonly unknown[] = ['XX001', 'XX002'];

const connected =
  (work: (query: Query) => Promise<unknown>): SystemOperation['run'] =>
  (endpoint, signal) =>
    usingUntil(signal, connect(endpoint, { isolation: 'read-committed' }), async ({ query }) => {
      // An abandoned call that still waited for a lock would block the clients behind it.
      await query("SET lock_timeout = '2s'");
      await work(query).catch((error) => {
        throw corruptionCodes.includes(error.code) ? new IntegrityViolation(error.message) : error;
      });
    });

const statement = (text: string): SystemOperation['run'] => connected((query) => query(text));

/** Returns the tables to which the workload has written. Each has a primary key. */
async function usedTables(query: Query): Promise<readonly string[]> {
  const { rows } = await query(`SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace
    AND CASE WHEN relkind = 'r' THEN pg_relation_size(oid) > 0 END ORDER BY relname`);
  return rows.map(({ relname }) => String(relname));
}

const onEachTable = (textFor: (table: string) => string): SystemOperation['run'] =>
  connected(async (query) => {
    for (const table of await usedTables(query)) await query(textFor(table));
  });

async function verify(query: Query): Promise<void> {
  await query('CREATE EXTENSION IF NOT EXISTS amcheck');
  for (const table of await usedTables(query)) await query(`SELECT bt_index_check('${table}_pkey', true)`);
}

export const operations: readonly SystemOperation[] = [
  { name: 'checkpoint', summary: 'Writes all dirty pages, and recycles WAL files.', run: statement('CHECKPOINT') },
  {
    name: 'vacuum',
    summary: 'Removes dead rows, freezes the others, and updates the statistics.',
    run: onEachTable((table) => `VACUUM (FREEZE, ANALYZE) ${table}`),
  },
  { name: 'vacuum-full', summary: 'Rewrites the tables.', run: onEachTable((table) => `VACUUM FULL ${table}`) },
  {
    name: 'cluster',
    summary: 'Rewrites the tables in the order of their keys.',
    run: onEachTable((table) => `CLUSTER ${table} USING ${table}_pkey`),
  },
  {
    name: 'reindex',
    summary: 'Rebuilds the indexes while clients write. Needs version 12.',
    run: onEachTable((table) => `REINDEX INDEX CONCURRENTLY ${table}_pkey`),
  },
  {
    name: 'switch-wal',
    summary: 'Starts a new WAL file, after a checkpoint that frees the old ones.',
    run: connected((query) => query('CHECKPOINT').then(() => query('SELECT pg_switch_wal()'))),
  },
  { name: 'reload', summary: 'Reloads the configuration.', run: statement('SELECT pg_reload_conf()') },
  {
    name: 'verify',
    summary: 'Checks each index against its table with amcheck. Damage violates `assertions`. Needs version 11.',
    run: connected(verify),
  },
];
