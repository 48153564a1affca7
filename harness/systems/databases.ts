/** The databases that a target declares. targets/real/databases/ has their plans. */
import { displayList } from '../../history/display.ts';
import type { DatabaseProtocol, SqlProtocol } from '../recording/database-protocol.ts';
import type { DatabaseDescriptor } from './descriptors/descriptor.ts';
import { mysql } from './descriptors/mysql.ts';
import { postgres } from './descriptors/postgres.ts';
import { redis } from './descriptors/redis.ts';
import type { Member, Ports } from './server-definition.ts';

interface DatabaseSettings {
  /** The server's settings, such as `{ max_connections: 20 }` or `{ maxmemory: '10mb' }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** The folder in which the server is installed. Relative paths start at the working directory. */
  readonly programDir?: string;
  /** A container image with the server on its PATH, such as `pgvector/pgvector:pg17`, in place of an installed server. */
  readonly image?: string;
}

interface SqlDatabaseSettings extends DatabaseSettings {
  /** A SQL file, a folder of migrations, or an array of these. A folder is applied in the order that its tool would use. */
  readonly schema?: string | readonly string[];
  /** A command that runs once, after `schema`, with `DATABASE_URL` and the variables of the server's own clients set. */
  readonly migrate?: readonly string[];
  /** Returns more variables for `migrate`, given the database's URL. `urls` has a temporary server for each Redis of the target. */
  readonly migrateEnvironment?: (
    url: string,
    urls?: Readonly<Record<string, string>>,
  ) => Readonly<Record<string, string>>;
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

type Descriptor = DatabaseDescriptor<Database>;

const descriptors: Readonly<Record<DatabaseProtocol, Descriptor>> = { postgres, mysql, redis };

export const allDescriptors: readonly Descriptor[] = Object.values(descriptors);
export const sqlDescriptors = allDescriptors.filter(({ isSql }) => isSql);

export const isDatabaseProtocol = (name: string | undefined): name is DatabaseProtocol =>
  Object.hasOwn(descriptors, name ?? '');

/** Returns undefined unless the protocol is that of a database. */
export const descriptorOf = (protocol: string | undefined): Descriptor | undefined =>
  isDatabaseProtocol(protocol) ? descriptors[protocol] : undefined;

export const descriptorOfKind = ({ kind }: Pick<Database, 'kind'>): Descriptor =>
  allDescriptors.find(({ products }) => kind in products)!;

export const isSqlProtocol = (name: string | undefined): name is SqlProtocol => descriptorOf(name)?.isSql === true;

export const isSqlDatabase = (database: Database): database is SqlDatabase => descriptorOfKind(database).isSql;

/** Returns a phrase such as `PostgreSQL or MySQL`. */
export const anyTitleOf = (some: readonly Descriptor[]): string =>
  displayList(
    some.map(({ title }) => title),
    'or',
  );

/** Returns undefined unless the text starts like the URL of a database. */
export const protocolOfUrl = (url = ''): DatabaseProtocol | undefined =>
  Object.keys(descriptors)
    .filter(isDatabaseProtocol)
    .find((protocol) => descriptors[protocol].schemes.some((scheme) => url.startsWith(`${scheme}://`)));

export const databasePorts = Object.fromEntries(
  allDescriptors.flatMap(({ products, port }) => Object.keys(products).map((kind) => [kind, port])),
) as Readonly<Record<Database['kind'], number>>;

const addressOf = ({ kind }: Database, host: string, ports: Ports): string => `${host}:${ports[databasePorts[kind]]}`;

export const urlOf = (database: Database, host: string, ports: Ports): string =>
  descriptorOfKind(database).urlOf(database, addressOf(database, host, ports));

export const superuserUrlOf = (database: Database, host: string, ports: Ports): string =>
  descriptorOfKind(database).superuserUrlOf?.(addressOf(database, host, ports)) ?? urlOf(database, host, ports);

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
  /** The files that the command opened, except those of installed packages. Present only if it ran in the simulator. */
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
  readonly stack?: unknown;
}

/** Returns the database that a role stands for, if any. */
export const databaseOf = ({ databases = {} }: HasDatabases, role = ''): Database | undefined =>
  Object.hasOwn(databases, role) ? databases[role] : undefined;

/** Returns the database that a node runs, if any. Its role has one node. */
export const databaseOfNode = (system: HasDatabases, id: string): Database | undefined =>
  databaseOf(system, system.stack === undefined ? id.replace(/1$/, '') : id);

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
