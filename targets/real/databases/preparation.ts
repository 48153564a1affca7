/** The parts of a preparation that all SQL databases share. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import {
  databasePorts,
  type PreparedData,
  type SqlDatabase,
  superuserUrlOf,
} from '../../../harness/systems/databases.ts';
import type { Preparation, ScratchServer } from '../../../harness/systems/server-definition.ts';
import { inputsHashOf } from './inputs.ts';
import type { SchemaFile } from './migrations/layouts.ts';
import type { DatabaseKind } from './with-databases.ts';

const firstScratchPort = 16_379;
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

/** Another database of the target. A migration that loads the application often connects to its cache. */
export interface ScratchDatabase {
  readonly name: string;
  urlAt(port: number): string;
  serverAt(port: number): ScratchServer;
}

/**
 * @param settings Identifies the options with which the data folder is served.
 * @param prepare Loads the data, and shuts the server down.
 */
export function preparationOf(
  database: SqlDatabase,
  scratch: readonly ScratchDatabase[],
  emptyData: Preparation['emptyData'],
  settings: string,
  prepare: (server: NewServer) => Promise<PreparedData>,
): Preparation {
  const { kind, schema = [], migrate, migrateEnvironment } = database;
  const steps = [
    ...(schema.length === 0 ? [] : [`applying the schema ${typeof schema === 'string' ? schema : 'files'}`]),
    ...(migrate === undefined ? [] : [`running the migration ${migrate.map(shellWord).join(' ')}`]),
  ];
  const fixedPorts = scratch.map((_, i) => firstScratchPort + i);
  const variablesFor = (url: string, scratchPorts: readonly number[]): Readonly<Record<string, string>> | undefined =>
    migrateEnvironment?.(url, Object.fromEntries(scratch.map(({ name, urlAt }, i) => [name, urlAt(scratchPorts[i]!)])));
  return {
    activity: steps.join(', and '),
    emptyData,
    migrate,
    key(seesReads) {
      const anyUrl = superuserUrlOf(database, 'db', { [databasePorts[kind]]: databasePorts[kind] });
      const variables = variablesFor(anyUrl, fixedPorts);
      const inputs = inputsHashOf(database, variables, seesReads);
      return JSON.stringify([emptyData.key, settings, database, migrate && process.cwd(), variables, inputs]);
    },
    run({ host, ports, isSimulated = false }, execute, signal) {
      const url = superuserUrlOf(database, host, ports);
      return prepare({
        url,
        isSimulated,
        signal,
        async migrate(variables) {
          if (migrate === undefined) return;
          const scratchPorts = isSimulated ? fixedPorts : await Promise.all(scratch.map(freePort));
          const environment = { DATABASE_URL: url, ...variables, ...variablesFor(url, scratchPorts) };
          const scratchServers = scratch
            .map(({ serverAt }, i) => serverAt(scratchPorts[i]!))
            .filter(({ port }) => JSON.stringify(environment).includes(String(port)));
          await execute(migrate, environment, scratchServers);
        },
      });
    },
  };
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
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
