/** Gives a new PostgreSQL server its role, schema, and migrations. */
import { setTimeout as sleep } from 'node:timers/promises';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { type PostgresClient, usingPostgres } from '../../../harness/sql/postgres-client.ts';
import type { Preparation } from '../../../harness/systems/container-system.ts';
import {
  databasePorts,
  type PostgresDatabase,
  type PreparedData,
  superuser,
  urlOf,
} from '../../../harness/systems/databases.ts';
import { inputsHashOf } from './inputs.ts';
import { schemaFilesOf } from './migrations/layouts.ts';
import { statementsToApply } from './migrations/statements.ts';
import { admitRole, bypassWarningsOf, createRole, createsRole } from './role.ts';
import { applyFile, type UsingSession } from './schema.ts';

/** Crash recovery otherwise syncs a thousand files in turn. On a real machine, `syncfs` would wait for unrelated files. */
const syncAtOnce = 'ALTER SYSTEM SET recovery_init_sync_method = syncfs';

/** Only a signal shuts the server down cleanly. It ends this connection, so the statement fails. */
const shutDown = "COPY (SELECT WHERE false) TO PROGRAM 'read -r pid < postmaster.pid; kill -INT $pid'";

const connectEveryMs = 50;
const connectAttemptsMax = 2400;

/** @param settings Identifies the options of initdb and of the server. */
export function preparationOf(database: PostgresDatabase, settings: string): Preparation {
  const { schema = [], migrate, migrateEnvironment } = database;
  const steps = [
    ...(schema.length === 0 ? [] : [`applying the schema ${typeof schema === 'string' ? schema : 'files'}`]),
    ...(migrate === undefined ? [] : [`running the migration ${migrate.map(shellWord).join(' ')}`]),
  ];
  return {
    activity: steps.join(', and '),
    key(seesReads) {
      const anyUrl = urlOf({ kind: 'postgres' }, 'db', { [databasePorts.postgres]: databasePorts.postgres });
      const variables = migrateEnvironment?.(anyUrl);
      const inputs = inputsHashOf(database, variables, seesReads);
      return JSON.stringify([settings, database, migrate && process.cwd(), variables, inputs]);
    },
    async run(server, execute, signal) {
      const url = urlOf({ kind: 'postgres' }, server.host, server.ports);
      const using: UsingSession = (work) => usingPostgres(url, work, signal);
      for (let attempts = 1; !(await using(async () => true).catch(() => false)); attempts++) {
        if (attempts === connectAttemptsMax) await using(async () => {});
        await sleep(connectEveryMs, undefined, { signal });
      }
      const variables = { PGHOST: server.host, PGPORT: new URL(url).port, PGUSER: superuser, PGDATABASE: 'postgres' };
      const prepared = await load(database, using, (command) =>
        execute(command, { DATABASE_URL: url, ...variables, ...migrateEnvironment?.(url) }),
      );
      // PostgreSQL 13 lacks the setting.
      if (server.isSimulated) await using((client) => client.query(syncAtOnce)).catch(() => {});
      await using((client) => client.query(shutDown)).catch(() => {});
      return prepared;
    },
  };
}

async function load(
  database: PostgresDatabase,
  using: UsingSession,
  execute: (command: readonly string[]) => Promise<void>,
): Promise<PreparedData> {
  const { schema, migrate, role = superuser } = database;
  const files = schemaFilesOf(schema).map((file) => ({ ...file, statements: statementsToApply(file) }));
  const isInSchema = (): boolean => files.some(({ statements }) => statements.some((each) => createsRole(each, role)));
  if (role !== superuser && (database.createRole ?? !isInSchema())) await using((client) => createRole(client, role));
  for (const { path, statements } of files) await applyFile(path, statements, using);
  if (migrate !== undefined) await execute(migrate);
  return using(async (client) => {
    if (role !== superuser) await admitRole(client, role);
    const tools = [...new Set(files.flatMap(({ layout }) => layout?.tool ?? []))];
    return {
      origin: { schemaFiles: files.map(({ path }) => path), tools, ...(migrate && { migrate }) },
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
