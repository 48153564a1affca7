/** The databases that a target declares. targets/real/databases/ has their plans. */
import type { Member, Ports } from './container-system.ts';

interface DatabaseSettings {
  /** The server's settings, such as `{ max_connections: 20 }` or `{ maxmemory: '10mb' }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** The folder in which the server is installed. Relative paths start at the working directory. */
  readonly programDir?: string;
}

interface SqlDatabaseSettings extends DatabaseSettings {
  /** A SQL file, a folder of migrations, or an array of these. A folder is applied in the order that its tool would use. */
  readonly schema?: string | readonly string[];
  /** A command that runs once, after `schema`, with `DATABASE_URL` and the variables of the server's own clients set. */
  readonly migrate?: readonly string[];
  /** Returns more variables for `migrate`, given the database's URL. */
  readonly migrateEnvironment?: (url: string) => Readonly<Record<string, string>>;
  /** Files and folders on which the result of `migrate` depends. The simulator also sees which files it reads. */
  readonly inputs?: readonly string[];
}

/** A PostgreSQL server. Its URL names the database `postgres`, and a role that needs no password. */
export interface PostgresDatabase extends SqlDatabaseSettings {
  readonly kind: 'postgres';
  /** The role as which the application and `sql` connect. Default: the superuser `postgres`. */
  readonly role?: string;
  /** Whether ftest creates `role`. Set it to false if `migrate` does. Default: true, unless `schema` creates it. */
  readonly createRole?: boolean;
  /** An installed locale such as `C.UTF-8`, or a language tag of ICU such as `en-US`. Default: `C`. */
  readonly locale?: string;
}

/** A MySQL or MariaDB server. Its URL names the user `root`, whose password is `root`. */
export interface MysqlDatabase extends SqlDatabaseSettings {
  /** With `mysql`, ftest uses MariaDB if MySQL is not installed, and warns. */
  readonly kind: 'mysql' | 'mariadb';
  /** The database that the URL names. ftest creates it, unless `schema` does. Default: `app`. */
  readonly database?: string;
}

/** A Redis server. By default it syncs every write to its append-only file. */
export interface RedisDatabase extends DatabaseSettings {
  readonly kind: 'redis';
}

/** An entry of a target's `databases`. */
export type Database = PostgresDatabase | MysqlDatabase | RedisDatabase;

export type SqlDatabase = PostgresDatabase | MysqlDatabase;

export const isSqlDatabase = (database: Database): database is SqlDatabase => database.kind !== 'redis';

/** The protocols of databases, which are also the schemes of their URLs. */
const databaseProtocols = ['postgres', 'mysql', 'redis'] as const;

export type DatabaseProtocol = (typeof databaseProtocols)[number];
export type SqlProtocol = Exclude<DatabaseProtocol, 'redis'>;

export const isDatabaseProtocol = (name: string | undefined): name is DatabaseProtocol =>
  databaseProtocols.includes(name as DatabaseProtocol);

export const isSqlProtocol = (name: string | undefined): name is SqlProtocol =>
  isDatabaseProtocol(name) && name !== 'redis';

/** Returns undefined unless the text starts like the URL of a database. */
export function protocolOfUrl(url = ''): DatabaseProtocol | undefined {
  const scheme = /^(\w+):\/\//.exec(url)?.[1]?.replace('postgresql', 'postgres').replace('mariadb', 'mysql');
  return isDatabaseProtocol(scheme) ? scheme : undefined;
}

export const databasePorts = { postgres: 5432, mysql: 3306, mariadb: 3306, redis: 6379 } as const;

export const superuser = 'postgres';

export function urlOf(database: Database, host: string, ports: Ports): string {
  const address = `${host}:${ports[databasePorts[database.kind]]}`;
  if (database.kind === 'redis') return `redis://${address}`;
  if (database.kind !== 'postgres') return `mysql://root:root@${address}/${database.database ?? 'app'}`;
  return `postgres://${encodeURIComponent(database.role ?? superuser)}:postgres@${address}/postgres`;
}

export const superuserUrlOf = (database: Database, host: string, ports: Ports): string =>
  urlOf(database.kind === 'postgres' ? { kind: 'postgres' } : database, host, ports);

/** The files and the command from which a database got its initial data. */
export interface DatabaseOrigin {
  /** The database's node, such as `db1`. */
  readonly node: string;
  /** The files of `schema`, in the order in which they were applied. */
  readonly schemaFiles: readonly string[];
  /** The migration tools whose order ftest followed. */
  readonly tools: readonly string[];
  /** The command that ran after them. */
  readonly migrate?: readonly string[];
  /** The files that the command opened, except those of installed packages. Present only in the simulator. */
  readonly migrateFiles?: readonly string[];
}

/** Facts about a prepared database, which are cached with its data. @internal */
export interface PreparedData {
  readonly origin: Omit<DatabaseOrigin, 'node'>;
  readonly warnings: readonly string[];
  readonly tables: readonly { readonly name: string; readonly columns: readonly string[] }[];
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
      return database === undefined ? [] : [[role, urlOf(database, address, ports)]];
    }),
  );

/** The user `nobody`, as whom SQL servers run, because they refuse root. */
export const unprivilegedUser = '65534:65534';
