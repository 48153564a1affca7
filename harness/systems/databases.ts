/** The databases that a target declares. targets/real/databases/ has their plans. */
import type { Member, Ports } from './container-system.ts';

interface DatabaseSettings {
  /** The server's settings, such as `{ max_connections: 20 }` or `{ maxmemory: '10mb' }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** The folder in which the server is installed. Relative paths start at the working directory. */
  readonly programDir?: string;
}

/** A PostgreSQL server. Its URL names the database `postgres` and the superuser `postgres`, who needs no password. */
export interface PostgresDatabase extends DatabaseSettings {
  readonly kind: 'postgres';
  /** A SQL file, or a folder whose SQL files are applied in the order of their paths. */
  readonly schema?: string;
  /** A command that runs once, after `schema`, with `DATABASE_URL` and the `PG` variables set. */
  readonly migrate?: readonly string[];
  /** Returns more variables for `migrate`, given the database's URL. */
  readonly migrateEnvironment?: (url: string) => Readonly<Record<string, string>>;
  /** The files and folders on which the result of `migrate` depends. Default: the source files in the working directory. */
  readonly inputs?: readonly string[];
}

/** A Redis server. By default it syncs every write to its append-only file. */
export interface RedisDatabase extends DatabaseSettings {
  readonly kind: 'redis';
}

/** An entry of a target's `databases`. */
export type Database = PostgresDatabase | RedisDatabase;

export const databasePorts = { postgres: 5432, redis: 6379 } as const;

export function urlOf(kind: Database['kind'], host: string, ports: Ports): string {
  const address = `${host}:${ports[databasePorts[kind]]}`;
  return kind === 'postgres' ? `postgres://postgres:postgres@${address}/postgres` : `redis://${address}`;
}

interface HasDatabases {
  readonly databases?: Readonly<Record<string, Database>>;
}

/** Returns the database that a role stands for, if any. */
export const databaseOf = ({ databases = {} }: HasDatabases, role = ''): Database | undefined =>
  Object.hasOwn(databases, role) ? databases[role] : undefined;

/** Returns the database that a node runs, if any. Its role has one node. */
export const databaseOfNode = (system: HasDatabases, id: string): Database | undefined =>
  databaseOf(system, id.replace(/1$/, ''));

/** Returns the URL of each database among the members, by name. */
export const urlsOf = (
  system: HasDatabases,
  members: readonly Pick<Member, 'role' | 'address' | 'ports'>[],
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    members.flatMap(({ role, address, ports }) => {
      const database = databaseOf(system, role);
      return database === undefined ? [] : [[role, urlOf(database.kind, address, ports)]];
    }),
  );

/** The user `nobody`, as whom PostgreSQL runs, because it refuses root. */
export const unprivilegedUser = '65534:65534';
