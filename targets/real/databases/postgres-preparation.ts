/** Gives a new PostgreSQL server its role, schema, and migrations. */

import { type PostgresClient, usingPostgres } from '../../../application/sql/postgres-client.ts';
import type { PostgresDatabase, PreparedData } from '../../../harness/systems/databases.ts';
import { superuser } from '../../../harness/systems/descriptors/postgres.ts';
import { schemaFilesOf } from './migrations/layouts.ts';
import { statementsToApply } from './migrations/statements.ts';
import { type NewServer, originOf, untilConnected } from './preparation.ts';
import { admitRole, bypassWarningsOf, createRole, createsRole } from './role.ts';
import { applyFile, type UsingSession } from './schema.ts';

/** Crash recovery otherwise syncs a thousand files in turn. On a real machine, `syncfs` would wait for unrelated files. */
const syncAtOnce = 'ALTER SYSTEM SET recovery_init_sync_method = syncfs';

/** Only a signal shuts the server down cleanly. It ends this connection, so the statement fails. */
const shutDown = "COPY (SELECT WHERE false) TO PROGRAM 'read -r pid < postmaster.pid; kill -INT $pid'";

export async function preparePostgres(database: PostgresDatabase, server: NewServer): Promise<PreparedData> {
  const { url, signal } = server;
  const using: UsingSession = (work) => usingPostgres(url, work, signal);
  await untilConnected(() => using(async () => {}), signal);
  const { hostname, port } = new URL(url);
  const variables = { PGHOST: hostname, PGPORT: port, PGUSER: superuser, PGDATABASE: 'postgres' };
  const prepared = await load(database, using, () => server.migrate(variables));
  // PostgreSQL 13 lacks the setting.
  if (server.isSimulated) await using((client) => client.query(syncAtOnce)).catch(() => {});
  await using((client) => client.query(shutDown)).catch(() => {});
  return prepared;
}

async function load(
  database: PostgresDatabase,
  using: UsingSession,
  migrate: () => Promise<void>,
): Promise<PreparedData> {
  const { schema, role = superuser } = database;
  const files = schemaFilesOf(schema).map((file) => ({ ...file, statements: statementsToApply(file) }));
  const isInSchema = (): boolean => files.some(({ statements }) => statements.some((each) => createsRole(each, role)));
  if (role !== superuser && (database.createRole ?? !isInSchema())) await using((client) => createRole(client, role));
  for (const { path, statements } of files) await applyFile(path, statements, using);
  await migrate();
  return using(async (client) => {
    if (role !== superuser) await admitRole(client, role);
    return {
      origin: originOf(database, files),
      // Naming the superuser says that the bypass is intended.
      warnings: database.role === superuser ? [] : await bypassWarningsOf(client, role),
      tables: await tablesOf(client),
    };
  });
}

async function tablesOf(client: PostgresClient): Promise<PreparedData['tables']> {
  const { rows } = await client.query(
    `SELECT relname AS name, json_agg(attname ORDER BY attnum) AS columns
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind IN ('r', 'p', 'v', 'f') AND attnum > 0 AND NOT attisdropped AND nspname !~ '^(pg_|information_schema$)'
    GROUP BY c.oid, relname`,
  );
  return rows;
}
