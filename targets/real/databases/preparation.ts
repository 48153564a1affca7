/** The parts of a preparation that all SQL databases share. */
import { setTimeout as sleep } from 'node:timers/promises';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { Preparation } from '../../../harness/systems/container-system.ts';
import {
  databasePorts,
  type PreparedData,
  type SqlDatabase,
  superuserUrlOf,
} from '../../../harness/systems/databases.ts';
import { inputsHashOf } from './inputs.ts';
import type { SchemaFile } from './migrations/layouts.ts';
import type { DatabaseKind } from './with-databases.ts';

const connectEveryMs = 50;
const connectAttemptsMax = 2400;

const isWords = (value: unknown): boolean =>
  Array.isArray(value) && value.length > 0 && value.every((word) => typeof word === 'string');

export const preparationFields: DatabaseKind<SqlDatabase>['fields'] = {
  schema: ['the path of a SQL file or a folder, or an array of them', (value) => isWords([value].flat())],
  migrate: ["a command such as ['npx', 'prisma', 'migrate', 'deploy']", isWords],
  migrateEnvironment: ['a function from the URL to variables', (value) => typeof value === 'function'],
  inputs: ['an array of paths', isWords],
};

/** A server that has just been started on an empty data folder. */
export interface NewServer {
  /** The URL for the superuser. */
  readonly url: string;
  readonly isSimulated: boolean;
  readonly signal: AbortSignal;
  /** Runs the database's `migrate`, if it has one, with the variables that this kind's clients read. */
  migrate(variables: Readonly<Record<string, string>>): Promise<void>;
}

/**
 * @param settings Identifies the options with which the data folder is created and served.
 * @param prepare Loads the data, and shuts the server down.
 */
export function preparationOf(
  database: SqlDatabase,
  settings: string,
  prepare: (server: NewServer) => Promise<PreparedData>,
): Preparation {
  const { kind, schema = [], migrate, migrateEnvironment } = database;
  const steps = [
    ...(schema.length === 0 ? [] : [`applying the schema ${typeof schema === 'string' ? schema : 'files'}`]),
    ...(migrate === undefined ? [] : [`running the migration ${migrate.map(shellWord).join(' ')}`]),
  ];
  return {
    activity: steps.join(', and '),
    key(seesReads) {
      const anyUrl = superuserUrlOf(database, 'db', { [databasePorts[kind]]: databasePorts[kind] });
      const variables = migrateEnvironment?.(anyUrl);
      const inputs = inputsHashOf(database, variables, seesReads);
      return JSON.stringify([settings, database, migrate && process.cwd(), variables, inputs]);
    },
    run({ host, ports, isSimulated = false }, execute, signal) {
      const url = superuserUrlOf(database, host, ports);
      return prepare({
        url,
        isSimulated,
        signal,
        migrate: async (variables) =>
          migrate && execute(migrate, { DATABASE_URL: url, ...variables, ...migrateEnvironment?.(url) }),
      });
    },
  };
}

/** Retries while the server starts. */
export async function untilConnected(connect: () => Promise<void>, signal: AbortSignal): Promise<void> {
  for (let attempts = 1; attempts < connectAttemptsMax; attempts++) {
    try {
      return await connect();
    } catch {
      await sleep(connectEveryMs, undefined, { signal });
    }
  }
  await connect();
}

export const originOf = ({ migrate }: SqlDatabase, files: readonly SchemaFile[]): PreparedData['origin'] => ({
  schemaFiles: files.map(({ path }) => path),
  tools: [...new Set(files.flatMap(({ layout }) => layout?.tool ?? []))],
  ...(migrate && { migrate }),
});
