/** The SQL servers that `init` can declare, and how projects refer to each. */
import type { SqlDatabase } from '../../../../harness/systems/databases.ts';
import type { Language } from './language.ts';

export interface SqlServer {
  readonly kind: SqlDatabase['kind'];
  readonly title: string;
  /** The database whose clients it serves. */
  readonly client: 'PostgreSQL' | 'MySQL';
  /** The scheme of the URL that ftest gives it. */
  readonly scheme: string;
  /** Patterns for its names in paths and schemes, and for those of the other server. */
  readonly names: string;
  readonly rivals: string;
  /** The variables that are named after it. */
  readonly variables: RegExp;
  /** The variables that its clients read themselves. */
  readonly clientVariables: readonly string[];
  readonly drivers: { readonly node: string; readonly php: string; readonly django: string };
  /** The SSL mode that turns off TLS. */
  readonly withoutTls: string;
  /** Absent if GitHub's runners have the server. */
  readonly ubuntuPackage?: string;
  /** Returns the scheme that the language's libraries need instead, if any. */
  schemeFor(language: Language): string | undefined;
}

const [postgresNames, mysqlNames] = [String.raw`postgres\w*`, 'mysql|mariadb'];

const postgres: SqlServer = {
  kind: 'postgres',
  title: 'PostgreSQL',
  client: 'PostgreSQL',
  scheme: 'postgres',
  names: postgresNames,
  rivals: mysqlNames,
  variables: /^PG|POSTGRES/,
  clientVariables: ['PGHOST', 'PGPORT', 'PGUSER', 'PGDATABASE'],
  drivers: { node: 'pg', php: 'pgsql', django: 'postgresql' },
  withoutTls: 'disable',
  ubuntuPackage: 'postgresql',
  // SQLAlchemy rejects the scheme `postgres`.
  schemeFor: ({ name }) => (name === 'Java' ? 'jdbc:postgresql:' : name === 'Python' ? 'postgresql:' : undefined),
};

const mysql: SqlServer = {
  kind: 'mysql',
  title: 'MySQL',
  client: 'MySQL',
  scheme: 'mysql',
  names: mysqlNames,
  rivals: postgresNames,
  variables: /MYSQL|MARIADB/,
  clientVariables: [],
  drivers: { node: 'mysql2', php: 'mysql', django: 'mysql' },
  withoutTls: 'DISABLED',
  schemeFor({ name, dependencies }) {
    const has = (part: string): boolean => dependencies.some((each) => each.includes(part));
    if (name === 'Java') return has('mariadb') ? 'jdbc:mariadb:' : 'jdbc:mysql:';
    if (name === 'Ruby') return has('trilogy') ? 'trilogy:' : 'mysql2:';
    const driver = name === 'Python' && !has('django') ? ['aiomysql', 'pymysql'].find(has) : undefined;
    return driver && `mysql+${driver}:`;
  },
};

const mariadb: SqlServer = { ...mysql, kind: 'mariadb', title: 'MariaDB', ubuntuPackage: 'mariadb-server' };

export const sqlServers = { postgres, mysql, mariadb };
